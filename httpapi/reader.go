package httpapi

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"github.com/lanternist/lanternist/event"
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
func NewReader(cfg Config, find func(name string) *View, log *slog.Logger) (http.Handler, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	cfg = cfg.withDefaults()
	mux := http.NewServeMux()
	api := newAPI(mux, &cfg, marshalJSON)
	views, wait := &servedViews{elsewhere: find, cfg: &cfg, log: log}, &waiter{cfg: &cfg, log: log}
	(&documentRoutes{cfg: &cfg, ending: context.Background(), log: log, views: views, wait: wait}).registerDocuments(api)
	(&searchRoutes{cfg: &cfg, log: log, views: views, wait: wait}).registerSearch(api)
	return mux, nil
}

// reachCheckpointed returns the position of a view that runs in another process. Only that process can wait for a later
// one. Its error is a Problem.
func (w *waiter) reachCheckpointed(p Checkpointed, waits bool) (position, error) {
	pos, written, ok := p.Checkpoint()
	if !ok || waits {
		return position{}, problem(codeUnavailable, "view %s runs on another node", p.Status().View).retryAfter(time.Second)
	}
	return position{lsn: pos.LSN, epoch: w.cfg.Epoch, offset: pos.Offset, at: pos.Time, written: written}, nil
}
