package broadcast

// Number is an atomic.Int64 or an atomic.Uint64.
type Number[T int64 | uint64] interface {
	Load() T
	CompareAndSwap(old, next T) bool
}

// Raise sets a number to n if n is higher, and reports whether it was.
func Raise[T int64 | uint64](number Number[T], n T) bool {
	for {
		old := number.Load()
		if n <= old {
			return false
		}
		if number.CompareAndSwap(old, n) {
			return true
		}
	}
}
