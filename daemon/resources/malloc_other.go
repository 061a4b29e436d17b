//go:build !cgo || !linux

package resources

// giveBack does nothing: only glibc needs it.
func giveBack() {}
