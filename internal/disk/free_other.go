//go:build !linux && !darwin

package disk

// freeBytes returns how much can still be written to the file system of dir. It returns false if the system does not
// report that.
func freeBytes(string) (int64, bool) { return 0, false }
