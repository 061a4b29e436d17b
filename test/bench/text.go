package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"
)

const catalogTable = "bench_catalog"

// The same products, with and without a text section.
var (
	textCatalog  = productsOf("catalog", catalogTable, textSection)
	plainCatalog = productsOf("plain_catalog", catalogTable, "")
)

// searchSinks are the sinks that can be searched.
var searchSinks = []string{sinkPostgres, sinkElasticsearch}

// fillCatalog creates the table of products, once for all workloads.
func fillCatalog(ctx context.Context, r *round) error {
	if r.catalogTable {
		return nil
	}
	r.catalogTable = true
	return r.database.createProducts(ctx, catalogTable, r.options.loadRows)
}

func fillRowsAndCatalog(ctx context.Context, r *round) error {
	return errors.Join(fillLoad(ctx, r), fillCatalog(ctx, r))
}

// measureLoadText measures the first load of a view with a text section. Its limit is the same view without. It loads
// the rows of the other workloads, and products, which consist of words.
func measureLoadText(ctx context.Context, r *round) (samples []sample, err error) {
	plainRows, textRows := itemsOf("plain_rows", loadTable), itemsOf("text_rows", loadTable)
	textRows.View += "text: {language: english}\n"
	for _, sink := range searchSinks {
		for _, both := range []struct {
			name        string
			plain, text subject
		}{{"rows", plainRows, textRows}, {"load", plainCatalog, textCatalog}} {
			plain, err := r.loadSettled(ctx, sink, both.name+"-plain-"+sink, both.plain)
			if err != nil {
				return nil, err
			}
			text, err := r.loadSettled(ctx, sink, both.name+"-text-"+sink, both.text)
			if err != nil {
				return nil, err
			}
			samples = append(samples, pair("plain", plain, text)...)
		}
	}
	return samples, nil
}

// loadSettled measures a first load, and then waits for the work that the sink has postponed.
func (r *round) loadSettled(ctx context.Context, sink, name string, what subject) (sample, error) {
	s, err := r.loadView(ctx, sink, name, what)
	if err != nil {
		return s, err
	}
	return s, r.settle(ctx, sink)
}

// settle makes a sink finish the work that earlier writes have left.
func (r *round) settle(ctx context.Context, sink string) error {
	if sink == sinkElasticsearch {
		return settleIndices(ctx, r.stack.Elasticsearch(), r.prefix)
	}
	return execAll(ctx, r.database.server, "CHECKPOINT")
}

// pair returns two samples that are compared only with each other. The first is the limit, and gets a name as such.
func pair(name string, limit, other sample) []sample {
	limit.Limit, limit.Sink, other.Sink = name, limit.Name, limit.Name
	limit.Apart, other.Apart = true, true
	return []sample{limit, other}
}

// textSearch is one kind of search with the parameter text.
type textSearch struct {
	name, about string
	matched     string             // in every answer
	text        func(n int) string // of the nth search, and further parameters
}

func (r *round) textSearches() []textSearch {
	frequent := func(n int) string { return word(1 + n%4) }
	common := func(n int) string { return word(10 + n%19) }
	rare := func(n int) string { return rareWord(1 + n%r.options.loadRows) }
	return []textSearch{
		{"frequent", "a frequent word", "all", frequent},
		{"rare", "a rare word", "all", rare},
		{"two", "two words", "all", func(n int) string { return frequent(n) + "+" + common(n) }},
		{"prefix", "a prefix of two letters", "all", func(n int) string { return frequent(n)[:2] + "&prefix=true" }},
		{"typo", "a word with a mistake", "all", func(n int) string { return common(n)[:3] + "x" + common(n)[3:] }},
		{"some", "three words that no document has together", "some", func(n int) string { return frequent(n) + "+" + rare(n) + "+" + rare(n+1) }},
		{"facets", "a frequent word, a filter and facets", "all", func(n int) string {
			return frequent(n) + "&filter=price%3C500&facets=brand&ranges=price:0,50,200"
		}},
	}
}

// measureText measures each kind of search on Postgres. Its limit is the same search on Elasticsearch.
func measureText(ctx context.Context, r *round) (samples []sample, err error) {
	own, err := r.searchTexts(ctx, sinkPostgres)
	if err != nil {
		return nil, err
	}
	limits, err := r.searchTexts(ctx, sinkElasticsearch)
	if err != nil {
		return nil, err
	}
	for i := range limits {
		samples = append(samples, pair(sinkElasticsearch, limits[i], own[i])...)
	}
	return samples, nil
}

// searchTexts returns a sample for each kind of search in a sink. It builds the view, unless load-text has done so.
func (r *round) searchTexts(ctx context.Context, sink string) (samples []sample, err error) {
	d, err := r.install(ctx, sink, "load-text-"+sink, textCatalog)
	if err != nil {
		return nil, err
	}
	if err := d.startReady(ctx); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	// The daemon must not read the log of earlier workloads while it is measured.
	mark, err := r.database.commitEach(ctx, "", 0)
	if err != nil {
		return nil, err
	}
	if _, err := d.reached(ctx, mark); err != nil {
		return nil, err
	}
	if err := r.settle(ctx, sink); err != nil {
		return nil, err
	}
	passes := 1
	if sink == sinkElasticsearch {
		passes = 2 // the first one makes the JVM compile the searches
	}
	for range passes {
		samples = nil
		for _, search := range r.textSearches() {
			s, err := d.searchText(ctx, search)
			if err != nil {
				return nil, fmt.Errorf("%s in %s: %w", search.about, sink, err)
			}
			samples = append(samples, s)
		}
	}
	return samples, nil
}

// searchText measures one client that repeats a kind of search.
func (d *daemon) searchText(ctx context.Context, search textSearch) (sample, error) {
	p, err := d.ask(ctx, 1, func(ctx context.Context, n int) (time.Duration, error) {
		url := d.base + "/v1/views/" + textCatalog.Name + "/search?size=10&single_page=true&text=" + search.text(n)
		began := time.Now()
		body, code, err := get(ctx, url)
		took := time.Since(began)
		var answer struct {
			Documents []struct{}
			Matched   string
		}
		if err != nil || code != http.StatusOK || json.Unmarshal(body, &answer) != nil ||
			len(answer.Documents) == 0 || answer.Matched != search.matched {
			return 0, refused(fmt.Sprintf("want hits that match %s words for %s", search.matched, url), body, code, err)
		}
		return took, nil
	})
	return p.sample("text "+search.name+" "+d.sink, search.about), err
}
