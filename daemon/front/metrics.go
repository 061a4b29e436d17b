package front

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// The outcomes of an attempt to forward a request.
const (
	outcomeAnswered = "answered"
	outcomeRefused  = "refused" // the other node has not run it
	outcomeFailed   = "failed"  // a read has got no answer, or a write was not sent
	outcomeUnknown  = "unknown" // a write was sent, and has got no answer
)

// metrics has the metrics that last as long as the node.
type metrics struct {
	registry *prometheus.Registry
	process  *prometheus.Registry // shown while the node has no Server, whose registry has the same metrics

	takeOvers, forwards, sinkReads *prometheus.CounterVec
}

func newMetrics(f *Front) *metrics {
	m := &metrics{
		registry: prometheus.NewRegistry(), process: prometheus.NewRegistry(),
		takeOvers: newCounter("takeovers_total", "Duties that this node has taken after another process had held them.", "kind", "source", "view"),
		forwards: newCounter("forwarded_requests_total", "Attempts to have another node answer a request.", "outcome",
			outcomeAnswered, outcomeRefused, outcomeFailed, outcomeUnknown),
		sinkReads: newCounter("sink_reads_total", "Attempts to read a view that runs on another node from its sink.", "outcome", outcomeAnswered, outcomeFailed),
	}
	m.registry.MustRegister(m.takeOvers, m.forwards, m.sinkReads, rosterMetrics{f})
	m.process.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

const metricPrefix = "lanternist_cluster_"

// newCounter returns a counter with one label, which is shown for all its values from the start.
func newCounter(name, help, label string, values ...string) *prometheus.CounterVec {
	counter := prometheus.NewCounterVec(prometheus.CounterOpts{Name: metricPrefix + name, Help: help}, []string{label})
	for _, value := range values {
		counter.WithLabelValues(value)
	}
	return counter
}

func (m *metrics) tookOver(duty string) {
	if _, isView := viewOfDuty(duty); isView {
		duty = "view"
	}
	m.takeOvers.WithLabelValues(duty).Inc()
}

func (m *metrics) forwarded(outcome string) { m.forwards.WithLabelValues(outcome).Inc() }

func (m *metrics) readSinks(answered bool) {
	outcome := outcomeFailed
	if answered {
		outcome = outcomeAnswered
	}
	m.sinkReads.WithLabelValues(outcome).Inc()
}

// serveMetrics answers with the metrics of the node and of its role.
func (f *Front) serveMetrics(w http.ResponseWriter, r *http.Request) {
	all := prometheus.Gatherers{f.metrics.registry, f.metrics.process}
	if local := f.state.Load().local; local != nil {
		all[1] = local.Metrics()
	}
	promhttp.HandlerFor(all, promhttp.HandlerOpts{}).ServeHTTP(w, r)
}

// rosterMetrics are read from the roster at each scrape.
type rosterMetrics struct{ front *Front }

var (
	dutyHeldDesc      = newDesc("duty_held", "1 if this node holds the duty.", "duty")
	dutyVacantDesc    = newDesc("duty_vacant", "1 if no live node holds the duty.", "duty")
	dutyTermDesc      = newDesc("duty_term", "The term of the duty. It increases with each change of the holder.", "duty")
	nodesAliveDesc    = newDesc("nodes_alive", "Nodes that send heartbeats.")
	nodesReadyDesc    = newDesc("nodes_ready", "Nodes that are alive, have the stored settings, and can take a duty without loading anything.")
	digestDiffersDesc = newDesc("digest_differs", "1 if the settings of this node differ from the stored ones.")
	reachableDesc     = newDesc("reachable", "1 while this node can store its heartbeats.")
	heldRequestsDesc  = newDesc("held_requests", "Requests that wait for the holder of a duty now.")
)

func newDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(metricPrefix+name, help, labels, nil)
}

// Describe implements prometheus.Collector.
func (rosterMetrics) Describe(out chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{
		dutyHeldDesc, dutyVacantDesc, dutyTermDesc, nodesAliveDesc, nodesReadyDesc, digestDiffersDesc, reachableDesc, heldRequestsDesc,
	} {
		out <- desc
	}
}

// Collect implements prometheus.Collector.
func (m rosterMetrics) Collect(out chan<- prometheus.Metric) {
	gauge := func(desc *prometheus.Desc, value float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, labels...)
	}
	status := m.front.Cluster()
	for _, d := range status.Duties {
		gauge(dutyHeldDesc, truth(d.Held && d.Node == status.Node), d.Name)
		gauge(dutyVacantDesc, truth(!d.Held), d.Name)
		gauge(dutyTermDesc, float64(d.Term), d.Name)
	}
	var alive, ready, differing float64
	for _, n := range status.Nodes {
		alive, ready = alive+truth(n.Alive), ready+truth(n.Ready && !n.DigestDiffers)
		differing += truth(n.DigestDiffers && n.Name == status.Node)
	}
	gauge(nodesAliveDesc, alive)
	gauge(nodesReadyDesc, ready)
	gauge(digestDiffersDesc, differing)
	gauge(reachableDesc, truth(status.Reachable))
	gauge(heldRequestsDesc, float64(len(m.front.held)))
}

func truth(is bool) float64 {
	if is {
		return 1
	}
	return 0
}
