package ingest

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/internal/output"
)

// stages records how long each batch takes in the source, the journal and the mirror.
type stages struct {
	all                     *prometheus.HistogramVec
	source, journal, mirror prometheus.Observer
}

func newStages() stages {
	all := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "lanternist_stage_seconds", Buckets: output.DurationBuckets[:],
		Help: "Time of a batch of changes from its first commit until it is taken up (source), in the journal's write, and in the mirror.",
	}, []string{"stage"})
	return stages{all, all.WithLabelValues("source"), all.WithLabelValues("journal"), all.WithLabelValues("mirror")}
}

// observe records a batch that has just reached the mirror. committed is from the source's clock, which may be ahead.
func (s stages) observe(committed, began time.Time, appending time.Duration) {
	s.source.Observe(max(0, began.Sub(committed).Seconds()))
	s.journal.Observe(appending.Seconds())
	s.mirror.Observe((time.Since(began) - appending).Seconds())
}

// Stages returns the histograms of the time that batches take on their way into journal and mirror.
func (p *Pump) Stages() prometheus.Collector { return p.stages.all }
