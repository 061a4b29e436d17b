//go:build !unix

package resources

// openFiles returns 0, because the limit of open files is unknown.
func openFiles() int { return 0 }
