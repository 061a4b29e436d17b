package front

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/cluster"
)

// ownPrefix is put before one of ownPaths to get a node's answer without the parts of other nodes.
const ownPrefix = InternalPath + "own"

// ownPaths are the lists that the leader joins from all nodes that run views.
var ownPaths = []string{"/v1/status", "/v1/views", "/v1/projectors", "/v1/jobs"}

// askTimeout bounds a question to the other nodes.
const askTimeout = 3 * time.Second

type ownKey struct{}

// serveOwn answers one of ownPaths for this node alone.
func (f *Front) serveOwn(w http.ResponseWriter, r *http.Request, path string) {
	local := f.state.Load().local
	if local == nil {
		route.Refuse(w, http.StatusServiceUnavailable, time.Second, f.why())
		return
	}
	r = r.Clone(context.WithValue(r.Context(), ownKey{}, true))
	r.URL.Path, r.URL.RawPath = path, ""
	local.Handler().ServeHTTP(w, r)
}

// AskHolders implements httpapi.Node.
func (f *Front) AskHolders(ctx context.Context, path string) []reads.Answer {
	if ctx.Value(ownKey{}) != nil {
		return nil
	}
	return f.ask(ctx, ownPrefix+path, func(h holder, duties []string) bool { return !h.self && len(duties) > 0 })
}

// hasDuty chooses the nodes that are alive and hold a duty.
func hasDuty(_ holder, duties []string) bool { return len(duties) > 0 }

// ask sends a GET to the chosen nodes. The answers are ordered by node.
func (f *Front) ask(ctx context.Context, path string, chosen func(h holder, duties []string) bool) []reads.Answer {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	s := f.state.Load()
	var answers []reads.Answer
	for _, name := range slices.Sorted(maps.Keys(s.nodes)) {
		if duties := s.dutiesOf(name); chosen(s.nodes[name], duties) {
			answers = append(answers, reads.Answer{Node: name, Views: viewsOfDuties(duties)})
		}
	}
	var asking sync.WaitGroup
	for i := range answers {
		a := &answers[i]
		asking.Go(func() { a.Body, a.Err = f.askNode(ctx, s.nodes[a.Node], path) })
	}
	asking.Wait()
	return answers
}

func viewsOfDuties(duties []string) (views []string) {
	for _, duty := range duties {
		if view, ok := viewOfDuty(duty); ok {
			views = append(views, view)
		}
	}
	return views
}

// askNode returns the body of a node's successful answer.
func (f *Front) askNode(ctx context.Context, h holder, path string) ([]byte, error) {
	if !h.self {
		return f.peers.get(ctx, h.address+path)
	}
	answer := f.Get(ctx, path)
	if answer.Err == nil && answer.Status != http.StatusOK {
		return nil, errors.New(detailOf(answer.Status, answer.Body))
	}
	return answer.Body, answer.Err
}

// Get implements httpapi.Node.
func (f *Front) Get(ctx context.Context, target string) (answer reads.Answer) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, target, http.NoBody)
	if err != nil {
		return reads.Answer{Err: err}
	}
	defer func() {
		if cause := recover(); cause == http.ErrAbortHandler { //nolint:errorlint // net/http compares it in the same way
			answer.Err = errors.New("the answer was cut off")
		} else if cause != nil {
			panic(cause)
		}
	}()
	f.peers.identify(r.Header)
	w := &recorder{header: http.Header{}}
	f.mux.ServeHTTP(w, r)
	return reads.Answer{Status: cmp.Or(w.status, http.StatusOK), Header: w.header, Body: w.Bytes()}
}

// Holder implements httpapi.Node.
func (f *Front) Holder(view string) string {
	if h := f.state.Load().holders[cluster.ViewDuty(view)]; h.alive && !h.self {
		return h.name
	}
	return ""
}

// View implements httpapi.Node.
func (f *Front) View(name string) *reads.View {
	if reader := f.state.Load().reader; reader != nil {
		return reader.View(name)
	}
	return nil
}

// dutyOfLatestJob returns a duty of the node that has started the latest redrive or discard. The path of their progress
// names no view. A running job comes first, because the clocks of nodes differ.
func (f *Front) dutyOfLatestJob(q *request) string {
	node := f.peers.self
	if q.origin == "" {
		node = ""
		var latest wire.Job
		for _, answer := range f.ask(q.r.Context(), ownPrefix+"/v1/jobs", hasDuty) {
			var body struct {
				Jobs []wire.Job `json:"jobs"`
			}
			if err := cmp.Or(answer.Err, json.Unmarshal(answer.Body, &body)); err != nil {
				node = answer.Node // it may have the job; the request is held until it answers or loses its duties
				break
			}
			for _, job := range body.Jobs {
				if job.Kind == path.Base(q.r.URL.Path) && isLater(job, latest) {
					node, latest = answer.Node, job
				}
			}
		}
	}
	if duties := f.state.Load().dutiesOf(node); len(duties) > 0 {
		return duties[0]
	}
	return cluster.Source
}

func isLater(a, b wire.Job) bool {
	if running := a.State == wire.JobRunning; running != (b.State == wire.JobRunning) {
		return running
	}
	return a.Started.After(b.Started)
}
