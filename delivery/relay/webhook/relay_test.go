package webhook

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/relaytest"
)

// partner is a receiver whose answers a test decides, with a relay that sends to it.
type partner struct {
	*relaytest.Chain
	t         *testing.T
	projector *stream.Projector

	mu       sync.Mutex
	accepted []string // ids
}

func newPartner(t *testing.T, address relay.Address, status func(r *http.Request, id string) int) *partner {
	p := &partner{Chain: relaytest.NewChain(t), t: t}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // so that the server notices when the client gives up
		id := r.Header.Get("Webhook-Id")
		code := status(r, id)
		if code == http.StatusOK {
			p.mu.Lock()
			p.accepted = append(p.accepted, id)
			p.mu.Unlock()
		}
		w.WriteHeader(code)
	}))
	p.start(address, server)
	return p
}

// start starts a relay that sends to the server. Both end with the test.
func (p *partner) start(address relay.Address, server *httptest.Server) {
	t := p.t
	t.Cleanup(server.Close)
	address.URL = server.URL
	target, err := Open(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { target.Close() })
	projector, stop := p.Start(target, relay.Rules{})
	p.projector = projector
	t.Cleanup(stop)
}

func (p *partner) publish(subjects ...string) {
	var events []relaytest.Event
	for _, subject := range subjects {
		events = append(events, relaytest.Event{Subject: subject, Data: "{}"})
	}
	p.Append(events...)
}

func (p *partner) await(want ...string) {
	p.t.Helper()
	devstack.Eventually(p.t, time.Minute, func() error {
		p.mu.Lock()
		defer p.mu.Unlock()
		if got := slices.Compact(slices.Sorted(slices.Values(p.accepted))); !slices.Equal(got, want) {
			return fmt.Errorf("%v have arrived, want %v", got, want)
		}
		return nil
	})
}

func (p *partner) awaitError(text string) {
	p.t.Helper()
	devstack.Eventually(p.t, time.Minute, func() error {
		if s := p.projector.Status(); s.State != projectors.StateRetrying || !strings.Contains(s.Error, text) || s.Retries < 20 {
			return fmt.Errorf("the status is %+v", s)
		}
		return nil
	})
}

func failsFirst(_ *http.Request, id string) int {
	if id == "e1" {
		return http.StatusInternalServerError
	}
	return http.StatusOK
}

func TestFailingEventHoldsOnlyItsKey(t *testing.T) {
	p := newPartner(t, relay.Address{}, failsFirst)
	p.publish("a")
	p.awaitError("500")
	p.publish("a", "b", "c")
	p.Finish(p.projector)
	p.await("e3", "e4")
	refused, waiting := p.Held()
	if len(refused) != 1 || len(waiting) != 1 || !strings.Contains(refused[0].Reason, "500") || p.projector.Status().State != projectors.StateRunning {
		t.Fatalf("the letters are %+v and %+v, the status is %+v", refused, waiting, p.projector.Status())
	}
	if err := p.projector.Redrive(t.Context(), refused); err != nil { // it ends although the event fails again
		t.Fatal(err)
	}
	if found, err := p.Letters.Discard(t.Context(), refused[0].ID); err != nil || !found {
		t.Fatalf("discard: %t, %v", found, err)
	}
	p.await("e2", "e3", "e4")
}

// More events wait behind the failing one than the relay reads ahead, so no other event shows that the receiver works.
func TestFailingEventWithLongBacklog(t *testing.T) {
	for _, code := range []int{http.StatusInternalServerError, http.StatusNotFound} {
		t.Run(fmt.Sprint(code), func(t *testing.T) {
			p := newPartner(t, relay.Address{}, func(_ *http.Request, id string) int {
				if id == "e1" {
					return code
				}
				return http.StatusOK
			})
			p.publish(append(slices.Repeat([]string{"a"}, p.BatchEvents+1), "b")...)
			p.await(fmt.Sprint("e", p.Appended))
		})
	}
}

func TestOpenRequestHoldsOnlyItsKey(t *testing.T) {
	began, release := make(chan struct{}), make(chan struct{})
	p := newPartner(t, relay.Address{Timeout: 10 * time.Minute}, func(r *http.Request, id string) int {
		if id == "e1" {
			close(began) // a second request would panic
			select {
			case <-release:
			case <-r.Context().Done():
			}
		}
		return http.StatusOK
	})
	p.publish("a")
	first := p.Journal.Head().Offset
	<-began
	p.publish("a", "b")
	p.await("e3")
	if at := p.projector.Watermark().Offset; at >= first {
		t.Errorf("the checkpoint %s has passed the open event %s", at, first)
	}
	close(release)
	p.Finish(p.projector)
	p.await("e1", "e2", "e3")
}

func TestRelayOutlastsADeployment(t *testing.T) {
	for _, code := range []int{301, 401, 403, 404, 405, 500, 503} {
		t.Run(fmt.Sprint(code), func(t *testing.T) {
			repaired := make(chan struct{})
			p := newPartner(t, relay.Address{}, func(*http.Request, string) int {
				select {
				case <-repaired:
					return http.StatusOK
				default:
					return code
				}
			})
			p.publish("a", "b", "c", "a")
			p.awaitError(fmt.Sprint(code))
			if refused, waiting := p.Held(); len(refused)+len(waiting) > 0 {
				t.Errorf("the outage has made letters: %+v", refused)
			}
			close(repaired)
			p.await("e1", "e2", "e3", "e4")
		})
	}
}

// The server answers only when as many requests as the setting allows have arrived together.
func TestConcurrency(t *testing.T) {
	const concurrency = 3
	slots, all := make(chan struct{}, concurrency), make(chan struct{})
	open := sync.OnceFunc(func() { close(all) })
	p := newPartner(t, relay.Address{Concurrency: concurrency}, func(*http.Request, string) int {
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
		default:
			t.Error("too many requests at the same time")
		}
		if len(slots) == concurrency {
			open()
		}
		<-all
		return http.StatusOK
	})
	p.publish(strings.Split("abcdefghijkl", "")...)
	p.Finish(p.projector)
}

// The receiver verifies the signature of each body.
func TestSignedBodyHasTypeAndSubject(t *testing.T) {
	for _, mode := range []consumers.Mode{consumers.State, consumers.Notification} {
		r, c := newReceiver(t), relaytest.NewChain(t)
		target := r.open()
		c.SetMode(mode)
		c.Config.Mode = relay.Structured
		c.Append(relaytest.Event{Subject: "order-1", Data: `{"n":1}`})
		p, stop := c.Start(target, relay.Rules{})
		c.Finish(p)
		stop()
		var body struct {
			Type, Subject string
			Data          any
		}
		err := errors.Join(json.Unmarshal(r.messages[0].Body, &body), target.Close())
		if err != nil || body.Type != "order.placed" || body.Subject != "order-1" || (body.Data == nil) != (mode == consumers.Notification) {
			t.Errorf("%s: the body is %s: %v", mode, r.messages[0].Body, err)
		}
	}
}

func TestSecretHeaders(t *testing.T) {
	const value = `Bearer hidden%20"{token}"`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); got != value {
			t.Errorf("%s has the header %q", r.Method, got)
		}
		http.Error(w, "expired: "+strings.TrimPrefix(value, "Bearer "), http.StatusBadGateway)
	}))
	defer server.Close()
	opened, err := Open(t.Context(), relay.Address{URL: server.URL, SecretHeaders: map[string]string{"authorization": value}})
	if err != nil {
		t.Fatal(err)
	}
	defer opened.Close()
	for _, err := range []error{opened.(*target).Check(t.Context()), opened.(*target).post(t.Context(), &relay.Message{ID: "1"})} {
		if err == nil || !strings.Contains(err.Error(), "expired: ****") {
			t.Errorf("the error is %v", err)
		}
	}
}
