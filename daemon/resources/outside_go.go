//go:build !cgo

package resources

// cacheOutside reports whether the mirror's cache lies outside of Go's memory.
const cacheOutside = false
