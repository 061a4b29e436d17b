package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
)

// searchKind is a search of a shop's page, for ten hits.
type searchKind struct {
	name, about                   string
	facets, filter, popular, user bool
	exact                         bool // the daemon may not estimate counts
	mistyped                      bool // there may be no hit
	// typed returns what a visitor has typed after each key. If it is nil, that is each beginning of the name.
	typed func(name string) []string
}

var searchKinds = []searchKind{
	{name: "hits", about: "each keystroke of a name"},
	{name: "facets", about: "with two facets", facets: true},
	{name: "exact", about: "with two facets whose counts are exact", facets: true, exact: true},
	{name: "popular", about: "popular products first", popular: true},
	{name: "filter", about: "with two facets and a filter", facets: true, filter: true},
	{name: "browse", about: "two facets without a text", facets: true, typed: func(string) []string { return []string{""} }},
	{name: "typo", about: "a name with a letter too many", mistyped: true, typed: func(name string) []string { return []string{name[:3] + "x" + name[3:]} }},
	{name: "user", about: "each keystroke of an end user who sees half of the products", user: true},
}

// searcher is an engine that has the products.
type searcher interface {
	// search returns the number of hits.
	search(ctx context.Context, kind searchKind, text string) (int, error)
	// rename changes a name. It returns when the engine, or the source of a daemon, has accepted the change.
	rename(ctx context.Context, p product) error
}

// product has the members of a document that the workload reads or changes.
type product struct {
	ID   int    `json:"id"`
	Name string `json:"name"`
}

func fillShop(ctx context.Context, r *round) error {
	return errors.Join(fillCatalog(ctx, r), fillUsers(ctx, r))
}

// measureKeystrokes sends the same searches to the peers and to the daemon. The peers are the limits.
func measureKeystrokes(ctx context.Context, r *round) (samples []sample, err error) {
	documents, err := loadDocuments(ctx, r.database.url, textCatalog.Truth)
	if err != nil {
		return nil, err
	}
	t := &typist{round: r, products: make([]product, 2*max(1, int(4*r.options.traffic.Seconds())))}
	random := rand.New(rand.NewPCG(2, 2))
	for i := range t.products {
		ofFirstUser := 2 * random.IntN((len(documents)+1)/2)
		if err := json.Unmarshal([]byte(documents[ofFirstUser].body), &t.products[i]); err != nil {
			return nil, err
		}
	}
	for _, peer := range searchPeers {
		engine, err := peer.load(ctx, r, documents)
		if err == nil {
			err = t.measure(ctx, peer.name, engine, true, searchKinds)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", peer.name, err)
		}
	}
	last := len(searchKinds) - 1
	for _, sink := range searchSinks {
		for _, kinds := range [][]searchKind{searchKinds[:last], searchKinds[last:]} {
			if err := t.measureDaemon(ctx, sink, kinds); err != nil {
				return nil, fmt.Errorf("daemon with %s: %w", sink, err)
			}
		}
	}
	return t.samples, nil
}

// typist types the names of products. The first half of them warms an engine up.
type typist struct {
	*round
	products []product
	samples  []sample
}

// measure adds a sample for each kind of search, and one for changes unless an end user searches.
func (t *typist) measure(ctx context.Context, name string, engine searcher, isLimit bool, kinds []searchKind) error {
	add := func(kind, about string, all []time.Duration) {
		p := phase{Operations: len(all), Latency: latencyOf(all)}
		for _, took := range all {
			p.Seconds += took.Seconds()
		}
		s := p.sample("text "+kind+" "+name, about)
		if s.Sink, s.Apart = "text "+kind, true; isLimit {
			s.Limit = name
		}
		t.samples = append(t.samples, s)
	}
	half := len(t.products) / 2
	for _, kind := range kinds {
		_, warming := typeNames(ctx, engine, kind, t.products[:half])
		all, err := typeNames(ctx, engine, kind, t.products[half:])
		if err := cmp.Or(warming, err); err != nil {
			return fmt.Errorf("%s: %w", kind.about, err)
		}
		add(kind.name, kind.about, all)
	}
	if kinds[0].user {
		return nil
	}
	all, err := t.awaitChanges(ctx, engine)
	if err == nil {
		add("commit", "from a change of a name until a search finds it", all)
	}
	return err
}

// typeNames returns the time of each search. A search for a name as it is spelled must have a hit.
func typeNames(ctx context.Context, engine searcher, kind searchKind, products []product) (all []time.Duration, err error) {
	for _, p := range products {
		var texts []string
		for i := range p.Name {
			texts = append(texts, p.Name[:i+1])
		}
		if kind.typed != nil {
			texts = kind.typed(p.Name)
		}
		for _, text := range texts {
			began := time.Now()
			hits, err := engine.search(ctx, kind, text)
			if all = append(all, time.Since(began)); err != nil || hits == 0 && !kind.filter && !kind.mistyped {
				return nil, errors.Join(fmt.Errorf("no hit for %q", text), err)
			}
		}
	}
	return all, nil
}

// awaitChanges adds a new word to some names, and returns how long it took until a search found each.
func (t *typist) awaitChanges(ctx context.Context, engine searcher) (all []time.Duration, err error) {
	for _, p := range t.products[:max(1, len(t.products)/8)] {
		word := fmt.Sprint(rand.Uint64()) // no mistake leads from one such word to another
		p.Name += " " + word
		if err := engine.rename(ctx, p); err != nil {
			return nil, err
		}
		began := time.Now()
		for hits := 0; hits == 0; {
			if hits, err = engine.search(ctx, searchKind{}, word); err == nil && hits == 0 {
				err = backoff.Sleep(ctx, time.Millisecond)
			}
			if err != nil {
				return nil, err
			}
		}
		all = append(all, time.Since(began))
	}
	return all, nil
}

// shopDaemon is a daemon with a view of the products.
type shopDaemon struct {
	*daemon
	view, token string
}

// measureDaemon builds a view, unless load-text has done so, and measures it. Searches of users need one with a rule.
func (t *typist) measureDaemon(ctx context.Context, sink string, kinds []searchKind) (err error) {
	name, what := "load-text-"+sink, textCatalog
	if kinds[0].user {
		name, what = "user-text-"+sink, productsOf("own_catalog", catalogTable, textSection+"access: [{rule: own, rows: {seller: user.id}, fields: all}]\n")
	}
	d := shopDaemon{view: what.Name}
	if d.daemon, err = t.install(ctx, sink, name, what); err != nil {
		return err
	}
	if kinds[0].user {
		provider := t.users.serveKeys()
		defer provider.Close()
		if d.token, err = t.users.tokens[0], d.acceptUsers(provider.URL); err != nil {
			return err
		}
	}
	if err := d.startReady(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	// The daemon must not read the log of earlier workloads while it is measured.
	if err := d.awaitAllViews(ctx); err != nil {
		return err
	}
	if err := t.settle(ctx, sink); err != nil {
		return err
	}
	return t.measure(ctx, sink, d, false, kinds)
}

func (d shopDaemon) search(ctx context.Context, kind searchKind, text string) (int, error) {
	address := d.base + "/v1/views/" + d.view + "/search?size=10&single_page=true&prefix=true&text=" + url.QueryEscape(text)
	for parameter, wanted := range map[string]bool{
		"&facets=brand,category": kind.facets, "&filter=price%3C500": kind.filter, "&boost=sold": kind.popular, "&approximate=true": !kind.exact && d.sink == sinkPostgres,
	} {
		if wanted {
			address += parameter
		}
	}
	body, code, err := exchangeAs(ctx, d.token, http.MethodGet, address, nil)
	var answer struct{ Documents []struct{} }
	if err != nil || code != http.StatusOK || json.Unmarshal(body, &answer) != nil {
		return 0, refused(address, body, code, err)
	}
	return len(answer.Documents), nil
}

func (d shopDaemon) rename(ctx context.Context, p product) error {
	return execAll(ctx, d.database.url, fmt.Sprintf("UPDATE %s SET name = '%s' WHERE id = %d", catalogTable, p.Name, p.ID))
}
