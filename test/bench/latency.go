package main

import (
	"fmt"
	"slices"
	"time"
)

// latency summarizes the durations of many operations, in milliseconds.
type latency struct {
	P50 float64 `json:"p50"`
	P95 float64 `json:"p95"`
	P99 float64 `json:"p99"`
	Max float64 `json:"max"`
	// P50Min and P50Max are the lowest and the highest P50 of all runs.
	P50Min float64 `json:"p50_min"`
	P50Max float64 `json:"p50_max"`
}

// latencyOf returns the percentiles of a list of durations. It sorts the list, which must not be empty.
func latencyOf(all []time.Duration) *latency {
	slices.Sort(all)
	at := func(share float64) float64 {
		return max(0, all[int(share*float64(len(all)-1))].Seconds()*1000)
	}
	return &latency{P50: at(.5), P95: at(.95), P99: at(.99), Max: at(1), P50Min: at(.5), P50Max: at(.5)}
}

// asLatency returns the time of the whole phase as its only latency.
func (p phase) asLatency() *latency {
	return latencyOf([]time.Duration{time.Duration(p.Seconds * float64(time.Second))})
}

// text returns the latency as a cell of the table.
func (l *latency) text() string {
	if l == nil {
		return ""
	}
	return fmt.Sprintf("%.2f / %.2f / %.2f / %.1f", l.P50, l.P95, l.P99, l.Max)
}

// medians returns the median of each value over the runs, or nil if there is no latency.
func medians(runs [][]sample, i int) *latency {
	if runs[0][i].Latency == nil {
		return nil
	}
	of := func(value func(*latency) float64) float64 {
		return median(runs, func(run []sample) float64 { return value(run[i].Latency) })
	}
	middles := each(runs, func(run []sample) float64 { return run[i].Latency.P50 })
	return &latency{
		P50Min: slices.Min(middles), P50Max: slices.Max(middles),
		P50: of(func(l *latency) float64 { return l.P50 }),
		P95: of(func(l *latency) float64 { return l.P95 }),
		P99: of(func(l *latency) float64 { return l.P99 }),
		Max: of(func(l *latency) float64 { return l.Max }),
	}
}

// speed returns the value that ratios compare. This is the rate, or the operations per second of CPU time. For a sample
// with a latency, it is how often the median fits into a second.
func (s sample) speed() float64 {
	if s.ByCPU {
		return float64(s.Operations) / max(.01, s.CPUSeconds) // CPU time is counted in hundredths of a second
	}
	if s.Latency == nil {
		return s.rate()
	}
	return 1000 / max(.01, s.Latency.P50) // shorter latencies count as this one
}
