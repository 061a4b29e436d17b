package envelopes

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"
)

var problemsDesc = prometheus.NewDesc("lanternist_event_problems_total", "Failed attempts to make an event from a change or message, counted at each read.", []string{"what"}, nil)

// Register exports the translator's problems.
func Register(registerer prometheus.Registerer, t *Translator) error {
	if err := registerer.Register(collector{t}); err != nil {
		return fmt.Errorf("register metrics of events: %w", err)
	}
	return nil
}

type collector struct{ translator *Translator }

// Describe implements prometheus.Collector.
func (c collector) Describe(out chan<- *prometheus.Desc) { out <- problemsDesc }

// Collect implements prometheus.Collector.
func (c collector) Collect(out chan<- prometheus.Metric) {
	for what, count := range c.translator.Problems() {
		out <- prometheus.MustNewConstMetric(problemsDesc, prometheus.CounterValue, float64(count), what)
	}
}
