package httpapi

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// block has the fields of a server-sent event.
type block struct{ id, event, data string }

// follower is a client of a stream of events that remembers the last id, as browsers do.
type follower struct {
	t      *testing.T
	url    string
	client *http.Client
	last   string
	accept string

	response *http.Response
	lines    *bufio.Reader
}

func follow(t *testing.T, url string) *follower {
	t.Helper()
	// With a small buffer, writes to a client that does not read block soon.
	dialer := &net.Dialer{}
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dialer.DialContext(ctx, network, address)
		if tcp, ok := conn.(*net.TCPConn); ok {
			err = tcp.SetReadBuffer(16 << 10)
		}
		return conn, err
	}}
	f := &follower{t: t, url: url, client: &http.Client{Transport: transport}}
	t.Cleanup(f.hangUp)
	return f
}

// connect opens the stream, and resumes after the last id.
func (f *follower) connect() int {
	f.t.Helper()
	f.hangUp()
	req, err := http.NewRequestWithContext(f.t.Context(), http.MethodGet, f.url, nil)
	must(f.t, err)
	if f.last != "" {
		req.Header.Set("Last-Event-ID", f.last)
	}
	if f.accept != "" {
		req.Header.Set("Accept", f.accept)
	}
	f.response, err = f.client.Do(req)
	must(f.t, err)
	f.lines = bufio.NewReader(f.response.Body)
	return f.response.StatusCode
}

func (f *follower) hangUp() {
	if f.response != nil {
		_ = f.response.Body.Close() // whatever was on its way is lost
		f.response = nil
	}
}

// next returns the next block, or false at the end of the stream. It ignores a block that was cut off.
func (f *follower) next() (b block, ok bool) {
	for {
		line, err := f.lines.ReadString('\n')
		if err != nil {
			return block{}, false
		}
		field, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": ")
		switch field {
		case "id":
			b.id = value
		case "event":
			b.event = value
		case "data":
			b.data = value
		case "":
			if value == "" && line == "\n" {
				if b.id != "" {
					f.last = b.id
				}
				return b, true
			}
		}
	}
}

// event returns the event of the next block with data.
func (f *follower) event() said {
	f.t.Helper()
	for {
		b, ok := f.next()
		if !ok {
			f.t.Fatal("the stream has ended")
		}
		if b.data == "" {
			continue
		}
		e := envelopeOf(f.t, []byte(b.data))
		if b.event != "" || b.id != e.Place.String() {
			f.t.Fatalf("block %+v", b)
		}
		return e
	}
}

// severalRules make two more events of each change.
const severalRules = `
- {event: order.placed, on: public.orders, data: {id: after.id}}
- {event: order.counted, on: public.orders, data: {id: after.id}}
`

// Clients are cut off at random places, also between the events of one change, and resume after their last id. They get
// every event once, in order. So do clients that read pages.
func TestEventStreamIsResumed(t *testing.T) {
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	rules, err := envelopes.ParseRules("rules.yaml", []byte(severalRules))
	must(t, err)
	w := newDeclaredWorld(t, envelopes.Config{Rules: rules}, nil)
	f := follow(t, w.http.URL+"/v1/events/stream")
	const batches, events = 15, 15 * 3 * 3 // each change makes three events
	appended := make(chan struct{})
	if code := f.connect(); code != 200 {
		t.Fatalf("status %d", code)
	}
	if b, ok := f.next(); !ok || b.id == "" || b.data != "" {
		t.Fatalf("the stream does not say where it begins: %+v", b)
	}
	go func() {
		defer close(appended)
		appendOrders(t, w, batches)
	}()
	var got []string
	for len(got) < events {
		for range random.IntN(12) {
			if len(got) < events {
				got = append(got, f.event().ID)
			}
		}
		f.connect()
	}
	<-appended
	var want []string
	for from := "0"; ; {
		body := into[eventsBody](t, w.get(fmt.Sprintf("/v1/events?limit=%d&from=%s", 1+random.IntN(7), from)).want(t, 200))
		for _, raw := range body.Events {
			want = append(want, envelopeOf(t, raw).ID)
		}
		if from = body.Next; len(body.Events) == 0 {
			break
		}
	}
	if !slices.Equal(got, want) || len(want) != events {
		t.Errorf("followed %v, want %v", got, want)
	}
}

// A client that does not read is cut off. It can resume, so it loses no events.
func TestSlowClientIsCutOff(t *testing.T) {
	w := newWorld(t, func(c *route.Config, _ *Parts) { c.StreamStall = 50 * time.Millisecond })
	schema, err := w.registry.Register(t.Context(), apitest.OrdersSchema)
	must(t, err)
	large := strings.Repeat("x", 128<<10)
	const events = 100
	for n := range events {
		id := fmt.Sprint(n)
		tx := event.Transaction{
			XID: uint32(n + 1), CommitLSN: pglogrepl.LSN(n*0x1000 + 0x1000), EndLSN: pglogrepl.LSN(n*0x1000 + 0x1030), CommitTime: commitTime,
		}
		part := journal.Part{Transaction: tx, Complete: true, Events: []event.Event{{Transaction: &tx, Op: event.Insert, Schema: schema, After: row.Of(&id, nil, &large)}}}
		_, err = w.journal.Append(t.Context(), []journal.Part{part})
		must(t, err)
	}
	server := newLenientServer(t, w.server.Handler())
	f := follow(t, server.URL+"/v1/events/stream?from=0")
	f.connect()
	first := f.event()
	server.enforce.Store(true)
	devstack.Eventually(t, time.Minute, func() error {
		if n := len(w.server.eventStreams); n != 0 {
			return fmt.Errorf("%d streams are open", n)
		}
		return nil
	})
	server.enforce.Store(false)
	seen := []event.Place{first.Place}
	for len(seen) < events {
		if b, ok := f.next(); !ok {
			f.connect()
		} else if b.data != "" {
			seen = append(seen, envelopeOf(t, []byte(b.data)).Place)
		}
	}
	for i := range seen[1:] {
		if seen[i+1].Offset.Sequence() != seen[i].Offset.Sequence()+1 {
			t.Fatalf("%s comes after %s", seen[i+1].Offset, seen[i].Offset)
		}
	}
}

// The server's WriteTimeout applies to answers, but not to streams. A stream without events sends heartbeats with its
// position.
func TestQuietEventStream(t *testing.T) {
	w := newWorld(t, func(c *route.Config, _ *Parts) { c.StreamHeartbeat, c.MaxStreams = 10*time.Millisecond, 1 })
	server := httptest.NewUnstartedServer(w.server.Handler())
	server.Config.WriteTimeout = 20 * time.Millisecond
	server.Start()
	t.Cleanup(server.Close)
	f := follow(t, server.URL+"/v1/events/stream?type=orders.deleted")
	f.connect()
	appendOrders(t, w, 2)
	head := fmt.Sprintf("%d-end", uint64(w.journal.Head().Offset))
	for beats := 0; beats < 10 || f.last != head; beats++ {
		if b, ok := f.next(); !ok || b.data != "" {
			t.Fatalf("got %+v, the stream goes on: %t", b, ok)
		}
	}
	w.get("/v1/events/stream").want(t, 503).header(t, "Retry-After", "1")
	w.server.Drain()
	for {
		if _, ok := f.next(); !ok {
			break
		}
	}
}

func TestEventStreamRefuses(t *testing.T) {
	w := newWorld(t, nil)
	appendOrders(t, w, 1)
	for _, last := range []string{"yesterday", "1-0", fmt.Sprint(uint64(event.NewOffset(1000, 0)))} {
		if p := w.get("/v1/events/stream", "Last-Event-ID", last).want(t, 422).problem(t); len(p.Errors) != 1 || p.Errors[0].Location != "header.Last-Event-ID" {
			t.Errorf("%s: %+v", last, p)
		}
	}
	for _, query := range []string{"from=yesterday", "type=*", "to=0"} {
		w.get("/v1/events/stream?"+query).want(t, 422)
	}
	var described struct {
		Paths map[string]map[string]struct {
			Responses map[string]struct{ Content map[string]json.RawMessage }
		}
	}
	must(t, json.Unmarshal(w.get("/openapi.json").want(t, 200).body, &described))
	if described.Paths["/v1/events/stream"]["get"].Responses["200"].Content["text/event-stream"] == nil {
		t.Error("the stream is not described")
	}
}
