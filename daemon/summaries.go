package daemon

import (
	"context"
	"errors"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/mirror"
)

// summarySweepInterval is how often the summaries that no view uses are deleted.
const summarySweepInterval = time.Minute

// summaryKind is the mirror's summaries of large groups.
func summaryKind() kindEntry { return kindEntry{open: openSummaries} }

func openSummaries(_ context.Context, h *host) (kind.Service, error) {
	return kind.Service{Jobs: []func(context.Context) error{h.Mirror.RunSummaries, h.sweepSummaries}}, nil
}

// sweepSummaries deletes unused summaries until ctx ends.
func (h *host) sweepSummaries(ctx context.Context) error {
	return backoff.Every(ctx, summarySweepInterval, func() error {
		return h.Mirror.KeepSummaries(h.state.get().summaries())
	})
}

// summaries returns the specs of the views that are wanted, being built or served.
func (s *state) summaries() (specs []*mirror.SummarySpec) {
	for _, v := range s.viewsInUse() {
		specs = append(specs, v.Summaries()...)
	}
	return specs
}

// RegisterSummaries registers the metrics of the summaries of a mirror.
func RegisterSummaries(metrics prometheus.Registerer, m *mirror.Mirror) error {
	return errors.Join(
		metrics.Register(prometheus.NewCounterFunc(
			prometheus.CounterOpts{Name: "lanternist_mirror_long_scans_total", Help: "Reads of more than 1,000 rows of one join for one row."},
			func() float64 { return float64(m.SummaryStats().LongScans) })),
		metrics.Register(prometheus.NewGaugeFunc(
			prometheus.GaugeOpts{Name: "lanternist_mirror_summaries", Help: "Large groups of rows that have a summary, or are getting one."},
			func() float64 { return float64(m.SummaryStats().Groups) })),
	)
}
