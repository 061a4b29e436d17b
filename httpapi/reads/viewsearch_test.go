package reads

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/views/query"
)

// ticketWords are the words of random notes and secrets.
var ticketWords = []string{"printer", "print", "jam", "screen", "open"}

func randomWords(random *rand.Rand) (text string) {
	for range random.IntN(4) {
		text += " " + oneOf(random, ticketWords...)
	}
	return text
}

// randomSearch returns the parameters of a search. Some name hidden or unknown fields.
func randomSearch(random *rand.Rand) url.Values {
	field := func() string {
		if random.IntN(8) == 0 {
			return oneOf(random, "secret", "secre", "owner", "_ignored", "batch")
		}
		return oneOf(random, "id", "status", "status", "note", "revision")
	}
	word := oneOf(random, ticketWords...)
	query := url.Values{"size": {oneOf(random, "0", "7", "12", "20")}, "highlight": {"true"}, "wait": {"0s"}}
	for _, parameter := range [][2]string{
		{"q", oneOf(random, word, word+" | jam", "-"+word, word[:3]+"*", `"`+word+` jam"`, word+"~1", "ada", strings.ToLower(marker)+"*")},
		{"filter", oneOf(random, "status:open", "-status:done", "tenant:other", "revision>1", field()+":*", `status:open,"secret:x"`, "(tenant:other | "+field()+":*)")},
		{"boost", oneOf(random, "revision", "revision", "_none", field())},
		{"sort", oneOf(random, "", "-") + oneOf(random, field(), field(), "_score")},
		{"facets", field()},
		{"distinct", field()},
		{"pin", strconv.Itoa(random.IntN(ticketIDs))},
		{"stats", oneOf(random, "revision", "revision", field())},
		{"group_by", oneOf(random, field(), "status,"+field(), "day("+field()+")")},
		{"after", oneOf(random, "0/10", "0/10", "0/10", "0/20")},
	} {
		if random.IntN(2) == 0 {
			query.Set(parameter[0], parameter[1])
		}
	}
	if query.Has("facets") && random.IntN(2) == 0 {
		query.Set("facets_by_value", query.Get("facets"))
	}
	if query.Has("group_by") {
		query.Set("group_sort", oneOf(random, "key", "-count", "-sum(revision)", "max(revision)", "avg("+field()+")"))
		query.Set("group_size", oneOf(random, "1", "2", "100"))
	}
	return query
}

// searchAs returns all that a caller sees of a search and its later pages, except for times, and the ids of the hits.
func (w *ruledWorld) searchAs(caller string, query url.Values) (seen string, ids []string) {
	query = maps.Clone(query)
	for {
		r := w.as(caller, "/search?"+query.Encode())
		if r.StatusCode != http.StatusOK {
			return seen + r.observed(), ids
		}
		page := into[searchBody](w.t, r)
		for _, hit := range page.Documents {
			ids = append(ids, hit.ID)
		}
		next := page.Cursor
		pos, inner, _ := decodeSearchCursor(next) // the last page has none
		pos.at = time.Time{}
		page.TookMs, page.Cursor = 0, encodeSearchCursor(pos, inner)
		body, err := json.Marshal(page)
		must(w.t, err)
		r.Header.Del("Content-Length")
		if seen += observed(r.StatusCode, r.Header, body) + "\n"; next == "" {
			return seen, ids
		}
		query.Set("cursor", next)
	}
}

// wantSameSearches is the part of TestNonInterference for worlds that can be searched.
func wantSameSearches(t *testing.T, random *rand.Rand, one, two *ruledWorld, visible tickets) {
	for range 60 {
		caller, query := oneOf(random, "member", "member", "guest"), randomSearch(random)
		a, _ := one.searchAs(caller, query)
		b, _ := two.searchAs(caller, query)
		if a != b || strings.Contains(a, marker) || strings.Contains(a, `"status":500`) || strings.Contains(a, `"status":503`) {
			t.Fatalf("%s searches %s:\none %s\ntwo %s", caller, query.Encode(), a, b)
		}
	}
	_, found := one.searchAs("guest", url.Values{"size": {"7"}})
	wantSame(t, "all pages of a search", fmt.Sprint(found), fmt.Sprint(slices.Sorted(maps.Keys(visible))))
}

// searchingWith returns a sink whose searches a function answers.
func searchingWith(answer func(query.Query) (*query.Result, error)) ticketSink {
	return func(w *ruledWorld) *View {
		v := inMemory(w)
		v.Search = &SearchSink{Documents: &apitest.Searcher{OnSearch: answer}, Projector: w}
		return v
	}
}

func TestRestrictedSearchChecksTheEngine(t *testing.T) {
	var hit ticket
	var failure error
	var w *ruledWorld
	w = newRuledWorld(t, searchingWith(func(query.Query) (*query.Result, error) {
		return &query.Result{Total: 1, Hits: []query.Hit{{
			ID: hit.ID, Source: hit.document(w.view).Body, Highlight: map[string][]string{"note": {"a"}, "secret": {marker}}, Ignored: []string{"secret", "note.keyword"},
		}}}, failure
	}), nil)
	hit = adas("1")
	r := w.as("member", "/search").want(t, 200).header(t, "Cache-Control", "private, no-cache")
	wantSame(t, "the hit", strings.TrimSpace(string(r.body)), `{"total":1,"exact":false,"documents":[{"id":"1","version":0,"document":`+
		`{"id":"1","tenant":"acme","status":"open","note":"note 1","revision":3},"highlight":{"note":["a"]},"not_indexed":["note.keyword"]}],"took_ms":0}`)
	wantSame(t, "searchable", strconv.FormatBool(into[viewsBody](t, w.as("guest", "/v1/views")).Views[0].Searchable), "true")
	w.as("nobody", "/search").want(t, 404)

	hit = foreign("2")
	wantSame(t, "a forbidden hit", w.as("member", "/search").want(t, 500).problem(t).Detail, "view tickets cannot be read")
	for _, failure = range []error{query.ErrNotPrepared, errors.New(marker)} {
		wantSame(t, failure.Error(), w.as("member", "/search").want(t, 503).problem(t).Detail, "view tickets cannot be read now")
	}
}

// A caller could otherwise keep a cursor, and read a document from an index that was not refreshed after its owner changed.
func TestRestrictedCursorRefreshesTheIndex(t *testing.T) {
	var asked query.Query
	w := newRuledWorld(t, searchingWith(func(q query.Query) (*query.Result, error) {
		asked = q
		return &query.Result{}, nil
	}), nil)
	w.as("member", "/search?cursor="+encodeSearchCursor(position{offset: 999, at: time.Now().Add(time.Hour)}, "inner")).want(t, 200)
	if shown := w.server.views.Own("tickets").Search.shown.Load(); asked.After != sinkOffset || asked.Cursor != "inner" || shown.offset != sinkOffset {
		t.Errorf("asked %+v, and recorded %+v", asked, shown)
	}
}

func TestRestrictedSearchKeepsToVisibleFields(t *testing.T) {
	own := adas("1")
	own.Secret = "zebra"
	w := newRuledWorld(t, inPostgres, ticketsOf(own, foreign("2")))
	total := func(caller, query string) int64 {
		return into[searchBody](t, w.as(caller, "/search?size=0&"+query).want(t, 200)).Total
	}
	wantSame(t, "totals", fmt.Sprint(total("member", ""), total("member", "q=zeb*"), total("manager", "q=zeb*"), total("admin", "")), "1 0 1 2")
	refusal := func(name string) string {
		return strings.ReplaceAll(w.as("member", "/search?facets="+name).want(t, 422).problem(t).Detail, name, "NAME")
	}
	wantSame(t, "a hidden field", refusal("secret"), refusal("absent"))
}
