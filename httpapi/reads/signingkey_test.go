package reads

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
)

// rotatingIssuer accepts every token until its key is removed. Like a real issuer, it does not announce that.
type rotatingIssuer struct{ removed atomic.Bool }

func (i *rotatingIssuer) Authenticate(context.Context, string) (*access.Principal, error) {
	if i.removed.Load() {
		return nil, &access.Refusal{Reason: "the token is not valid"}
	}
	return &access.Principal{Issuer: "login", Name: "ada", Claims: ticketUsers["member"].Claims, Expires: time.Now().Add(time.Hour)}, nil
}

func TestLiveEndsWithItsSigningKey(t *testing.T) {
	t.Parallel()
	w, issuer := newLiveWorld(t, followedInMemory, func(c *route.Config) { c.StreamHeartbeat = 20 * time.Millisecond }), &rotatingIssuer{}
	w.keys.Replace(nil, issuer)
	streams := []*liveClient{w.follow("jwt", "/1").want("start []"), w.follow("", w.ticketFor("jwt", "?status=open")).want("start []")}
	issuer.removed.Store(true)
	for _, c := range streams {
		last := c.next()
		for heartbeats := 0; heartbeats < 500 && !strings.HasSuffix(last, "end"); heartbeats++ {
			last = c.next()
		}
		wantSame(t, "the last batch", last, "problem 401; end")
	}
}

func TestWaitingReadEndsWithItsSigningKey(t *testing.T) {
	t.Parallel()
	w, issuer := newLiveWorld(t, followedInMemory), &rotatingIssuer{}
	w.keys.Replace(nil, issuer)
	w.write(adas("1"))
	w.ask(http.MethodGet, "jwt", "/v1/views/tickets/1").want(t, 200)
	w.source.OnRequest = func() {
		issuer.removed.Store(true)
		w.Advance(0x20, mirrorOffset)
	}
	r := w.ask(http.MethodGet, "jwt", "/v1/views/tickets/1?after=0/20&wait=30s").want(t, 401).header(t, "ETag", "")
	if strings.Contains(string(r.body), "note") {
		t.Errorf("the refusal has the document: %s", r.body)
	}
}
