package main

import (
	"cmp"
	"fmt"
)

// sample is the result of one measurement in one run.
type sample struct {
	Name     string // of the line in the result
	About    string
	Sink     string // samples with the same Sink are compared; a service, or another name
	Raw      string // kind of raw write; "" for other samples
	Limit    string // name as a limit of other samples with the same Sink; "" if it is none, or a raw write
	Apart    bool   // it does not read the backlog, so it is not compared with lineReceive
	ByCPU    bool   // ratios compare CPU time instead of rates
	Also     string // name of a sample with another Sink that is a limit of this one, too
	Detailed bool   // it is also in the table of details
	// Axis is the property that grows, and Across is its value. "" means none.
	Axis   string
	Across float64
	phase
	Documents int // written to the sink, deletes included
}

// limit returns the name of the sample as a limit of others, or "" if it is none.
func (s sample) limit() string { return cmp.Or(s.Raw, s.Limit) }

// rate returns changes or raw operations per second.
func (s sample) rate() float64 { return float64(s.Operations) / s.Seconds }

func (s sample) String() string {
	if s.Latency != nil {
		return fmt.Sprintf("%-25s %9s/s  p50 / p95 / p99 / max %s ms", s.Name, thousands(s.rate()), s.Latency.text()) + s.details()
	}
	return fmt.Sprintf("%-25s %9s/s in %5.2f s", s.Name, thousands(s.rate()), s.Seconds) + s.details()
}

// sample returns a phase as a sample.
func (p phase) sample(name, about string) sample { return sample{Name: name, About: about, phase: p} }

// rawSample returns a phase of raw writes as a sample.
func (p phase) rawSample(sink, kind string, writers int) sample {
	s := p.sample("raw "+sink+" "+kind, fmt.Sprintf("%d writers", writers))
	if writers == 1 {
		s.About = "1 writer"
	}
	s.Sink, s.Raw, s.Documents = sink, kind, p.Operations
	return s
}

// faster returns the sample with the higher rate. A sample without a name counts as missing.
func faster(a, b sample) sample {
	if a.Name == "" || b.rate() > a.rate() {
		return b
	}
	return a
}
