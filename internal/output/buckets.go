package output

// DurationBuckets are the upper bounds in histograms of durations, in seconds. All stages of a change use them, so that their
// quantiles can be compared. They must not be modified.
var DurationBuckets = [...]float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10}
