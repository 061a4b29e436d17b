package year

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"sync"
)

// sentEvent is an event of a consumer with a view.
type sentEvent struct {
	Offset uint64 `json:",string"`
	Data   struct {
		ID       string // "" in a gap
		Version  uint64 `json:",string"`
		Document json.RawMessage
	}
}

// sentState is the newest state of a document that a receiver has.
type sentState struct {
	version   uint64
	document  string
	revisions [2]int64 // of the order and its customer; they outlast a removal
}

// sentCopy is a receiver that follows the manual, and judges the order of what it gets.
type sentCopy struct {
	*run
	name   string
	isLost func(revision int64) bool

	mu     sync.Mutex
	states map[string]sentState
	seen   map[string]bool
	gap    uint64
}

func (c *sentCopy) apply(text []byte) {
	var e sentEvent
	var order struct {
		Rev      int64
		Customer struct{ Rev int64 }
	}
	err := json.Unmarshal(text, &e)
	if e.Data.Document != nil {
		err = json.Unmarshal(e.Data.Document, &order)
	}
	if err != nil {
		c.violated("%s: %s: %v", c.name, text, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if e.Data.ID == "" {
		c.logf("%s has a gap: %s", c.name, text)
		c.gap = max(c.gap, e.Offset)
		return
	}
	was, name := c.states[e.Data.ID], fmt.Sprint(e.Data.ID, " ", e.Data.Version)
	now := sentState{e.Data.Version, string(e.Data.Document), [2]int64{order.Rev, order.Customer.Rev}}
	if now.document == "" {
		now.revisions = was.revisions
	}
	for i, revision := range was.revisions {
		if now.revisions[i] < revision && !c.isLost(revision) && (now.version >= was.version || !c.seen[name]) {
			c.violated("%s: order %s went back from %+v to %+v", c.name, e.Data.ID, was, now)
		}
	}
	if c.seen[name] = true; now.version >= was.version {
		c.states[e.Data.ID] = now
	}
}

// isRejected reports whether a picky receiver rejects a state. The document of a removal is "".
func isRejected(id, document string) bool {
	var order struct {
		Rev      int64
		Customer struct{ Rev int64 }
	}
	if json.Unmarshal([]byte(document), &order) != nil {
		return strings.HasSuffix(id, "3")
	}
	return (order.Rev+order.Customer.Rev)%4 == 1
}

func isRejectedEvent(text []byte) bool {
	var e sentEvent
	return json.Unmarshal(text, &e) == nil && e.Data.ID != "" && isRejected(e.Data.ID, string(e.Data.Document))
}

// compareAccepted compares the documents whose last state a picky receiver accepts.
func (c *sentCopy) compareAccepted(want map[string]string) error {
	return c.compareSome(want, func(id string) bool { return isRejected(id, want[id]) })
}

func (c *sentCopy) compare(want map[string]string) error {
	return c.compareSome(want, func(string) bool { return false })
}

func (c *sentCopy) compareSome(all map[string]string, skips func(id string) bool) error {
	want := maps.Clone(all)
	maps.DeleteFunc(want, func(id, _ string) bool { return skips(id) })
	c.mu.Lock()
	defer c.mu.Unlock()
	got := map[string]string{}
	for id, s := range c.states {
		if s.document != "" && s.version >= c.gap && !skips(id) {
			got[id] = s.document
		}
	}
	if err := compareJSON(got, want); err != nil {
		return fmt.Errorf("%s: %w", c.name, err)
	}
	return nil
}
