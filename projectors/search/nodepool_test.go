package search

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
)

// testNodes are three servers that imitate the nodes of a cluster.
type testNodes struct {
	*Client
	searches [3]atomic.Int64
	faults   [3]atomic.Pointer[http.HandlerFunc] // answers all requests of a node in its place
	leave    atomic.Pointer[context.CancelFunc]  // is called by the next request that hangs
}

func startNodes(t *testing.T) *testNodes {
	n := &testNodes{}
	cfg := Config{Circuit: sink.NewCircuit(sink.CircuitConfig{Failures: 1})}
	for i := range n.searches {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set(elasticHeader, "Elasticsearch")
			body, _ := io.ReadAll(r.Body)
			if r.URL.Path == "/node/_search" {
				n.searches[i].Add(1)
				if string(body) != "{}" {
					t.Errorf("node %d got the body %q", i, body)
				}
			}
			if fault := n.faults[i].Load(); fault != nil {
				(*fault)(w, r)
			} else if r.URL.Path == "/node/slow" {
				n.hang(w, r)
			}
		}))
		t.Cleanup(server.Close)
		cfg.URLs = append(cfg.URLs, server.URL+"/node")
	}
	n.Client = clientOf(t, cfg)
	n.product.Store(elasticsearch)
	return n
}

func (n *testNodes) hang(_ http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodHead {
		(*n.leave.Load())()
	}
	<-r.Context().Done()
}

// send makes a request whose caller leaves if it hangs.
func (n *testNodes) send(t *testing.T, path string) error {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	n.leave.Store(&cancel)
	return n.cfg.Circuit.Read(ctx, func() error {
		return n.do(ctx, call{method: http.MethodPost, path: path, body: struct{}{}}, nil)
	})
}

// spread returns an error unless six searches succeed, and reach the nodes as wanted.
func (n *testNodes) spread(t *testing.T, want ...int64) (err error) {
	for i := range n.searches {
		n.searches[i].Store(0)
	}
	for range 6 {
		err = errors.Join(err, n.send(t, "/_search"))
	}
	if got := []int64{n.searches[0].Load(), n.searches[1].Load(), n.searches[2].Load()}; !slices.Equal(got, want) {
		return errors.Join(err, fmt.Errorf("the nodes got %v searches, want %v", got, want))
	}
	return err
}

func TestCallersThatLeaveBlameNoNode(t *testing.T) {
	t.Parallel()
	n := startNodes(t)
	n.nodes.pool.probeTimeout = time.Minute
	for range 4 {
		if err := n.send(t, "/slow"); !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
		if err := n.spread(t, 2, 2, 2); err != nil {
			t.Fatal(err)
		}
	}
}

func TestFailedNodeIsAvoidedUntilItAnswers(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"hung", "down"} {
		t.Run(name, func(t *testing.T) {
			n := startNodes(t)
			n.nodes.pool.probeTimeout = 50 * time.Millisecond
			fault := http.HandlerFunc(n.hang)
			if name == "down" {
				fault = func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
			}
			n.faults[1].Store(&fault)
			for range 3 {
				if err := n.send(t, "/_search"); err != nil && name == "down" {
					t.Errorf("the search was not repeated on another node: %v", err)
				}
			}
			devstack.Eventually(t, 30*time.Second, func() error { return n.spread(t, 3, 0, 3) })
			n.faults[1].Store(nil)
			devstack.Eventually(t, 30*time.Second, func() error { return n.spread(t, 2, 2, 2) })
		})
	}
}

func TestUnavailableNodesPassARequestOn(t *testing.T) {
	t.Parallel()
	n := startNodes(t)
	unavailable := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) })
	n.faults[0].Store(&unavailable)
	n.faults[1].Store(&unavailable)
	readableOnce := iotest.OneByteReader(strings.NewReader("{}"))
	if err := n.do(t.Context(), esapi.SearchRequest{Body: readableOnce}, nil); err != nil {
		t.Errorf("with one available node: %v", err)
	}
	n.faults[2].Store(&unavailable)
	if err := n.send(t, "/_search"); statusOf(err) != http.StatusServiceUnavailable {
		t.Errorf("without one: %v", err)
	}
}

func TestNodesThatAreDownAreStillTried(t *testing.T) {
	t.Parallel()
	n := startNodes(t)
	for i := range n.nodes.pool.health {
		n.nodes.pool.health[i].down.Store(true)
	}
	if err := n.spread(t, 2, 2, 2); err != nil {
		t.Error(err)
	}
}
