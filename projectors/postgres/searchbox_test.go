package postgres

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/searchtest"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
	"github.com/lanternist/lanternist/views/typed"
)

func openIn(options ...devstack.DatabaseOption) searchtest.Open {
	return func(t *testing.T, view *views.View) sinktest.Engine {
		s := testClient(t, func(c *Config) {
			if len(options) > 0 {
				c.URL = devstack.Postgres(t, options...).URL()
			}
		}).Store(view)
		return sinktest.Engine{Store: s, Searcher: s.Searcher()}
	}
}

func TestSearchBox(t *testing.T) { searchtest.Run(t, openIn()) }

func TestSearchBoxInOtherEncoding(t *testing.T) {
	testplan.Subject(t, "search/queries")
	searchtest.Run(t, openIn(devstack.Encoding("SQL_ASCII")))
}

func TestMeaning(t *testing.T) {
	testplan.Subject(t, "search/queries")
	searchtest.RunMeaning(t, openIn(devstack.WithVectors()))
}

// namedProducts is a live generation of products that have only names.
type namedProducts struct {
	*testing.T
	store      *Store
	generation sink.Generation
	version    event.Offset
}

func newNamedProducts(t *testing.T, sections string, names ...string) *namedProducts {
	p := &namedProducts{T: t, store: testClient(t, nil).Store(searchtest.View(t, sections))}
	var err error
	p.generation, err = p.store.Create(t.Context(), sink.Info{Number: 1})
	p.check(err)
	p.put(0, names...)
	p.check(errors.Join(p.store.Prepare(t.Context(), 1), p.store.Promote(t.Context(), 1)))
	return p
}

func (p *namedProducts) check(err error) {
	if p.Helper(); err != nil {
		p.Fatal(err)
	}
}

func (p *namedProducts) put(first int, names ...string) {
	var docs []views.Document
	for i, name := range names {
		docs = append(docs, views.Document{ID: fmt.Sprint(first + i), Body: fmt.Appendf(nil, `{"name":%q,"brand":"b"}`, name)})
	}
	p.version++
	if failures, err := p.generation.Write(p.Context(), p.version, docs); err != nil || len(failures) > 0 {
		p.Fatal(err, failures)
	}
}

func (p *namedProducts) find(q query.Query) *searchbox.Answer {
	p.Helper()
	answer, err := (&searchbox.Box{Engine: p.store.Searcher().Search}).Search(p.Context(), searchbox.Request{Query: q})
	p.check(err)
	return answer
}

func (p *namedProducts) dictionary() (words string) {
	p.check(p.store.client.pool.QueryRow(p.Context(), `SELECT string_agg(word, ' ') FROM `+p.store.client.table("_products_1_words")).Scan(&words))
	return words
}

func TestRareWordsRankFirstWithQ(t *testing.T) {
	p := newNamedProducts(t, "", "common common", "common", "rare", "common")
	if best := p.find(query.Query{Text: "common | rare"}).Hits[0].ID; best != "2" {
		t.Errorf("the best document is %s", best)
	}
}

func TestCursorKeepsItsStatistics(t *testing.T) {
	p := newNamedProducts(t, "", "red", "red red", "red", "lamp", "lamp lamp", "other", "other")
	q := query.Query{Text: "red | lamp", Size: 2}
	var ids []string
	for page := p.find(q); ; page = p.find(q) {
		for _, hit := range page.Hits {
			ids = append(ids, hit.ID)
		}
		if q.Cursor = page.Cursor; q.Cursor == "" {
			break
		}
		p.put(100*len(ids), slices.Repeat([]string{"many other words that change every score"}, 50)...)
		_, err := p.store.FillDictionaries(t.Context())
		p.check(err)
	}
	if slices.Sort(ids); fmt.Sprint(ids) != "[0 1 2 3 4]" {
		t.Errorf("the pages have %v", ids)
	}
}

func TestDictionaryFollowsTheDocuments(t *testing.T) {
	p := newNamedProducts(t, "text: {}", "Marguerite", "Ferdinand")
	p.put(0, "Philomena")
	devstack.Eventually(t, time.Minute, func() error {
		p.check(p.store.Maintain(t.Context(), func(sink.Info) error { return nil }))
		if words := p.dictionary(); strings.Contains(words, "marguerite") || !strings.Contains(words, "=philomena") {
			return fmt.Errorf("the dictionary has %q", words)
		}
		return nil
	})
	if hits := p.find(query.Query{Typed: &typed.Input{Text: "philomina"}}).Hits; len(hits) != 1 {
		t.Errorf("a new word corrects a typo in %d documents", len(hits))
	}
	p.check(p.store.Drop(t.Context()))
	p.check(p.store.client.DropSchema(t.Context())) // fails if a table is left
}

func TestDictionaryIsDue(t *testing.T) {
	for age, want := range map[dictionaryAge]bool{
		{since: time.Minute, took: time.Second, documents: 1000, changed: 100}:      true,
		{since: 10 * time.Second, took: time.Second, documents: 1000, changed: 100}: false,
		{since: time.Minute, took: time.Second, documents: 1000, changed: 99}:       false,
		{since: time.Hour, took: time.Second, documents: 1000, changed: 1}:          true,
		{since: 23 * time.Hour, took: time.Hour, documents: 1000}:                   false,
		{since: 24 * time.Hour, took: time.Hour, documents: 1000}:                   true,
	} {
		if age.due() != want {
			t.Errorf("%+v is due: %t", age, !want)
		}
	}
}

func TestEmbeddingNamesTheMissingExtension(t *testing.T) {
	c := testClient(t, func(c *Config) { c.URL = devstack.Postgres(t, devstack.Version("14")).URL() })
	view := searchtest.View(t, "text: {}\nembedding: {embedder: e, model: m, dimensions: 3, document: '{name}'}")
	_, err := c.Store(view).Create(t.Context(), sink.Info{Number: 1})
	if sink.Class(err) != sink.Fatal || sink.Hint(err) != hintVectors {
		t.Errorf("got %v", err)
	}
}
