package search

import (
	"context"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/elastic/elastic-transport-go/v8/elastictransport"
)

// nodePool chooses the node for each request. It implements elastictransport.ConnectionPool, whose caller serializes
// its methods. The library's own pool blames a node for a caller that has left, and avoids it for up to 32 minutes.
type nodePool struct {
	login        *loginTransport
	life         context.Context // of the probes
	probeTimeout time.Duration   // also the time between the starts of two probes
	health       []nodeHealth    // in the order of login.nodes
	turn         int
}

type nodeHealth struct{ down, probing atomic.Bool }

// Next returns the next node that is not down. If all are down, they take turns.
func (p *nodePool) Next() (*elastictransport.Connection, error) {
	for range len(p.health) + 1 {
		if p.turn = (p.turn + 1) % len(p.health); !p.health[p.turn].down.Load() {
			break
		}
	}
	return &elastictransport.Connection{URL: p.login.nodes[p.turn]}, nil
}

func (p *nodePool) URLs() []*url.URL                           { return p.login.nodes }
func (*nodePool) OnSuccess(*elastictransport.Connection) error { return nil }
func (*nodePool) OnFailure(*elastictransport.Connection) error { return nil } // see failed

// failed reports whether a request without an answer is repeated on another node. If its context has ended, it is not,
// and only a probe can show that the node is down.
func (p *nodePool) failed(req *http.Request, _ error) (repeat bool) {
	i := p.login.nodeOf(req.URL)
	if repeat = req.Context().Err() == nil; repeat {
		p.health[i].down.Store(true)
	}
	if p.health[i].probing.CompareAndSwap(false, true) {
		go p.watch(p.login.nodes[i], &p.health[i])
	}
	return repeat
}

// watch probes a node until it answers. A refusal is an answer.
func (p *nodePool) watch(node *url.URL, health *nodeHealth) {
	root := &url.URL{Scheme: node.Scheme, Host: node.Host, Path: node.Path + "/"}
	for p.life.Err() == nil {
		ctx, cancel := context.WithTimeout(p.life, p.probeTimeout)
		probe := &http.Request{Method: http.MethodHead, URL: root, Header: http.Header{"User-Agent": {"lanternist"}}}
		if res, err := p.login.RoundTrip(probe.WithContext(ctx)); err == nil {
			_ = res.Body.Close()
			cancel()
			break
		}
		health.down.Store(true)
		<-ctx.Done()
		cancel()
	}
	health.probing.Store(false) // first, so that no node stays down without a probe
	health.down.Store(false)
}
