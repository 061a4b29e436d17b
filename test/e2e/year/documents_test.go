package year

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/test/livetest"
)

// These queries return VIEW/ID and the document: for the operator, and for the customer.
const (
	eachSink     = "unnest('{orders_postgres/,orders_cache/,orders_search/}'::text[]) view"
	allDocuments = `
		SELECT view || o.id, json_build_object('shop', shop, 'customer_id', customer_id, 'status', status, 'total', total,
			'rev', o.rev, 'customer', json_build_object('name', c.name, 'rev', c.rev))::text
		FROM orders o JOIN customers c (id, name) ON c.id = customer_id, ` + eachSink + `
		UNION ALL SELECT 'visits/' || id, to_json(visits)::text FROM visits
		UNION ALL SELECT format('invoices/%s:%s', tenant, id), json_build_object('tenant', tenant, 'rev', rev)::text
		FROM ledger.invoices()`
	ownDocuments = `SELECT view || id, json_build_object('shop', shop, 'customer_id', customer_id, 'rev', rev)::text
		FROM orders, ` + eachSink + " WHERE customer_id = 1"
)

var allViews = append([]string{"visits", "invoices"}, orderViews...)

// documents compares views and live queries with the source.
type documents struct {
	*run
	db       *session
	live     map[string]*livetest.Client
	versions map[string]string // at the last comparison

	mu      sync.Mutex
	source  map[string]string // after the last write
	changed map[string]bool   // since the last comparison
}

// follow opens a live query of the customer on each sink.
func (d *documents) follow(nodes []*node) {
	d.live = map[string]*livetest.Client{}
	for i, view := range orderViews {
		query := nodes[i%len(nodes)].url + "/v1/live/" + view
		if view == "orders_cache" {
			query += "?shop=1"
		}
		d.live[view] = livetest.Follow(d.t, livetest.Config{URL: query, Credential: customer, OnEvent: func(e *livetest.Event) {
			d.judgeSecret("the live query of "+view, e.Data)
			var put struct{ Document order }
			if string(e.Name) == "put" && (json.Unmarshal(e.Data, &put) != nil || put.Document.isForbidden()) {
				d.violated("the live query of %s shows the customer %s", view, e.Data)
			}
		}})
	}
}

// noteChanges finds the documents that have changed in the source. If the source is away, a later call finds them.
func (d *documents) noteChanges() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if now, err := d.db.pairs(allDocuments); err == nil {
		for _, key := range differingKeys(d.source, now) {
			d.changed[key] = true
		}
		d.source = now
	}
}

// judge needs a source that is still. The first answer to a token must be right, so only errors are retried.
func (d *documents) judge(n *node) (written, changed int) {
	var all, own map[string]string
	token := d.afterNow()
	d.must(d.await(func() (err error) {
		if all, err = d.db.pairs(allDocuments); err == nil {
			own, err = d.db.pairs(ownDocuments)
		}
		return err
	}))
	bodies, versions := d.list(n, operator, allViews, token)
	if err := compareJSON(bodies, all); err != nil {
		d.violated("node %s: documents after a token: %v", n.name, err)
	}
	bodies, _ = d.list(n, customer, orderViews, token)
	if err := compareJSON(bodies, own); err != nil {
		d.violated("node %s: the customer's documents after a token: %v", n.name, err)
	} else if err := d.await(func() error { return d.compareLive(own) }); err != nil {
		d.violated("live queries: %v", err)
	}
	d.noteChanges()
	d.mu.Lock()
	defer d.mu.Unlock()
	written, changed = len(differingKeys(d.versions, versions)), len(d.changed)
	d.versions, d.changed = versions, map[string]bool{}
	return written, changed
}

// afterNow returns the parameters of a read that waits for all commits so far.
func (d *documents) afterNow() string {
	var token string
	d.must(d.await(func() error { return d.db.scan("SELECT pg_current_wal_flush_lsn()::text", &token) }))
	return "&wait=5s&after=" + token
}

func (d *documents) compareLive(want map[string]string) error {
	got := map[string]string{}
	for view, client := range d.live {
		state := client.State()
		if state.Ended {
			d.must(fmt.Errorf("the live query of %s has ended: %w", view, state.Err))
		}
		if !state.Current {
			return errors.Join(fmt.Errorf("%s has no stream", view), state.Err)
		}
		for id, document := range state.Documents {
			got[view+"/"+id] = string(document.Body)
		}
	}
	return compareJSON(got, want)
}

// listPath returns a lookup or a search that finds all documents.
func listPath(view string, limit int) string {
	if view == "orders_cache" || view == "visits" {
		return fmt.Sprintf("/v1/views/%s?shop=1&limit=%d", view, limit)
	}
	return fmt.Sprintf("/v1/views/%s/search?single_page=true&size=%d", view, limit)
}

// list returns all documents of some views, by VIEW/ID.
func (d *documents) list(n *node, caller string, views []string, parameters string) (bodies, versions map[string]string) {
	bodies, versions = map[string]string{}, map[string]string{}
	for _, view := range views {
		var page struct{ Documents []livetest.Document }
		d.must(d.await(func() error { return n.get(caller, listPath(view, 1000)+parameters, &page) }))
		for _, document := range page.Documents {
			key := view + "/" + document.ID
			bodies[key], versions[key] = string(document.Body), fmt.Sprint(document.Version)
		}
	}
	return bodies, versions
}

// differingKeys returns the keys that have different values, or that one map lacks.
func differingKeys(a, b map[string]string) []string {
	keys := map[string]bool{}
	for _, m := range []map[string]string{a, b} {
		for key := range m {
			if a[key] != b[key] {
				keys[key] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(keys))
}

// compareJSON ignores spaces and the order of members.
func compareJSON(got, want map[string]string) error {
	var wrong []string
	for _, key := range differingKeys(got, want) {
		if canonical(got[key]) != canonical(want[key]) {
			wrong = append(wrong, fmt.Sprintf("%s is <%s>, want <%s>", key, got[key], want[key]))
		}
	}
	return listError("differ", wrong)
}

func canonical(text string) string {
	var value any
	if json.Unmarshal([]byte(text), &value) != nil {
		return text
	}
	return fmt.Sprintf("%#v", value)
}

// listError returns an error with the first items, or nil if there are none.
func listError(what string, items []string) error {
	if len(items) == 0 {
		return nil
	}
	slices.Sort(items)
	return fmt.Errorf("%d %s: %s", len(items), what, strings.Join(items[:min(len(items), 4)], "; "))
}
