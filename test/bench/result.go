package main

import (
	"slices"
)

// result is the result of a benchmark. It can also be printed as JSON.
type result struct {
	Machine machine `json:"machine"`
	Changes int     `json:"changes"`
	Rows    int     `json:"rows"`
	Runs    int     `json:"runs"`
	Lines   []line  `json:"lines"`
}

// line summarizes one measurement over all runs. Values are medians.
type line struct {
	Name    string  `json:"name"`
	About   string  `json:"about"`            // of the first run
	Rate    float64 `json:"rate"`             // changes or raw operations per second
	RateMin float64 `json:"rate_min"`         //
	RateMax float64 `json:"rate_max"`         //
	Seconds float64 `json:"seconds"`          //
	Raw     bool    `json:"raw"`              // a limit: writes without Lanternist
	Written int     `json:"written,omitzero"` // documents written to the sink, deletes included
	// OfReceive is the ratio to the reader that only receives, in the same run. It is 0 if that was not measured.
	OfReceive float64 `json:"of_receive,omitzero"`
	// OfRaw has the ratios to each kind of raw write to the same sink, in the same run. If there is a latency, its
	// medians are compared, and the ratio is less than 1 if this one is longer.
	OfRaw []ratio `json:"of_raw,omitempty"`
	// CPU is the CPU time of the process in seconds per 100,000 changes, or 0 if unknown.
	CPU float64 `json:"cpu_seconds_per_100k,omitzero"`
	// PeakBytes is the highest resident memory of the process, or 0 if unknown.
	PeakBytes int64 `json:"peak_bytes,omitzero"`
	// DiskBytes is how much the process wrote to disks for each change, or 0 if unknown.
	DiskBytes float64 `json:"disk_bytes,omitzero"`
	// SourceCPU is the CPU time of Postgres in seconds per 100,000 changes, or 0 if it was not measured.
	SourceCPU float64 `json:"source_cpu_seconds_per_100k,omitzero"`
	// ReadBytes is how much the process read in all, and DiskReadBytes is the part from disks.
	ReadBytes     int64 `json:"read_bytes,omitzero"`
	DiskReadBytes int64 `json:"disk_read_bytes,omitzero"`
	// Detailed lines are also printed in the table of details.
	Detailed bool `json:"-"`
	// Axis is the property that grows from line to line, and Across is its value.
	Axis   string  `json:"axis,omitempty"`
	Across float64 `json:"across,omitzero"`
	// Latency is absent if only the rate was measured.
	Latency *latency `json:"latency_ms,omitempty"`
}

// ratio is the ratio to a limit.
type ratio struct {
	Limit string  `json:"limit"` // kind of raw write
	Value float64 `json:"value"`
}

// newResult summarizes the samples of all runs. Every run has the same lines in the same order.
func newResult(m machine, o options, runs [][]sample) *result {
	r := &result{Machine: m, Changes: o.changes, Rows: o.rows, Runs: len(runs)}
	for i := range runs[0] {
		r.Lines = append(r.Lines, newLine(i, runs))
	}
	return r
}

// newLine summarizes the i-th sample of each run.
func newLine(i int, runs [][]sample) line {
	of := func(value func(sample) float64) float64 {
		return median(runs, func(run []sample) float64 { return value(run[i]) })
	}
	first := runs[0][i]
	l := line{
		Name: first.Name, About: first.About, Raw: first.Raw != "",
		Rate:      of(sample.rate),
		RateMin:   slices.Min(each(runs, func(run []sample) float64 { return run[i].rate() })),
		RateMax:   slices.Max(each(runs, func(run []sample) float64 { return run[i].rate() })),
		Seconds:   of(func(s sample) float64 { return s.Seconds }),
		Written:   int(of(func(s sample) float64 { return float64(s.Documents) })),
		CPU:       of(func(s sample) float64 { return s.CPUSeconds / float64(s.Operations) * 100_000 }),
		PeakBytes: int64(of(func(s sample) float64 { return float64(s.PeakBytes) })),
		DiskBytes: of(func(s sample) float64 { return float64(s.DiskBytes) / float64(s.Operations) }),
		Latency:   medians(runs, i),
		Axis:      first.Axis, Across: first.Across,

		SourceCPU:     of(func(s sample) float64 { return s.SourceCPUSeconds / float64(s.Operations) * 100_000 }),
		ReadBytes:     int64(of(func(s sample) float64 { return float64(s.ReadBytes) })),
		DiskReadBytes: int64(of(func(s sample) float64 { return float64(s.DiskReadBytes) })),
		Detailed:      first.Detailed,
	}
	if l.Raw {
		return l
	}
	for k, limit := range runs[0] {
		to := func(speed func(sample) float64) float64 {
			return median(runs, func(run []sample) float64 { return speed(run[i]) / speed(run[k]) })
		}
		switch {
		case limit.Name == lineReceive && !first.Apart:
			l.OfReceive = to(sample.rate)
		case i != k && limit.limit() != "" && (limit.Sink == first.Sink || limit.Name == first.Also):
			l.OfRaw = append(l.OfRaw, ratio{limit.limit(), to(sample.speed)})
		}
	}
	return l
}

// each returns a value of each run.
func each(runs [][]sample, value func([]sample) float64) []float64 {
	values := make([]float64, len(runs))
	for i, run := range runs {
		values[i] = value(run)
	}
	return values
}

// median returns the median over the runs. For an even number of runs, it is the mean of the two middle values.
func median(runs [][]sample, value func([]sample) float64) float64 {
	values := each(runs, value)
	slices.Sort(values)
	n := len(values)
	return (values[(n-1)/2] + values[n/2]) / 2
}
