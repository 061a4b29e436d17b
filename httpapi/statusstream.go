package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/backoff"
)

// The rates are sampled every second, and kept for ten minutes.
const (
	sampleEvery = time.Second
	samplesKept = 600
)

// rateSample has the rates of one second.
type rateSample struct {
	Time       time.Time `json:"time"`
	Events     float64   `json:"events"`      // journaled per second
	Documents  float64   `json:"documents"`   // written or removed per second, in all sinks
	LagSeconds float64   `json:"lag_seconds"` // of the slowest view
}

// statusFrame is what all streams send in one second. It never changes.
type statusFrame struct {
	samples []rateSample           // the oldest first
	status  func() ([]byte, error) // encodes the status once, when the first stream asks
	old     chan struct{}          // closed when there is a newer frame
}

// statusFeed samples the rates, and sends the status to the clients of /v1/status/stream.
type statusFeed struct {
	server *Server
	events func() uint64
	frame  atomic.Pointer[statusFrame]

	// The counters at the last sample. Only run uses them.
	sampled   time.Time
	journaled uint64
	written   map[string]uint64 // by projector
}

func newStatusFeed(s *Server, events func() uint64) *statusFeed {
	if events == nil {
		events = func() uint64 { return 0 }
	}
	f := &statusFeed{server: s, events: events, sampled: time.Now()}
	f.publish([]rateSample{})
	return f
}

// run publishes a frame every second until ctx ends.
func (f *statusFeed) run(ctx context.Context) {
	_ = backoff.Every(ctx, sampleEvery, func() error { // it fails only with the end of ctx
		f.tick(time.Now())
		return nil
	})
}

func (f *statusFeed) tick(now time.Time) {
	samples := append(f.frame.Load().samples, f.sample(now))
	f.publish(samples[max(0, len(samples)-samplesKept):])
}

// sample returns the rates since the last sample.
func (f *statusFeed) sample(now time.Time) rateSample {
	perSecond := func(n uint64) float64 { return math.Round(float64(n) / max(now.Sub(f.sampled).Seconds(), 0.1)) }
	journaled, written := f.events(), map[string]uint64{}
	documents, lag := uint64(0), 0.0
	for _, p := range f.server.views.Statuses() {
		if p.View == "" {
			continue
		}
		n := p.Documents + p.Deletes
		written[p.Projector] = n
		documents += n - min(n, f.written[p.Projector]) // a projector that is replaced counts from zero
		lag = max(lag, p.LagSeconds)
	}
	sample := rateSample{
		Time: now.UTC().Truncate(time.Millisecond), Events: perSecond(journaled - f.journaled), Documents: perSecond(documents),
		LagSeconds: math.Round(lag*1000) / 1000,
	}
	f.sampled, f.journaled, f.written = now, journaled, written
	return sample
}

func (f *statusFeed) publish(samples []rateSample) {
	status := sync.OnceValues(func() ([]byte, error) { return json.Marshal(f.server.clusterStatus(f.server.ending)) })
	if before := f.frame.Swap(&statusFrame{samples: samples, status: status, old: make(chan struct{})}); before != nil {
		close(before.old)
	}
}

func (f *statusFeed) register(api huma.API) {
	op := route.Get("stream-status", "/v1/status/stream", "operation", "Follow the status as server-sent events", http.StatusServiceUnavailable)
	op.Responses = route.SSEResponses(`Every second {"status": …, "rates": [{"time", "events", "documents", "lag_seconds"}]}. The status is that of /v1/status. ` +
		"The first message has the rates of the last ten minutes, later ones those that are new.")
	huma.Register(api, op, f.open)
}

func (f *statusFeed) open(context.Context, *struct{}) (*huma.StreamResponse, error) {
	s := f.server
	select {
	case s.eventStreams <- struct{}{}:
	default:
		return nil, route.NewProblem(route.CodeOverloaded, "%d streams are open already", s.cfg.MaxStreams).RetryAfter(time.Second)
	}
	return &huma.StreamResponse{Body: func(out huma.Context) {
		defer func() { <-s.eventStreams }()
		w := route.NewSSEWriter(out, s.cfg)
		ctx, drained := route.UntilDrained(out.Context(), s.ending)
		defer drained()
		s.log.Debug("stream of the status ended", "error", f.stream(ctx, &w))
	}}, nil
}

// stream sends frames until ctx ends or the client stops reading. A slow client skips statuses, but no rates.
func (f *statusFeed) stream(ctx context.Context, w *route.SSEWriter) error {
	var sent time.Time
	for {
		frame := f.frame.Load()
		from := len(frame.samples)
		for from > 0 && frame.samples[from-1].Time.After(sent) {
			from--
		}
		if err := f.send(w, frame, frame.samples[from:]); err != nil {
			return err
		}
		if n := len(frame.samples); n > 0 {
			sent = frame.samples[n-1].Time
		}
		select {
		case <-frame.old:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (f *statusFeed) send(w *route.SSEWriter, frame *statusFrame, samples []rateSample) error {
	status, err := frame.status()
	if err != nil {
		return fmt.Errorf("encode the status: %w", err)
	}
	rates, err := json.Marshal(samples)
	if err != nil {
		return fmt.Errorf("encode the rates: %w", err)
	}
	w.Buf = fmt.Appendf(w.Buf, "data: {\"status\":%s,\"rates\":%s}\n\n", status, rates)
	return w.Flush()
}
