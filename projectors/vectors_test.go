package projectors

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/projectors/vectors"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
)

func (g *memoryGeneration) Pending(_ context.Context, after string, limit int) (ids []string, err error) {
	err = g.store.do("pending", func() error {
		for id, d := range g.documents {
			if d.vector.Pending && id > after {
				ids = append(ids, id)
			}
		}
		return nil
	})
	slices.Sort(ids)
	return ids[:min(limit, len(ids))], err
}

func (g *memoryGeneration) ShowWrites(context.Context) error {
	return g.store.do("show", func() error { return nil })
}

func embeddingSection(model, document string) string {
	return fmt.Sprintf("text: {}\nembedding: {embedder: small, model: %s, dimensions: 8, document: %q}\n", model, document)
}

// vectorSource is a runner of a view with vectors and access rules.
type vectorSource struct {
	*source
	view     *views.View
	sink     *memory
	embedder *embedtest.Server
	vectors  *Vectors
	r        *Runner
	stop     func() error
}

func newVectorSource(t *testing.T, definition string) *vectorSource {
	s := &vectorSource{view: compile(t, definition), sink: newMemory(), embedder: embedtest.New(t, 8)}
	s.source = newSource(t, s.view)
	s.vectors = &Vectors{Store: vectors.NewStore(t.TempDir(), nil, s.log), Embedders: vectors.NewSet(func(string) (vectors.Config, bool) {
		return vectors.Config{URL: s.embedder.URL(), Batch: 4, Concurrency: 2}, true
	})}
	t.Cleanup(func() { check(t, s.vectors.Store.Close()) })
	s.start()
	return s
}

func (s *vectorSource) start() {
	s.r = s.runner(s.view, s.sink, func(c *Config) { c.Vectors = s.vectors })
	s.stop = s.run(s.r)
}

// awaitVectors waits for the vector watermark.
func (s *vectorSource) awaitVectors(token pglogrepl.LSN) {
	s.t.Helper()
	eventually(s.t, "the vector watermark", func() bool {
		mark, _ := s.r.VectorWatermark()
		return mark.LSN >= token
	})
}

// without returns the number of the live documents without a vector. It fails if one has the vector of another text.
func (s *vectorSource) without() (n int) {
	s.t.Helper()
	settings := s.r.Definition().View.Embedding()
	live, _ := s.sink.held()
	s.sink.mu.Lock()
	defer s.sink.mu.Unlock()
	for id, d := range live.documents {
		switch text := settings.Template().Text(d.body); {
		case d.vector.Values != nil && !slices.Equal(d.vector.Values, embedtest.VectorOf(settings.Model, text, 8)):
			s.t.Errorf("document %s has the vector of another text than %q", id, text)
		case d.vector.Values == nil && text != "":
			n++
		}
	}
	return n
}

// TestVectorsStayCurrent changes rows at random, while sink and embedder fail, and the runner restarts and rebuilds.
func TestVectorsStayCurrent(t *testing.T) {
	for name, definition := range map[string]string{
		"from a snapshot": orderView + embeddingSection("one", "{status} {customer.name}"),
		"from rows":       plainOrderView + embeddingSection("one", "{status}"),
	} {
		t.Run(name, func(t *testing.T) {
			random, s := rand.New(rand.NewPCG(testplan.Seed(t), 0)), newVectorSource(t, definition)
			s.awaitVectors(s.commit(append(ordersWith(insert, 20, "new"), insert(customers, "1", "Ann"))...))
			var calls atomic.Int64
			s.sink.script(func(string) error {
				if calls.Add(1)%7 == 0 {
					return errors.New("the sink is busy")
				}
				return nil
			}, nil)
			for step := range 150 {
				status := []string{"", "draft", "paid", fmt.Sprint("state", step)}[random.IntN(4)]
				token := s.commit(update(orders, fmt.Sprint(random.IntN(20)), "1", status))
				switch random.IntN(30) {
				case 0, 1:
					token = s.commit(update(customers, "1", fmt.Sprint("name", step)))
				case 2, 3:
					s.embedder.Fail(http.StatusBadGateway, "")
				case 4:
					s.stop()
					s.start()
				case 5:
					eventually(t, "the runner", func() bool { return Following(s.r) })
					check(t, s.r.Rebuild(t.Context(), nil))
				case 6, 7, 8, 9:
					s.embedder.Heal()
					if s.awaitVectors(token); s.without() > 0 {
						t.Fatalf("step %d: documents lack their vectors after the vector watermark", step)
					}
				}
				s.reach(s.r, token)
				s.without()
			}
		})
	}
}

func TestIdleViewDoesNotListPending(t *testing.T) {
	s := newVectorSource(t, plainOrderView+embeddingSection("one", "{status}"))
	s.awaitVectors(s.commit(ordersWith(insert, 5, "new")...))
	eventually(t, "the last pass", func() bool { return s.r.Status().Vectors.LagSeconds == 0 })
	requests := s.embedder.Requests()
	s.sink.script(func(operation string) error {
		if operation == "pending" || operation == "show" {
			t.Errorf("the sink was asked: %s", operation)
		}
		return nil
	}, nil)
	s.awaitVectors(s.commit(update(orders, "1", "2", "new")))
	s.awaitVectors(s.commit(insert(unrelated, "1")))
	if texts := s.embedder.Texts(); len(texts) != 1 || s.embedder.Requests() != requests {
		t.Errorf("embedded %q, want the one text of all documents once", texts)
	}
}

func TestRefusedTextKeepsItsDocument(t *testing.T) {
	s := newVectorSource(t, plainOrderView+embeddingSection("one", "{status}"))
	s.embedder.Refuse(func(text string) bool { return strings.HasPrefix(text, "!") })
	s.awaitVectors(s.commit(insert(orders, "1", "1", "!refused"), insert(orders, "2", "1", "fine")))
	s.stop()
	s.start()
	s.awaitVectors(s.commit(insert(orders, "3", "1", "later")))
	check(t, s.r.Rebuild(t.Context(), nil))
	s.awaitVectors(s.commit(update(orders, "1", "2", "!refused")))
	letters := lettersOf(t, s.source, s.r)
	if len(s.sink.documents()) != 3 || s.without() != 1 || len(letters) != 1 || letters[0].Class != deadletter.Unembedded {
		t.Fatalf("got the documents %v and the letters %+v", s.sink.documents(), letters)
	}
	s.awaitVectors(s.commit(update(orders, "1", "2", "accepted")))
	if letters = lettersOf(t, s.source, s.r); s.without() != 0 || len(letters) != 0 {
		t.Errorf("after the text has changed, the letters are %+v", letters)
	}
}

func TestPostponedTextDelaysNoOther(t *testing.T) {
	s := newVectorSource(t, plainOrderView+embeddingSection("one", "{status}"))
	s.embedder.RefuseWith(http.StatusServiceUnavailable, func(text string) bool { return text == "fatal" })
	token := s.commit(append(ordersWith(insert, passPage+5, "new"), update(orders, "1", "1", "fatal"))...)
	s.reach(s.r, token)
	eventually(t, "the vectors of both pages", func() bool { return s.without() == 1 })
	s.reach(s.r, s.commit(update(orders, "0", "1", "later")))
	eventually(t, "the vector of a later text", func() bool { return s.without() == 1 })
	if mark, _ := s.r.VectorWatermark(); mark.LSN >= token || len(lettersOf(t, s.source, s.r)) > 0 {
		t.Fatal("the text is no longer pending")
	}
	eventually(t, "the error in the status", func() bool { return strings.Contains(s.r.Status().Vectors.Error, "answered 503") })
	if s.awaitVectors(s.commit(update(orders, "1", "1", "harmless"))); s.without() > 0 {
		t.Error("the changed text has no vector")
	}
}

func TestOtherModelIsPromotedWithItsVectors(t *testing.T) {
	s := newVectorSource(t, plainOrderView+embeddingSection("one", "{status}"))
	s.awaitVectors(s.commit(ordersWith(insert, passPage+5, "new")...))
	s.embedder.Fail(http.StatusBadGateway, "")
	next := compile(t, plainOrderView+embeddingSection("two", "{status}"))
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	redefine := func(ctx context.Context) {
		go func() { done <- s.r.Redefine(ctx, Definition{View: next, Store: s.sink}, nil) }()
		eventually(t, "the embedder's error", func() bool { return s.r.Status().Vectors.Error != "" })
	}
	redefine(ctx)
	if hashes, _ := s.r.EmbeddingHashes(); !slices.Contains(hashes, next.Embedding().Hash()) {
		t.Error("the vectors of the new generation count as unused")
	}
	if cancel(); !errors.Is(<-done, context.Canceled) {
		t.Error("the build was not canceled")
	}
	redefine(t.Context())
	s.awaitVectors(s.commit(update(orders, "1", "2", "new")))
	s.sink.script(func(operation string) error {
		if operation == "promote" {
			s.embedder.Hold()
		}
		return nil
	}, nil)
	s.embedder.Heal()
	if check(t, <-done); s.without() != 0 || s.r.Status().Vectors.Model != "two" {
		t.Errorf("%d documents were promoted without a vector", s.without())
	}
}
