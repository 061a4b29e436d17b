package testplan

import "os"

// This file selects the size of tests. By default they are small enough for CI. With LANTERNIST_SIZE=full, as in `make
// test SIZE=full`, they use more rows, seeds and repetitions. The size never decides whether a test runs.

const sizeVariable = "LANTERNIST_SIZE"

// IsFullSize reports whether tests have their full size. It panics if the variable has an unknown value.
func IsFullSize() bool {
	size := os.Getenv(sizeVariable)
	if size != "" && size != "full" {
		panic(sizeVariable + " is " + size + ", want full or nothing")
	}
	return size == "full"
}

// Size returns the value for the selected size.
func Size[T any](small, full T) T {
	if IsFullSize() {
		return full
	}
	return small
}
