package projectors

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"
)

// Collector exports the status of projectors as Prometheus metrics, labelled by projector and sink. It reads the status
// at each collection, so nothing is counted twice.
type Collector struct {
	runners   func() []*Runner
	others    func() []Status
	sourceLag func() float64
}

// Register registers a Collector. It calls runners at each collection, because runners may be added and removed. others
// returns the statuses of projectors without a Runner; it may be nil.
// sourceLag returns by how many seconds the journal is behind its source, which is the least lag of each projector.
func Register(registerer prometheus.Registerer, runners func() []*Runner, others func() []Status, sourceLag func() float64) error {
	if err := registerer.Register(&Collector{runners: runners, others: others, sourceLag: sourceLag}); err != nil {
		return fmt.Errorf("register projector metrics: %w", err)
	}
	return nil
}

// metric is one number of a Status.
type metric struct {
	desc  *prometheus.Desc
	kind  prometheus.ValueType
	value func(*Status) float64
}

var metricLabels = []string{"projector", "sink"}

func describe(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("lanternist_projector_"+name, help, metricLabels, nil)
}

var (
	metrics = []metric{
		counter("documents_total", "Documents written.", func(s *Status) float64 { return float64(s.Documents) }),
		counter("deletes_total", "Documents removed.", func(s *Status) float64 { return float64(s.Deletes) }),
		counter("batches_total", "Writes that the sink answered.", func(s *Status) float64 { return float64(s.Batches) }),
		counter("rounds_total", "Rounds of events applied as a whole.", func(s *Status) float64 { return float64(s.Rounds) }),
		counter("retries_total", "Attempts that failed and were repeated.", func(s *Status) float64 { return float64(s.Retries) }),
		gauge("dead_letters", "Documents parked now.", func(s *Status) float64 { return float64(s.Parked) }),
		gauge("generation", "Generation that readers see; 0 when there is none.", func(s *Status) float64 { return float64(s.Generation) }),
		gauge("watermark_offset", "Journal offset up to which everything is applied or parked.", func(s *Status) float64 { return float64(s.Offset) }),
		gauge("watermark_lsn", "LSN before which everything committed is applied or parked.", func(s *Status) float64 { return float64(s.LSN) }),
		gauge("lag_events", "Events in the journal that are not applied, estimated.", func(s *Status) float64 { return float64(s.LagEvents) }),
		gauge("lag_bytes", "WAL between the watermark and the journal's end, in bytes.", func(s *Status) float64 { return float64(s.LagBytes) }),
		gauge("lag_seconds", "Age of the oldest batch that is not applied, or the time for which the source has not been read.", func(s *Status) float64 { return s.LagSeconds }),
	}
	parkedDesc = describe("parked_total", "Documents parked.")
	stateDesc  = prometheus.NewDesc("lanternist_projector_state", "1 for the state that the projector is in.", append(metricLabels, "state"), nil)
	pausedDesc = prometheus.NewDesc("lanternist_projector_paused", "1 for each reason why the projector is paused: file and line of the view, and what of a table has changed.", append(metricLabels, "reason"), nil)
	writeDesc  = describe("write_seconds", "Time the sink took to answer a write.")
	roundDesc  = describe("round_seconds", "Time from the journal's write of the oldest change of a round until the sink has all its documents.")
	saveDesc   = describe("checkpoint_seconds", "Time the sink took to save a checkpoint.")
	states     = []State{StateStopped, StateStarting, StateWaiting, StateBuilding, StateRunning, StateRetrying, StatePaused}
)

func counter(name, help string, value func(*Status) float64) metric {
	return metric{describe(name, help), prometheus.CounterValue, value}
}

func gauge(name, help string, value func(*Status) float64) metric {
	return metric{describe(name, help), prometheus.GaugeValue, value}
}

// Describe implements prometheus.Collector.
func (c *Collector) Describe(out chan<- *prometheus.Desc) {
	for _, m := range metrics {
		out <- m.desc
	}
	for _, m := range vectorMetrics {
		out <- m.desc
	}
	out <- parkedDesc
	out <- stateDesc
	out <- writeDesc
	out <- roundDesc
	out <- saveDesc
	out <- pausedDesc
}

// Collect implements prometheus.Collector.
func (c *Collector) Collect(out chan<- prometheus.Metric) {
	sourceLag := c.sourceLag()
	if c.others != nil {
		for _, s := range c.others() {
			s.collect(out, sourceLag)
		}
	}
	for _, r := range c.runners() {
		s := r.Status()
		s.collect(out, sourceLag)
		s.collectVectors(out)
		out <- prometheus.MustNewConstMetric(parkedDesc, prometheus.CounterValue, float64(r.projector.counters.parked.Load()), s.Projector, s.Sink)
		for _, reason := range s.Paused {
			out <- prometheus.MustNewConstMetric(pausedDesc, prometheus.GaugeValue, 1, s.Projector, s.Sink, reason)
		}
		counted := &r.projector.counters
		out <- counted.writes.metric(writeDesc, s.Projector, s.Sink)
		out <- counted.delays.metric(roundDesc, s.Projector, s.Sink)
		out <- counted.saves.metric(saveDesc, s.Projector, s.Sink)
	}
}

// collect sends the metrics that every kind of projector has.
func (s *Status) collect(out chan<- prometheus.Metric, sourceLag float64) {
	s.LagSeconds = max(s.LagSeconds, sourceLag)
	for _, m := range metrics {
		out <- prometheus.MustNewConstMetric(m.desc, m.kind, m.value(s), s.Projector, s.Sink)
	}
	for _, state := range states {
		out <- prometheus.MustNewConstMetric(stateDesc, prometheus.GaugeValue, oneIf(state == s.State), s.Projector, s.Sink, string(state))
	}
}
