package httpapi

import (
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
)

func (s *Server) registerMetrics(registry prometheus.Registerer) error {
	all := append(s.resourceMetrics(), jobMetrics{s}, heldMetric{s},
		route.NewGauge("lanternist_http_event_streams", "Streams of events that are open.", func() float64 { return float64(len(s.eventStreams)) }),
		route.NewGauge("lanternist_source_connected", "1 while changes are received from Postgres, or could be.", func() float64 { return truth(s.source.Stats().Connected) }),
		route.NewGauge("lanternist_source_silent_seconds", "Time since Postgres last answered.", s.sourceSilence),
	)
	all = append(all, s.reads.Collectors()...)
	if s.node == nil { // otherwise they belong to the Port
		all = append(all, s.gate.Collectors()...)
		all = append(all, s.reads.SharedConnections(),
			route.NewGauge(readyMetric, readyHelp, func() float64 { return truth(len(s.NotReady(false)) == 0) }))
	}
	for _, c := range all {
		if err := registry.Register(c); err != nil {
			return fmt.Errorf("http: register metrics: %w", err)
		}
	}
	return nil
}

const (
	readyMetric = "lanternist_ready"
	readyHelp   = "1 when every view can be read and is kept up to date, as /readyz reports."
)

// sourceSilence returns the seconds since the source last answered, or since the start if it has not answered yet.
func (s *Server) sourceSilence() float64 {
	heard := s.started
	if at := s.source.Stats().Keepalive.Time; at.After(heard) {
		heard = at
	}
	if slot := s.slot(); slot != nil && slot.Seen.After(heard) { // polled more often than keepalives arrive
		heard = slot.Seen
	}
	return max(0, time.Since(heard).Seconds())
}

// heldMetric reports whether the source holds changes back. Its label names the cause, for use in alerts.
type heldMetric struct{ server *Server }

var heldDesc = prometheus.NewDesc("lanternist_source_held",
	"1 while Postgres holds changes back until the standbys at these slots have them.", []string{"standby_slots"}, nil)

func (heldMetric) Describe(descs chan<- *prometheus.Desc) { descs <- heldDesc }

func (m heldMetric) Collect(metrics chan<- prometheus.Metric) {
	slots := m.server.source.Stats().HeldBy
	metrics <- prometheus.MustNewConstMetric(heldDesc, prometheus.GaugeValue, truth(slots != ""), slots)
}

// jobMetrics are the metrics of the last job of each kind and subject. They are read from the jobs at each scrape.
type jobMetrics struct{ server *Server }

var jobDescs = struct{ done, expected, rate, left, running, failed *prometheus.Desc }{
	jobDesc("done", "How much of a long-running job is done."),
	jobDesc("expected", "About how much there is to do; 0 while it is not known."),
	jobDesc("rate", "How much is done per second: recently, or on average for a job that has ended."),
	jobDesc("left_seconds", "How long the rest takes at this rate. Missing while that is not known."),
	jobDesc("running", "1 while it runs."),
	jobDesc("failed", "1 when the last one failed."),
}

func jobDesc(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("lanternist_job_"+name, help, []string{"kind", "subject"}, nil)
}

// Describe implements prometheus.Collector.
func (m jobMetrics) Describe(out chan<- *prometheus.Desc) {
	d := jobDescs
	for _, desc := range []*prometheus.Desc{d.done, d.expected, d.rate, d.left, d.running, d.failed} {
		out <- desc
	}
}

// Collect implements prometheus.Collector.
func (m jobMetrics) Collect(out chan<- prometheus.Metric) {
	for _, j := range m.server.Jobs() {
		gauge := func(desc *prometheus.Desc, value float64) {
			out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, j.Kind, j.Subject)
		}
		gauge(jobDescs.done, float64(j.Done))
		gauge(jobDescs.expected, float64(j.Total))
		gauge(jobDescs.rate, j.Rate)
		gauge(jobDescs.running, truth(j.State == wire.JobRunning))
		gauge(jobDescs.failed, truth(j.State == wire.JobFailed))
		if j.Left != nil {
			gauge(jobDescs.left, *j.Left)
		}
	}
}

func truth(is bool) float64 {
	if is {
		return 1
	}
	return 0
}
