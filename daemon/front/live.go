package front

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"sync"
	"time"
)

// subscriptionsPath begins the URL of a ticket, after http.prefix.
const subscriptionsPath = "/v1/subscriptions/"

// isLive reports whether a request opens a live query.
func (q *request) isLive() bool {
	return q.r.Pattern == liveDocumentRoute || q.r.Pattern == liveListRoute || q.r.Pattern == subscriptionRoute
}

// asksForTicket reports whether a request creates a ticket. It may run twice, because an unused ticket expires.
func (q *request) asksForTicket() bool {
	return q.r.Pattern == documentTicketRoute || q.r.Pattern == listTicketRoute
}

// refuseTicket gives the answer to an unknown ticket. The caller is not authenticated, so the answer must not show
// whether the view exists.
func (f *Front) refuseTicket(w http.ResponseWriter, r *http.Request) {
	f.port.General().ServeHTTP(w, r)
}

// withPrefix replaces the holder's http.prefix in the answer with a ticket.
func withPrefix(answer []byte, prefix string) []byte {
	const member = `"url":`
	before, rest, _ := bytes.Cut(answer, []byte(member))
	at := bytes.LastIndex(rest, []byte(subscriptionsPath))
	if at < 0 {
		return answer
	}
	quoted, _ := json.Marshal(prefix) // a string
	return bytes.Join([][]byte{before, []byte(member), quoted[:len(quoted)-1], rest[at:]}, nil)
}

// tenure is the time in which one process holds a duty.
type tenure struct{ duty, node, instance string }

// tenures has a context for each tenure with live queries. Thousands of streams share its one goroutine.
type tenures struct {
	mu      sync.Mutex
	watched map[tenure]context.Context
}

// watchLive is watch for a live query. Its context ends when the duty has moved, the holder is not alive, or the Front
// has begun to close.
func (f *Front) watchLive(ctx context.Context, duty string, h holder) (_ context.Context, stop func()) {
	held := f.tenureOf(duty, h)
	ctx, cancel := context.WithCancelCause(ctx)
	forget := context.AfterFunc(held, func() { cancel(context.Cause(held)) })
	return ctx, func() {
		forget()
		cancel(nil)
	}
}

// tenureOf returns the context of a tenure.
func (f *Front) tenureOf(duty string, h holder) context.Context {
	t, key := &f.tenures, tenure{duty, h.name, h.instance}
	t.mu.Lock()
	defer t.mu.Unlock()
	if held := t.watched[key]; held != nil {
		return held
	}
	held, end := context.WithCancelCause(context.Background())
	if t.watched == nil {
		t.watched = map[tenure]context.Context{}
	}
	t.watched[key] = held
	f.running.Go(func() {
		cause := f.awaitLoss(held, time.Time{}, duty, h)
		t.mu.Lock()
		delete(t.watched, key)
		t.mu.Unlock()
		end(cause)
	})
	return held
}
