package reads

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
)

// Checkpointed takes the place of a projector that runs in another process.
type Checkpointed interface {
	Projector
	// Checkpoint returns the position that the sink's documents reflect. Every write up to written has been stored, but
	// a search may need a refresh to see it. It reports false if the position is not known.
	Checkpoint() (pos Position, written event.Offset, ok bool)
}

// NewReader returns a handler of documents, lookups and searches that needs only the sinks. find returns a view whose
// projectors are Checkpointed, or nil. The handler must get no request with a token, a version or a moment. It does not
// authenticate: the context of each request must have the caller's principal.
func NewReader(cfg route.Config, find func(name string) *View, log *slog.Logger) (http.Handler, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	cfg = cfg.WithDefaults()
	mux := http.NewServeMux()
	api := route.NewAPI(mux, &cfg, WriteJSON)
	views, wait := &Views{elsewhere: find, cfg: &cfg, log: log}, &waiter{cfg: &cfg, log: log}
	(&documentRoutes{cfg: &cfg, ending: context.Background(), log: log, views: views, wait: wait}).registerDocuments(api)
	(&searchRoutes{cfg: &cfg, log: log, views: views, wait: wait}).registerSearch(api)
	return mux, nil
}

// reachCheckpointed returns the position of a view that runs in another process. Only that process can wait for a later
// one. Its error is a Problem.
func (w *waiter) reachCheckpointed(p Checkpointed, waits bool) (position, error) {
	pos, written, ok := p.Checkpoint()
	if !ok || waits {
		return position{}, route.NewProblem(route.CodeUnavailable, "view %s runs on another node", p.Status().View).RetryAfter(time.Second)
	}
	return position{lsn: pos.LSN, epoch: w.cfg.Epoch, offset: pos.Offset, at: pos.Time, written: written}, nil
}
