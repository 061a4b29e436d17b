package reads

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/verify"
	"github.com/lanternist/lanternist/store/deadletter"
)

// idsPerEvent is how many ids an event of the list has at most.
const idsPerEvent = 1000

// storedRoutes returns the contents of the sinks, so that a caller can compare them with the result of its own query.
// See verify.Stored.
type storedRoutes struct {
	cfg        *route.Config
	comparison func(view string) (verify.Comparison, error)
	ending     context.Context
	letters    *deadletter.Store
	lists      chan struct{} // has an element for each list of ids that is being sent
	log        *slog.Logger
	views      *Views
	wait       *waiter
}

// maxIDLists is how many lists of ids are sent at once. Each reads a whole generation.
const maxIDLists = 8

type describeInput struct {
	route.ViewInput
	Freshness
}

type describeOutput struct{ Body *verify.Description }

type storedIDsInput struct {
	route.ViewInput
	Sink string `query:"sink" required:"true" enum:"search,cache,postgres" doc:"The sink that is read."`
}

type storedDocumentsInput struct {
	route.ViewInput
	Body storedRequest
}

type storedRequest struct {
	Sink string   `json:"sink" enum:"search,cache,postgres" doc:"The sink that is read."`
	IDs  []string `json:"ids" minItems:"1" maxItems:"500"`
}

type storedOutput struct{ Body storedAnswer }

type storedAnswer struct {
	Documents []storedDocument `json:"documents" doc:"In the order of the ids. The list ends early after 4 MiB."`
}

type storedDocument struct {
	Text    string       `json:"text,omitempty" doc:"The document as the sink has it. Absent if it has none."`
	Version event.Offset `json:"version,omitempty" doc:"Of the last write, which may be a deletion."`
	Expired bool         `json:"expired,omitempty" doc:"The sink may have dropped the document at the end of its time to live."`
	Foreign string       `json:"foreign,omitempty" doc:"What the sink has instead of a document."`
}

func (s *storedRoutes) register(api huma.API) {
	const path = "/v1/views/{view}/verify/"
	huma.Register(api, route.Get("get-verify-sinks", path+"sinks", "views", "List the sinks and fields of a view, when all sinks reflect a token", 404, 409, 410, 501, 503, 504), s.describe)
	ids := route.Get("list-verify-ids", path+"ids", "views", "List the ids of all documents in a sink", 404, 409, 501, 503)
	ids.Responses = route.SSEResponses("Events ids, each with a JSON list, and then end or problem.")
	huma.Register(api, ids, s.listIDs)
	read := route.Get("read-verify-documents", path+"documents", "views", "Read documents as a sink has them", 404, 409, 501, 503, 504)
	read.Method, read.Middlewares = http.MethodPost, huma.Middlewares{keepPrivate}
	huma.Register(api, read, s.read)
}

// open returns a view with its sinks. Its error is a Problem.
func (s *storedRoutes) open(ctx context.Context, name string) (v *View, c verify.Comparison, err error) {
	if err := s.views.refuseRestricted(ctx, "compare documents"); err != nil {
		return nil, c, err
	}
	if v, err = s.views.Following(name, "compared with what the source has now"); err != nil {
		return nil, c, err
	}
	if s.comparison == nil {
		return nil, c, route.NewProblem(route.CodeNotConfigured, "this server cannot compare documents")
	}
	if c, err = s.comparison(v.Name()); err != nil {
		return nil, c, route.NewProblem(route.CodeViewNotFound, "%v", err)
	}
	return v, c, nil
}

// openSink returns a view with one of its sinks. Its error is a Problem.
func (s *storedRoutes) openSink(ctx context.Context, name, sink string) (*View, verify.Sink, error) {
	v, c, err := s.open(ctx, name)
	if err != nil {
		return nil, verify.Sink{}, err
	}
	for _, found := range c.Sinks {
		if found.Name == sink && v.Projectors()[sink] != nil {
			return v, found, nil
		}
	}
	return nil, verify.Sink{}, route.NewProblem(route.CodeReadNotSupported, "view %s is not in the %s sink", name, sink)
}

func (s *storedRoutes) describe(ctx context.Context, in *describeInput) (*describeOutput, error) {
	v, c, err := s.open(ctx, in.View)
	if err != nil {
		return nil, err
	}
	for _, sink := range c.Sinks {
		if status := sink.Projector.Status(); resumesByItself(sink.Projector, status) {
			return nil, pausedProblem(v.Name(), strings.Join(status.Paused, "; ")).RetryAfter(time.Second)
		}
	}
	d, err := c.Describe()
	if err != nil {
		return nil, route.NewProblem(route.CodeConflict, "%v", err)
	}
	wait, err := s.cfg.ReadWait(in.Wait)
	if err != nil {
		return nil, err
	}
	end := time.Now().Add(wait)
	for i, sink := range d.Sinks {
		p := v.Projectors()[sink.Name]
		if p == nil {
			return nil, route.NewProblem(route.CodeViewBuilding, "view %s is being built", v.Name()).RetryAfter(time.Second)
		}
		left := Freshness{After: in.After, Wait: max(0, time.Until(end)).String()}
		if _, err := s.wait.reach(ctx, p, readScope{}, left, 0); err != nil {
			return nil, err
		}
		d.Sinks[i].DeadLetters = int64(s.letters.Count(p.Status().Projector))
	}
	if _, now, err := s.open(ctx, in.View); err == nil && now.View.Hash() != d.Hash {
		return nil, route.NewProblem(route.CodeTokenNotReached, "view %s has changed during the wait", v.Name()).RetryAfter(time.Second)
	}
	return &describeOutput{d}, nil
}

// resumesByItself reports whether a projector is paused only until it has followed a migration.
func resumesByItself(projector any, s projectors.Status) bool {
	p, ok := projector.(interface{ ResumesByItself() bool })
	return len(s.Paused) > 0 && s.Refused == nil && ok && p.ResumesByItself()
}

func (s *storedRoutes) read(ctx context.Context, in *storedDocumentsInput) (*storedOutput, error) {
	v, sink, err := s.openSink(ctx, in.View, in.Body.Sink)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
	defer cancel()
	held, err := sink.Read(ctx, in.Body.IDs)
	if err != nil {
		return nil, sinkProblem(ctx, s.log, v, v.Projectors()[sink.Name], err)
	}
	documents := make([]storedDocument, len(held))
	for i, h := range held {
		documents[i] = storedDocument{Text: string(h.Body), Version: h.Version, Expired: h.Expired, Foreign: h.Foreign}
	}
	return &storedOutput{storedAnswer{documents}}, nil
}

func (s *storedRoutes) listIDs(ctx context.Context, in *storedIDsInput) (*huma.StreamResponse, error) {
	v, sink, err := s.openSink(ctx, in.View, in.Sink)
	if err != nil {
		return nil, err
	}
	if !tryToSend(s.lists) {
		return nil, route.NewProblem(route.CodeOverloaded, "%d lists of ids are being sent already", maxIDLists).RetryAfter(time.Second)
	}
	return &huma.StreamResponse{Body: func(out huma.Context) {
		defer func() { <-s.lists }()
		ctx, drained := route.UntilDrained(out.Context(), s.ending)
		defer drained()
		w := route.NewSSEWriter(out, s.cfg)
		if err := s.sendIDs(ctx, &w, sink); err != nil {
			s.log.Debug("list of ids ended", "view", v.Name(), "error", err)
		}
	}}, nil
}

// sendIDs sends the events of a list. While the sink is silent, it sends empty events so that proxies do not time out.
func (s *storedRoutes) sendIDs(ctx context.Context, w *route.SSEWriter, sink verify.Sink) error {
	ctx, cancel := context.WithCancel(ctx)
	lists, listed := make(chan []string), make(chan error, 1)
	go func() {
		defer close(lists)
		listed <- collectIDs(ctx, sink, lists)
	}()
	defer func() {
		cancel()
		for range lists { // until the goroutine has ended
		}
	}()
	heartbeat := time.NewTicker(s.cfg.StreamHeartbeat)
	defer heartbeat.Stop()
	for ids, more := []string{}, true; more; {
		text, err := json.Marshal(ids)
		if err != nil {
			return err
		}
		w.Buf = fmt.Appendf(w.Buf, "event: ids\ndata: %s\n\n", text)
		if err := w.Flush(); err != nil {
			return err
		}
		select {
		case ids, more = <-lists:
		case <-heartbeat.C:
			ids = []string{}
		}
	}
	if err := <-listed; err != nil {
		s.log.Warn("ids not listed", "sink", sink.Name, "error", err)
		return w.SendProblem(route.NewProblem(route.CodeUnavailable, "the ids cannot be listed; see the daemon's log"))
	}
	w.Buf = append(w.Buf, "event: end\ndata: {}\n\n"...)
	return w.Flush()
}

// collectIDs passes the ids of a sink to lists, which is read until it is closed.
func collectIDs(ctx context.Context, sink verify.Sink, lists chan<- []string) error {
	ids := []string{}
	err := sink.Documents.IDs(ctx, func(id string) error {
		if ids = append(ids, id); len(ids) == idsPerEvent {
			lists <- ids
			ids = []string{}
		}
		return context.Cause(ctx)
	})
	lists <- ids
	return err
}
