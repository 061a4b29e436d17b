package projectors

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// VectorStatus describes the vectors of the live generation.
type VectorStatus struct {
	Embedder string `json:"embedder"`
	Model    string `json:"model"`
	// LSN is the vector watermark. Each text that last changed before it has its vector, or is a dead letter.
	LSN string `json:"lsn"`
	// LagSeconds is the longest that a document may have waited for its vector; 0 if none waits.
	LagSeconds float64 `json:"lag_seconds"`
	Embedded   uint64  `json:"embedded"`        // texts, since this process started
	Error      string  `json:"error,omitempty"` // what is being retried, also for a generation that is being built
}

// vectorState has what the passes of a runner publish. It is safe for concurrent use.
type vectorState struct {
	watermark Watermark
	embedded  atomic.Uint64
	marked    chan struct{} // has a value after a document was marked as pending

	mu       sync.Mutex
	since    time.Time // the earliest time at which a pending document began to wait; zero if no document is pending
	failures map[*vectorPass]error
}

// fallBehind records that a document of the live generation waits for its vector.
func (s *vectorState) fallBehind() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.since.IsZero() {
		s.since = time.Now()
	}
	select {
	case s.marked <- struct{}{}:
	default:
	}
}

// passed records the end of a pass. marked reports whether documents were marked after it began.
func (s *vectorState) passed(began time.Time, marked func() bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.since = began; !marked() {
		s.since = time.Time{}
	}
}

// setFailure records the error that a pass is retrying, or nil.
func (s *vectorState) setFailure(p *vectorPass, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failures[p] = err; err == nil {
		delete(s.failures, p)
	}
}

// VectorWatermark returns the position before which every changed text of the live generation has its vector, or is a
// dead letter. Searches see these vectors. The channel is closed when it moves. It goes back to 0 when another
// generation is promoted, or the runner stops. If the live generation has no embedding section, it is Watermark.
func (r *Runner) VectorWatermark() (mirror.Progress, <-chan struct{}) {
	if r.projector.cfg.Vectors == nil || r.Definition().View.Embedding() == nil {
		return r.Watermark()
	}
	return r.projector.vectors.watermark.Progress()
}

// vectorStatus returns Status.Vectors.
func (p *projector) vectorStatus(live *views.View) *VectorStatus {
	settings := live.Embedding()
	if settings == nil || p.cfg.Vectors == nil {
		return nil
	}
	state := &p.vectors
	mark, _ := state.watermark.Progress()
	s := &VectorStatus{Embedder: settings.Embedder, Model: settings.Model, LSN: mark.LSN.String(), Embedded: state.embedded.Load()}
	state.mu.Lock()
	defer state.mu.Unlock()
	if !state.since.IsZero() {
		s.LagSeconds = time.Since(state.since).Seconds()
	}
	for _, err := range state.failures {
		s.Error = max(s.Error, err.Error()) // the same one in each call
	}
	return s
}

// vectorMetrics exist only for projectors with vectors.
var vectorMetrics = []metric{
	counter("embedded_texts_total", "Texts that the embedder has computed a vector for.", func(s *Status) float64 { return float64(s.Vectors.Embedded) }),
	gauge("vector_lag_seconds", "The longest that a document may have waited for its vector.", func(s *Status) float64 { return s.Vectors.LagSeconds }),
	gauge("vectors_retrying", "1 while computing or writing vectors fails.", func(s *Status) float64 { return float64(min(1, len(s.Vectors.Error))) }),
}

func (s *Status) collectVectors(out chan<- prometheus.Metric) {
	if s.Vectors == nil {
		return
	}
	for _, m := range vectorMetrics {
		out <- prometheus.MustNewConstMetric(m.desc, m.kind, m.value(s), s.Projector, s.Sink)
	}
}
