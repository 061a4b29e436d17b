package executor

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// OverdueAfter is how long a running instance may be past its deadline (process.Instance.Deadline) until it is overdue.
const OverdueAfter = time.Minute

// countInterval is how often the gauges are read from the database.
const countInterval = 5 * time.Second

type metrics struct {
	active, stuck, overdue, blocked *prometheus.GaugeVec
	inputs, calls                   *prometheus.CounterVec
	suspended                       atomic.Bool
}

func newMetrics() *metrics {
	gauge := func(name, help string) *prometheus.GaugeVec {
		return prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, []string{"process"})
	}
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
	}
	return &metrics{
		active:  gauge("lanternist_process_active_instances", "Instances that have not ended."),
		stuck:   gauge("lanternist_process_stuck_instances", "Instances that need an operator."),
		overdue: gauge("lanternist_process_overdue_instances", "Running instances that are a minute past a timer, or past all timers of their state."),
		blocked: gauge("lanternist_process_blocked_calls", "Calls that wait for a correction of the configuration."),
		inputs:  counter("lanternist_process_inputs_total", "Events that a process has read.", "process", "outcome"),
		calls:   counter("lanternist_process_calls_total", "Attempts of calls.", "process", "service", "outcome"),
	}
}

// forget deletes the series that have these labels.
func (m *metrics) forget(labels prometheus.Labels) {
	for _, v := range []*prometheus.MetricVec{
		m.active.MetricVec, m.stuck.MetricVec, m.overdue.MetricVec, m.blocked.MetricVec, m.inputs.MetricVec, m.calls.MetricVec,
	} {
		v.DeletePartialMatch(labels)
	}
}

// Register exports the metrics of the processes.
func (x *Executor) Register(registerer prometheus.Registerer) error {
	m := x.metrics
	suspended := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "lanternist_process_timers_suspended", Help: "1 while timers wait because the clock of the database has jumped.",
	}, func() float64 {
		if m.suspended.Load() {
			return 1
		}
		return 0
	})
	for _, c := range []prometheus.Collector{m.active, m.stuck, m.overdue, m.blocked, m.inputs, m.calls, suspended} {
		if err := registerer.Register(c); err != nil {
			return err
		}
	}
	return nil
}

// ofProcess selects the streams of the process $1. Names are compared by bytes, and '.' follows '-'.
const ofProcess = "stream >= $1::text || '-' AND stream < $1::text || '.'"

// count sets the gauges.
func (x *Executor) count(ctx context.Context) (time.Duration, error) {
	for _, name := range x.now().names {
		var active, stuck, overdue, blocked float64
		err := x.pool.QueryRow(ctx, `SELECT count(*), count(*) FILTER (WHERE status = 'stuck'),
			count(*) FILTER (WHERE status = 'running' AND due < now() - $2::interval),
			(SELECT count(*) FROM lanternist.pending WHERE kind = 'call' AND blocked AND `+ofProcess+`)
			FROM lanternist.instances WHERE `+ofProcess, name, OverdueAfter).Scan(&active, &stuck, &overdue, &blocked)
		if err != nil {
			return 0, err
		}
		x.measure(name, func() {
			x.metrics.active.WithLabelValues(name).Set(active)
			x.metrics.stuck.WithLabelValues(name).Set(stuck)
			x.metrics.overdue.WithLabelValues(name).Set(overdue)
			x.metrics.blocked.WithLabelValues(name).Set(blocked)
		})
	}
	return countInterval, nil
}
