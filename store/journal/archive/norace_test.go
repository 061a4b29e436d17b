//go:build !race

package archive

// raceDetector is true when the race detector makes the tests ten times as slow.
const raceDetector = false
