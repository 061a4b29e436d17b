package projectors

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/embedding"
)

// memory is a sink with scripted faults. Its documents remain when the runner that wrote them ends.
type memory struct {
	mu          sync.Mutex
	generations map[int]*memoryGeneration
	live        int
	calls       int

	// before is called before each operation, and after when it is done. The operation returns their error. Both may
	// block.
	before, after func(operation string) error
	// refuse is called for each document.
	refuse func(views.Document) error

	clash string // forbidden concurrent writes of one document, which a Generation need not handle; "" if none
}

// underway has the number of running writes of a document, and their version.
type underway struct {
	writes  int
	version event.Offset
}

type memoryGeneration struct {
	store      *memory
	info       sink.Info
	documents  map[string]memoryDocument
	checkpoint *sink.Checkpoint
	saves      int
	largest    int                 // documents of one Write
	under      map[string]underway // documents that are being written
}

type memoryDocument struct {
	version event.Offset
	body    []byte // nil when deleted
	vector  embedding.Vector
}

func newMemory() *memory { return &memory{generations: map[int]*memoryGeneration{}} }

// do runs one operation with its faults.
func (m *memory) do(operation string, work func() error) error {
	m.mu.Lock()
	before, after := m.before, m.after
	m.calls++
	m.mu.Unlock()
	if before != nil {
		if err := before(operation); err != nil {
			return err
		}
	}
	m.mu.Lock()
	err := work()
	m.mu.Unlock()
	if err == nil && after != nil {
		err = after(operation)
	}
	return err
}

// script sets what the next operations do.
func (m *memory) script(before func(string) error, refuse func(views.Document) error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.before, m.refuse = before, refuse
}

func (m *memory) Generations(context.Context) (infos []sink.Info, err error) {
	err = m.do("generations", func() error {
		for _, number := range slices.Sorted(maps.Keys(m.generations)) {
			info := m.generations[number].info
			info.Live = number == m.live
			infos = append(infos, info)
		}
		return nil
	})
	return infos, err
}

func (m *memory) Create(_ context.Context, info sink.Info) (g sink.Generation, err error) {
	err = m.do("create", func() error {
		created := &memoryGeneration{store: m, info: info, documents: map[string]memoryDocument{}}
		m.generations[info.Number], g = created, created
		return nil
	})
	return g, err
}

func (m *memory) Open(_ context.Context, number int) (g sink.Generation, err error) {
	err = m.do("open", func() error {
		found, ok := m.generations[number]
		if !ok {
			return fmt.Errorf("generation %d: %w", number, sink.ErrNoGeneration)
		}
		g = found
		return nil
	})
	return g, err
}

func (m *memory) Promote(_ context.Context, number int) error {
	return m.do("promote", func() error {
		if m.generations[number] == nil {
			return fmt.Errorf("generation %d: %w", number, sink.ErrNoGeneration)
		}
		m.live = number
		return nil
	})
}

func (m *memory) Retire(_ context.Context, number int) error {
	return m.do("retire", func() error {
		if m.live == number {
			return errors.New("generation is live")
		}
		delete(m.generations, number)
		return nil
	})
}

// enter records that documents are being written, until leave is called. Another generation may write the same
// documents at any version meanwhile.
func (g *memoryGeneration) enter(version event.Offset, documents []views.Document) {
	m := g.store
	m.mu.Lock()
	defer m.mu.Unlock()
	if g.under == nil {
		g.under = map[string]underway{}
	}
	for _, d := range documents {
		u := g.under[d.ID]
		if u.writes > 0 && u.version != version {
			m.clash = fmt.Sprintf("document %s is written at %s and at %s at the same time", d.ID, u.version, version)
		}
		g.under[d.ID] = underway{u.writes + 1, version}
	}
}

func (g *memoryGeneration) leave(documents []views.Document) {
	g.store.mu.Lock()
	defer g.store.mu.Unlock()
	for _, d := range documents {
		u := g.under[d.ID]
		u.writes--
		g.under[d.ID] = u
	}
}

func (g *memoryGeneration) Write(_ context.Context, version event.Offset, documents []views.Document) (failures []sink.Failure, err error) {
	g.enter(version, documents)
	defer g.leave(documents)
	err = g.store.do("write", func() error {
		if g.store.generations[g.info.Number] != g {
			return sink.Fatalf("", "generation %d is gone: %w", g.info.Number, sink.ErrLost)
		}
		g.largest = max(g.largest, len(documents))
		for i, d := range documents {
			if g.store.refuse != nil {
				if err := g.store.refuse(d); err != nil {
					failures = append(failures, sink.Failure{Index: i, Err: err})
					continue
				}
			}
			if old, ok := g.documents[d.ID]; ok && old.version > version {
				continue
			}
			g.documents[d.ID] = memoryDocument{version: version, body: bytes.Clone(d.Body), vector: d.Vector}
		}
		return nil
	})
	return failures, err
}

func (g *memoryGeneration) Checkpoint(context.Context) (cp sink.Checkpoint, found bool, err error) {
	err = g.store.do("checkpoint", func() error {
		if g.checkpoint != nil {
			cp, found = *g.checkpoint, true
		}
		return nil
	})
	return cp, found, err
}

func (g *memoryGeneration) SaveCheckpoint(_ context.Context, cp sink.Checkpoint) error {
	return g.store.do("save", func() error {
		g.checkpoint = &cp
		g.saves++
		return nil
	})
}

func (g *memoryGeneration) IDs(_ context.Context, visit func(string) error) error {
	var ids []string
	err := g.store.do("ids", func() error {
		for id, d := range g.documents {
			if d.body != nil {
				ids = append(ids, id)
			}
		}
		return nil
	})
	for _, id := range ids {
		if err == nil {
			err = visit(id)
		}
	}
	return err
}

// documents returns the documents of the live generation.
func (m *memory) documents() map[string]string {
	m.mu.Lock()
	defer m.mu.Unlock()
	found := map[string]string{}
	if g := m.generations[m.live]; g != nil {
		for id, d := range g.documents {
			if d.body != nil {
				found[id] = string(d.body)
			}
		}
	}
	return found
}

// document returns the body of a document of the live generation, or "".
func (m *memory) document(id string) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if g := m.generations[m.live]; g != nil {
		return string(g.documents[id].body)
	}
	return ""
}

// held returns the live generation and the numbers of all generations.
func (m *memory) held() (live *memoryGeneration, numbers []int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.generations[m.live], slices.Sorted(maps.Keys(m.generations))
}

// wantDocuments compares the documents of the live generation with the expected ones.
func wantDocuments(t testing.TB, m *memory, want map[string]string) {
	t.Helper()
	m.mu.Lock()
	if m.clash != "" {
		t.Error(m.clash)
	}
	m.mu.Unlock()
	got := m.documents()
	for id, body := range want {
		if got[id] != body {
			t.Errorf("document %s is\n%s, want\n%s", id, got[id], body)
		}
	}
	for id := range got {
		if _, ok := want[id]; !ok {
			t.Errorf("document %s should not be there", id)
		}
	}
}

func (m *memory) Drop(context.Context) error {
	return m.do("drop", func() error {
		m.generations, m.live = map[int]*memoryGeneration{}, 0
		return nil
	})
}

func (m *memory) PeekCheckpoint(ctx context.Context, number int) (sink.Checkpoint, bool, error) {
	g, err := m.Open(ctx, number)
	if err != nil {
		return sink.Checkpoint{}, false, err
	}
	return g.Checkpoint(ctx)
}

func (m *memory) Relabel(_ context.Context, _ sink.Store, info sink.Info) error {
	return m.do("relabel", func() error {
		m.generations[info.Number].info = info
		return nil
	})
}

func (*memory) Fits(sink.Store) bool        { return false }
func (*memory) UseTerm(uint64)              {}
func (*memory) Fence(context.Context) error { return nil }
func (*memory) Leave()                      {}
func (*memory) Pushbacks() uint64           { return 0 }

func (*memoryGeneration) Count(context.Context) (int64, bool, error) { return 0, false, nil }

func (g *memoryGeneration) Documents(_ context.Context, ids []string) (held []sink.Held, err error) {
	err = g.store.do("documents", func() error {
		for _, id := range ids {
			held = append(held, sink.Held{Body: g.documents[id].body})
		}
		return nil
	})
	return held, err
}
func (*memory) HasLayout(context.Context, int) (bool, error) { return true, nil }
