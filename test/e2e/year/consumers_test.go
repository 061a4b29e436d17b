package year

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// copiedRows returns the subjects and rows that the relay's receiver keeps. Dropping a column sends no event, so the
// copy leaves out the one that migrations drop.
const copiedRows = `SELECT 'public.orders/' || id, (to_jsonb(orders) - 'extra')::text FROM orders
	UNION ALL SELECT 'public.visits/' || id, to_json(visits)::text FROM visits
	UNION ALL SELECT tenant || '.invoices/' || id, json_build_object('id', id, 'rev', rev)::text FROM ledger.invoices()`

var copiedSubject = regexp.MustCompile(`^(public\.(orders|visits)|tenant_\d+\.invoices)\b`)

// consumers is the relay's receiver, the queue's worker and the saga's bank.
type consumers struct {
	*run
	db      *session
	partner *httptest.Server
	ids     *eventIDs
	// working is false during most events, so that messages wait in the queue.
	working atomic.Bool
	left    []string // the ids from leaveMessage

	mu              sync.Mutex
	log             *os.File
	rows            map[string]string
	relayed, pulled map[string]bool
	charged         map[string]bool
}

func newConsumers(r *run, db *session) *consumers {
	c := &consumers{run: r, db: db, ids: newEventIDs(r), relayed: map[string]bool{}, pulled: map[string]bool{}, charged: map[string]bool{}}
	var err error
	c.rows, err = db.pairs(copiedRows)
	r.must(err)
	c.log, err = os.Create(filepath.Join(r.dir, "relay.log"))
	r.must(err)
	routes := http.NewServeMux()
	routes.HandleFunc("POST /events", c.receive)
	routes.HandleFunc("POST /charges", c.charge)
	c.partner = httptest.NewServer(routes)
	r.t.Cleanup(func() { c.partner.Close(); c.log.Close() })
	return c
}

// receive applies an event to the copy. It skips an id that it knows, as the manual asks of a receiver.
func (c *consumers) receive(w http.ResponseWriter, req *http.Request) {
	var e struct {
		ID, Type, Subject, Offset string
		Data                      eventData
	}
	body, err := io.ReadAll(req.Body)
	if err = errors.Join(err, json.Unmarshal(body, &e)); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	c.judgeSecret("an event of the relay", body)
	c.ids.see("the relay", envelope(e))
	c.mu.Lock()
	defer c.mu.Unlock()
	fmt.Fprintf(c.log, "%s %s\n", clock(time.Now()), body)
	switch {
	case c.relayed[e.ID] || e.Type == "gap" || !copiedSubject.MatchString(e.Subject):
	case strings.HasSuffix(e.Type, ".truncated"):
		maps.DeleteFunc(c.rows, func(subject, _ string) bool { return strings.HasPrefix(subject, e.Subject) })
	case e.Data.After == nil:
		delete(c.rows, e.Subject)
	default:
		delete(e.Data.After, "extra")
		c.rows[e.Subject] = string(c.encode(e.Data.After))
	}
	c.relayed[e.ID] = true
}

func (c *consumers) encode(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		c.t.Error(err)
	}
	return text
}

func (c *consumers) charge(w http.ResponseWriter, req *http.Request) {
	var charge struct {
		Reference string
		Declined  bool
	}
	if err := json.NewDecoder(req.Body).Decode(&charge); err != nil || charge.Declined {
		http.Error(w, "declined", http.StatusUnprocessableEntity)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.charged[charge.Reference] = true
	fmt.Fprint(w, "{}")
}

// startWorker pulls from the nodes in turn. After a failed request, the queue must deliver the messages again.
func (c *consumers) startWorker(nodes []*node) {
	turn := 0
	c.every(500*time.Millisecond, func() {
		turn++
		n := nodes[turn%len(nodes)]
		var pulled struct {
			Messages []struct {
				Lease string `json:"lease_id"`
				Event envelope
			}
		}
		if !c.working.Load() || n.request(operator, http.MethodPost, "/v1/queues/work/pull?limit=200", nil, &pulled) != nil {
			return
		}
		var leases []string
		c.mu.Lock()
		for _, m := range pulled.Messages {
			c.ids.see("the queue", m.Event)
			c.pulled[m.Event.ID], leases = true, append(leases, m.Lease)
		}
		c.mu.Unlock()
		if len(leases) == 0 {
			return
		}
		body := c.encode(map[string]any{"lease_ids": leases})
		if err := n.request(operator, http.MethodPost, "/v1/queues/work/ack", body, new([]byte)); err != nil {
			c.logf("an ack has failed: %v", err)
		}
	})
}

// leaveMessage sends a message that no table has. If the queue loses it, no comparison can bring it back.
func (c *consumers) leaveMessage() error {
	var id string
	err := c.db.scan("SELECT lanternist.emit('letter.left', 'desk')::text", &id)
	if err == nil {
		c.left = append(c.left, id)
	}
	return err
}

// judgeCopy needs a source that is still. It corrects a wrong copy, so that later events are judged by themselves.
func (c *consumers) judgeCopy() {
	want, err := c.db.pairs(copiedRows)
	c.must(err)
	err = c.await(func() error {
		c.mu.Lock()
		defer c.mu.Unlock()
		return compareJSON(c.rows, want)
	})
	if err != nil {
		c.violated("the relay's copy: %v", err)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.rows = want
	}
}

func (c *consumers) checkLetters() error {
	letters, err := c.db.pairs("SELECT id::text, type || ' of trade ' || aggregateid FROM lanternist.outbox")
	c.report.Letters = len(letters)
	for i, id := range c.left {
		letters[id] = fmt.Sprint("the message before event ", i+1)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for consumer, got := range map[string]map[string]bool{"relay": c.relayed, "queue": c.pulled} {
		missing := maps.Clone(letters)
		maps.DeleteFunc(missing, func(id, _ string) bool { return got[id] })
		err = errors.Join(err, listError("messages were not delivered by the "+consumer, slices.Collect(maps.Values(missing))))
	}
	return err
}

// checkSagas checks that exactly the surviving requests have instances, that all have ended, and that SQL steps ran once.
func (c *consumers) checkSagas() error {
	sagas, err := c.db.pairs(`WITH
		instances AS (SELECT split_part(stream, '-', 2) AS key, string_agg(data->>'status', ',') FILTER (WHERE type = 'process.ended') AS status
			FROM lanternist.events WHERE stream LIKE 'checkout-%' GROUP BY stream),
		steps AS (SELECT key, array_agg(change ORDER BY change) AS stock FROM ledger.stock GROUP BY key)
		SELECT key, format('declined=%s status=%s stock=%s', declined, status, stock)
		FROM ledger.checkouts FULL JOIN instances USING (key) FULL JOIN steps USING (key)`)
	c.report.Sagas = len(sagas)
	c.mu.Lock()
	defer c.mu.Unlock()
	var wrong []string
	for key, state := range sagas {
		want := "declined=t status=undone stock={-1,1}"
		if c.charged[key] {
			want = "declined=f status=completed stock={1}"
		}
		if state != want {
			wrong = append(wrong, fmt.Sprintf("checkout-%s has %s charged=%t", key, state, c.charged[key]))
		}
	}
	return errors.Join(err, listError("sagas have not ended as they should", wrong))
}
