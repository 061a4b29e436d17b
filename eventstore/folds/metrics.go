package folds

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"
)

var (
	failuresDesc = prometheus.NewDesc("lanternist_fold_failures_total", "Failed attempts of a fold to apply an event.", []string{"fold"}, nil)
	completeDesc = prometheus.NewDesc("lanternist_fold_complete", "1 if the table of a fold has a row for every stream, 0 while it is being built.", []string{"fold"}, nil)
)

// Register exports the metrics of the folds.
func Register(registerer prometheus.Registerer, s *Set) error {
	if err := registerer.Register(collector{s}); err != nil {
		return fmt.Errorf("register metrics of folds: %w", err)
	}
	return nil
}

type collector struct{ set *Set }

// Describe implements prometheus.Collector.
func (c collector) Describe(out chan<- *prometheus.Desc) {
	out <- failuresDesc
	out <- completeDesc
}

// Collect implements prometheus.Collector.
func (c collector) Collect(out chan<- prometheus.Metric) {
	for _, t := range c.set.all() {
		complete := 0.0
		if t.built.Load() {
			complete = 1
		}
		out <- prometheus.MustNewConstMetric(failuresDesc, prometheus.CounterValue, float64(t.failures.Load()), t.Name)
		out <- prometheus.MustNewConstMetric(completeDesc, prometheus.GaugeValue, complete, t.Name)
	}
}
