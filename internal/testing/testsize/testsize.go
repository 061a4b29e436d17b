// Package testsize selects the size of tests. By default they are small enough for CI. With LANTERNIST_SIZE=full, as in
// `make test SIZE=full`, they use more rows, seeds and repetitions. The size never decides whether a test runs.
package testsize

import "os"

const variable = "LANTERNIST_SIZE"

// Full reports whether tests have their full size. It panics if the variable has an unknown value.
func Full() bool {
	size := os.Getenv(variable)
	if size != "" && size != "full" {
		panic(variable + " is " + size + ", want full or nothing")
	}
	return size == "full"
}

// Pick returns the value for the selected size.
func Pick[T any](small, full T) T {
	if Full() {
		return full
	}
	return small
}
