// Package searchtest is the suite of searches for typed text, numbers, places and meaning. Every search engine runs it.
//
// Its judges are examples, a model of BM25 and of distances, and the same search in a store with other hidden data.
// LANTERNIST_SEED repeats a run.
package searchtest

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/embedding"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
	"github.com/lanternist/lanternist/views/typed"
)

// Open returns an empty store of a view.
type Open func(t *testing.T, view *views.View) sinktest.Engine

// Run runs the suite, except for searches by meaning.
func Run(t *testing.T, open Open) {
	t.Run("words", func(t *testing.T) { words(t, open) })
	t.Run("spelling", func(t *testing.T) { RunSpelling(t, open) })
	t.Run("variants", func(t *testing.T) { variants(t, open) })
	t.Run("ranking", func(t *testing.T) { ranking(t, open) })
	t.Run("alphabet", func(t *testing.T) { alphabet(t, open) })
	t.Run("filters", func(t *testing.T) { filters(t, open) })
	t.Run("names", func(t *testing.T) { names(t, open) })
	t.Run("numbers", func(t *testing.T) { numbers(t, open) })
	t.Run("private", func(t *testing.T) { private(t, open, "") })
}

// RunMeaning runs the searches by meaning. The engine must support vectors.
func RunMeaning(t *testing.T, open Open) {
	t.Run("vectors", func(t *testing.T) { vectors(t, open) })
	t.Run("hybrid", func(t *testing.T) { hybrid(t, open) })
	t.Run("copies", func(t *testing.T) { copies(t, open) })
	t.Run("recall", func(t *testing.T) { recall(t, open) })
	t.Run("private", func(t *testing.T) { private(t, open, embeddingSection) })
}

const (
	products = `
view: products
from: public.products
fields: {id: , tenant: {as: keyword}, name: , brand: {as: keyword}, secret: , description: , price: , sizes: , added: , place: {as: geo_point}}
search: {}
`
	textSection = `text:
  language: english
  fields: {description: 1, secret: 2, name: 3, brand: 2}
  synonyms: [[sofa, couch], [tv, television set], [settee, armchair]]
`
	embeddingSection = `embedding: {embedder: e, model: m, dimensions: 32, document: "{name} {description}"}` + "\n"
	dimensions       = 32
)

// product is a document of the view.
type product struct {
	ID          int          `json:"id"`
	Tenant      string       `json:"tenant"`
	Name        string       `json:"name"`
	Brand       string       `json:"brand,omitempty"`
	Secret      string       `json:"secret,omitempty"`
	Description string       `json:"description"`
	Price       *json.Number `json:"price"`
	Sizes       []int        `json:"sizes"`
	Added       string       `json:"added,omitempty"`
	Place       []float64    `json:"place"` // longitude and latitude

	pending bool
	vector  []float32 // nil: that of the text
}

// View compiles the view of the suite with more sections.
func View(t *testing.T, sections string) *views.View {
	t.Helper()
	table := &row.Schema{OID: 102, Namespace: "public", Name: "products", Key: []int{0}, Identity: 'd', Columns: []row.Column{
		sinktest.Column("id", "integer", row.Int), sinktest.Column("price", "numeric", row.Numeric), sinktest.Column("added", "date", row.Date),
		sinktest.Column("place", "point", row.Point),
		{Name: "sizes", Type: row.Type{Mod: -1, Name: "integer[]", Class: row.Array, Elem: &row.Type{Mod: -1, Name: "integer", Class: row.Int}}},
	}}
	for _, name := range []string{"tenant", "name", "brand", "secret", "description"} {
		table.Columns = append(table.Columns, sinktest.Column(name, "text", row.String))
	}
	return sinktest.Compile(t, products+sections, table)
}

// shop is a store with a live generation.
type shop struct {
	sinktest.Engine
	view       *views.View
	generation sink.Generation
	box        searchbox.Box
	version    event.Offset // of the last write
}

func newShop(t *testing.T, open Open, sections string, all []product) *shop {
	t.Helper()
	s := &shop{view: View(t, sections)}
	s.Engine = open(t, s.view)
	defs, err := views.Parse("products.yaml", []byte(products+sections))
	must(t, err)
	s.box = searchbox.Box{Engine: s.Searcher.Search, Tuning: searchbox.NewTuning(defs[0].Tuning()), Embed: embed}
	s.generation, err = s.Store.Create(t.Context(), sink.Info{Number: 1, Hash: s.view.Hash(), Epoch: "7-1"})
	must(t, err)
	s.put(t, all...)
	must(t, s.Store.(sink.Preparer).Prepare(t.Context(), 1))
	must(t, s.Store.Promote(t.Context(), 1))
	return s
}

func embed(_ context.Context, _ *embedding.Settings, text string) ([]float32, error) {
	return embedtest.Vector(text, dimensions), nil
}

func (s *shop) document(t *testing.T, p product) views.Document {
	t.Helper()
	d := views.Document{ID: strconv.Itoa(p.ID), Body: encode(t, p)}
	if settings := s.view.Embedding(); settings != nil {
		switch text := settings.Template().Text(d.Body); {
		case p.pending:
			d.Vector.Pending = true
		case p.vector != nil:
			d.Vector.Values = p.vector
		case text != "":
			d.Vector.Values = embedtest.Vector(text, dimensions)
		}
	}
	return d
}

func (s *shop) put(t *testing.T, all ...product) {
	t.Helper()
	docs := make([]views.Document, len(all))
	for i, p := range all {
		docs[i] = s.document(t, p)
	}
	s.version++
	s.write(t, s.version, docs...)
}

func (s *shop) write(t *testing.T, version event.Offset, docs ...views.Document) {
	t.Helper()
	failures, err := s.generation.Write(t.Context(), version, docs)
	if must(t, err); len(failures) > 0 {
		t.Fatal(failures[0].Err)
	}
}

// text returns the request for a typed text. A * at its end stands for prefix=true.
func text(typedText string) searchbox.Request {
	typedText, prefix := strings.CutSuffix(typedText, "*")
	return searchbox.Request{Typed: &typed.Input{Text: typedText, Prefix: prefix}, Size: 200}
}

func filtered(t *testing.T, r searchbox.Request, filter string) searchbox.Request {
	t.Helper()
	var err error
	r.Filters, err = query.ParseFilters(filter)
	must(t, err)
	return r
}

func (s *shop) try(t *testing.T, r searchbox.Request) (*searchbox.Answer, error) {
	r.After = s.version
	return s.box.Search(t.Context(), r)
}

func (s *shop) find(t *testing.T, r searchbox.Request) *searchbox.Answer {
	t.Helper()
	answer, err := s.try(t, r)
	if err != nil {
		t.Fatalf("%s: %v", r.Fingerprint(), err)
	}
	return answer
}

// follow returns the hits of all pages, by their cursors.
func (s *shop) follow(t *testing.T, r searchbox.Request) (hits []query.Hit) {
	t.Helper()
	for range 200 {
		answer := s.find(t, r)
		hits = append(hits, answer.Hits...)
		if r.Cursor = answer.Cursor; r.Cursor == "" {
			return hits
		}
	}
	t.Fatalf("the pages of %s do not end", r.Fingerprint())
	return nil
}

// turn returns the hits of all pages, by their numbers.
func (s *shop) turn(t *testing.T, r searchbox.Request) (hits []query.Hit) {
	t.Helper()
	for r.Numbered = true; ; r.Offset += r.Size {
		answer := s.find(t, r)
		if hits = append(hits, answer.Hits...); len(answer.Hits) < r.Size {
			return hits
		}
	}
}

func idsOf(hits []query.Hit) []string {
	ids := make([]string, len(hits))
	for i, hit := range hits {
		ids[i] = hit.ID
	}
	return ids
}

func sorted(ids []string) []string { return slices.Sorted(slices.Values(ids)) }

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func seeded(t *testing.T) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(testplan.Seed(t), 0))
}

func encode(t *testing.T, value any) []byte {
	t.Helper()
	encoded, err := json.Marshal(value)
	must(t, err)
	return encoded
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantSame compares two values by their JSON.
func wantSame(t *testing.T, what string, got, want any) {
	t.Helper()
	if a, b := string(encode(t, got)), string(encode(t, want)); a != b {
		t.Errorf("%s:\n got %.2000s\nwant %.2000s", what, a, b)
	}
}
