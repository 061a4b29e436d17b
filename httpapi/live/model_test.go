package live

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestModel interleaves commits, rounds, repairs, first reads and clients at random. After each batch, a client must
// have the result of its query on the source at the batch's position. LANTERNIST_LIVE_SEEDS sets the number of seeds.
func TestModel(t *testing.T) { runModels(t, false) }

// TestModelOfWindows is TestModel for queries with a window, which has at most two spare documents.
func TestModelOfWindows(t *testing.T) { runModels(t, true) }

func runModels(t *testing.T, windows bool) {
	seeds := 100
	if text := os.Getenv("LANTERNIST_LIVE_SEEDS"); text != "" {
		var err error
		if seeds, err = strconv.Atoi(text); err != nil {
			t.Fatal(err)
		}
	}
	first := testplan.Seed(t)
	for n := range uint64(seeds) {
		seed := first + n
		passed := t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			inWorld(t, Config{}, func(_ *testing.T, w *world) { newModel(w, seed, windows).run() })
		})
		if !passed {
			return
		}
	}
}

const modelIDs = 8

// stored is a document of the model's sink; the body of a deletion is "".
type stored struct {
	version event.Offset
	body    string
}

// model is a source, a projector with a sink, and clients.
type model struct {
	*world
	windows bool // every query has a window
	random  *rand.Rand
	states  []map[string]string // of the source, by offset

	sink    map[string]stored
	index   map[string]stored // what a search shows: the sink at the last refresh
	shown   event.Offset      // the watermark of that refresh
	running []func()          // the remaining steps of a round
	clients [5]modelClient
}

func newModel(w *world, seed uint64, windows bool) *model {
	m := &model{world: w, windows: windows, random: rand.New(rand.NewPCG(seed, 0)), states: []map[string]string{{}, {}}, sink: map[string]stored{}}
	for i := range m.clients {
		m.clients[i].model = m
	}
	return m
}

func (m *model) chance(n int) bool { return m.random.IntN(n) == 0 }

func (m *model) pick(texts ...string) string { return texts[m.random.IntN(len(texts))] }

func (m *model) id() string { return strconv.Itoa(m.random.IntN(modelIDs)) }

func (m *model) run() {
	defer func() {
		for i := range m.clients {
			m.clients[i].disconnect()
		}
	}()
	for range 1000 {
		switch n := m.random.IntN(100); {
		case n < 8:
			m.change()
		case n < 45:
			m.project()
		case n < 47:
			m.disturb()
		default: // clients with higher numbers are slower
			m.clients[min(m.random.IntN(len(m.clients)), m.random.IntN(len(m.clients)))].step(true)
		}
		if !m.chance(3) { // otherwise the hub falls behind
			synctest.Wait()
		}
	}
	for len(m.running) > 0 || m.watermark < m.mirror {
		m.project()
	}
	for i := range m.clients {
		m.clients[i].finish()
	}
}

// change commits a transaction. The sink refuses the note "poison", and the projector then deletes the document.
func (m *model) change() {
	state := maps.Clone(m.states[m.mirror])
	for range 1 + m.random.IntN(3) {
		id := m.id()
		switch old := state[id]; {
		case m.chance(6):
			delete(state, id)
		case old != "" && m.chance(3):
			before, _, _ := strings.Cut(old, `"secret"`)
			state[id] = fmt.Sprintf(`%s"secret":"%d"}`, before, m.mirror)
		default:
			state[id] = order(m.pick("ada", "bea", "cy"), m.pick("a", "b", "c", "d", "poison"), "")
		}
	}
	m.states = append(m.states, state)
	m.commit()
}

// compose returns a document as readers should get it at an offset.
func (m *model) compose(id string, offset event.Offset) string {
	if body := m.states[offset][id]; !strings.Contains(body, "poison") {
		return body
	}
	return ""
}

// put writes the state of a document at an offset to the sink, and to the observer even if the sink ignores it.
func (m *model) put(id string, offset event.Offset) {
	body := m.compose(id, offset)
	if body != m.states[offset][id] {
		offset-- // as a withdrawal
	}
	if m.sink[id].version <= offset {
		m.sink[id] = stored{offset, body}
	}
	m.write(id, body, offset)
}

// project takes one step of a round, or begins one. It writes either each event, or each document once.
func (m *model) project() {
	if len(m.running) > 0 {
		step := m.running[0]
		m.running = m.running[1:]
		step()
		return
	}
	end, byRow, seen := m.mirror, m.chance(2), map[string]bool{}
	for offset := m.watermark + 1; offset <= end; offset++ {
		for _, n := range m.random.Perm(modelIDs) {
			switch id := strconv.Itoa(n); {
			case m.states[offset][id] == m.states[offset-1][id]:
			case byRow:
				m.running = append(m.running, func() { m.put(id, offset) })
			case !seen[id]:
				seen[id] = true
				m.running = append(m.running, func() { m.put(id, end) })
			}
		}
	}
	m.running = append(m.running, func() { m.reach(end) })
}

// disturb ends the observation, or stalls the round and may then replay some documents.
func (m *model) disturb() {
	if m.chance(8) {
		m.interrupt(errors.New("paused"))
		return
	}
	m.running = nil
	for range m.random.IntN(4) {
		m.put(m.id(), m.mirror)
	}
}

// fetch reads a document from the index. It may compose it from the mirror instead, as Redis does after its expiry.
func (m *model) fetch(id string, after mirror.Progress) stored {
	if after.Offset > m.shown || m.chance(20) {
		m.index, m.shown = maps.Clone(m.sink), max(m.shown, after.Offset)
	}
	if m.chance(6) {
		return stored{m.mirror, m.compose(id, m.mirror)}
	}
	return m.index[id]
}

// modelClient connects, reads, applies batches and disconnects, one step at a time.
type modelClient struct {
	*model
	query     Query
	documents map[string]Document
	position  event.Offset
	modelWindow

	s       *Subscription
	least   event.Offset // the mirror's offset at the registration
	begun   <-chan outcome
	reading chan modelRead
	steps   []func() // of the first read
}

// modelRead is a running Read. The model's goroutine does its work.
type modelRead struct {
	after mirror.Progress
	add   func(Document) error
	done  chan struct{}
}

func (c *modelClient) step(mayLeave bool) {
	switch {
	case c.s == nil:
		c.connect()
	case mayLeave && c.chance(40):
		c.disconnect()
	case len(c.steps) > 0:
		for n := 1 + c.random.IntN(8); n > 0 && len(c.steps) > 0; n-- {
			c.steps[0]()
			c.steps = c.steps[1:]
		}
	case len(c.searches) > 0:
		c.planSearch(<-c.searches)
	case c.begun != nil:
		select {
		case r := <-c.reading:
			c.plan(r)
		case o := <-c.begun:
			c.begun = nil
			c.receive(o.Batch, o.err)
		default:
		}
	default:
		c.receive(c.s.Take())
	}
}

// connect resumes the last query, or begins another one.
func (c *modelClient) connect() {
	if c.documents == nil || c.chance(2) {
		c.query, c.documents, c.position = c.randomQuery(), map[string]Document{}, 0
	}
	reading := make(chan modelRead, 1)
	if c.least, c.reading = c.mirror, reading; c.windows {
		c.subscribeWindow()
	} else {
		c.s = c.subscribe(c.query)
	}
	c.begun = begin(c.s, c.position, func(ctx context.Context, after mirror.Progress, add func(Document) error) error {
		r := modelRead{after, add, make(chan struct{})}
		reading <- r
		select {
		case <-r.done:
		case <-ctx.Done():
		}
		return context.Cause(ctx)
	})
}

func (c *modelClient) randomQuery() Query {
	owner := c.pick("ada", "bea")
	q := ownedBy(owner)
	switch c.random.IntN(5) {
	case 0:
		q.ID, q.HasID = c.id(), true
	case 1:
		q.Equalities = nil
	case 2:
		q.Key = owner
	case 3:
		q = everything()
	}
	return q
}

// selected returns the visible body of a document, or nil.
func (c *modelClient) selected(id, body string) []byte {
	if body == "" || c.query.HasID && id != c.query.ID {
		return nil
	}
	return c.query.Select([]byte(body))
}

// plan makes the steps of a first read. A document is added one step after it was fetched.
func (c *modelClient) plan(r modelRead) {
	for n := range modelIDs {
		id := strconv.Itoa(n)
		var found stored
		c.steps = append(c.steps, func() { found = c.fetch(id, r.after) }, func() {
			if body := c.selected(id, found.body); body != nil {
				if err := r.add(Document{id, found.version, body}); err != nil && !errors.Is(err, ErrInterrupted) {
					c.t.Fatal(err)
				}
			}
		})
	}
	c.steps = append(c.steps, func() { close(r.done) })
}

func (c *modelClient) disconnect() {
	if c.s != nil {
		c.s.Close()
	}
	c.s, c.begun, c.steps = nil, nil, nil
}

// receive applies a batch, and compares the result with the source.
func (c *modelClient) receive(b Batch, err error) {
	if errors.Is(err, ErrInterrupted) {
		c.disconnect()
		return
	}
	if err != nil || b.Position.Offset < max(c.position, c.least) || b.Position.Offset > c.watermark {
		c.t.Fatalf("batch %s after %d and %d, with watermark %d: %v", text(b), c.position, c.least, c.watermark, err)
	}
	c.apply(b)
	if c.windows {
		c.checkWindow(b)
	} else {
		c.checkResult(b)
	}
	if c.chance(2) {
		c.s.Sent()
	}
}

func (c *modelClient) checkResult(b Batch) {
	for n := range modelIDs {
		id := strconv.Itoa(n)
		if want := c.selected(id, c.compose(id, c.position)); !bytes.Equal(c.documents[id].Body, want) {
			c.t.Fatalf("after batch %s, document %s is %q, want %q", text(b), id, c.documents[id].Body, want)
		}
	}
	if b.IDs != nil && !slices.Equal(b.IDs, slices.Sorted(maps.Keys(c.documents))) {
		c.t.Fatalf("batch %s does not list the result", text(b))
	}
}

func (c *modelClient) apply(b Batch) {
	if b.IDs != nil {
		maps.DeleteFunc(c.documents, func(id string, _ Document) bool { return !slices.Contains(b.IDs, id) })
	}
	for _, d := range b.Puts {
		if old := c.documents[d.ID]; b.IDs == nil && (d.Version < old.Version || bytes.Equal(d.Body, old.Body)) {
			c.t.Fatalf("batch %s puts %s at %d after %s at %d", text(b), d.Body, d.Version, old.Body, old.Version)
		}
		c.documents[d.ID] = d
	}
	for _, id := range b.Removes {
		if _, has := c.documents[id]; !has {
			c.t.Fatalf("batch %s removes an unknown document", text(b))
		}
		delete(c.documents, id)
	}
	c.position = b.Position.Offset
}

// finish lets the client catch up with an idle projector.
func (c *modelClient) finish() {
	for range 100 {
		synctest.Wait()
		c.step(false)
		if c.s != nil && c.begun == nil && c.position == c.mirror {
			return
		}
	}
	c.t.Fatalf("the client stays at %d of %d", c.position, c.mirror)
}
