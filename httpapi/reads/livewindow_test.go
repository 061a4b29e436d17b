package reads

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
)

func followedInElasticsearch(w *liveWorld) *View {
	cluster := devstack.Elasticsearch(w.t)
	client, err := search.NewClient(search.Config{URLs: []string{cluster.URL()}, Prefix: cluster.Prefix()})
	must(w.t, err)
	w.t.Cleanup(func() { must(w.t, client.Close(context.Background())) })
	store := client.Store(w.view)
	w.writeTo(store)
	return &View{Definition: w.view, Search: &SearchSink{Documents: store, Projector: w}}
}

// revised returns one of Ada's tickets.
func revised(id, revision int) ticket {
	t := adas(strconv.Itoa(id))
	t.Revision = revision
	return t
}

// searchedWindow is a live query with the search whose first page it follows.
type searchedWindow struct {
	caller, query string
	*liveClient
}

// connect opens the stream, or resumes it, and reads the first batch.
func (f *searchedWindow) connect(w *liveWorld) {
	if old := f.liveClient; old == nil {
		f.liveClient = w.follow(f.caller, f.query)
	} else {
		old.Body.Close()
		f.liveClient = w.follow(f.caller, f.query, "Last-Event-ID", old.LastEventID)
		f.Result = old.Result
		f.Reconnect()
	}
	f.next()
}

func (f *searchedWindow) shown() (list []string) {
	for _, id := range f.Order {
		list = append(list, id+string(f.Documents[id].Body))
	}
	return list
}

func (f *searchedWindow) searched(w *liveWorld) (list []string) {
	at, _ := w.Watermark()
	path := "/v1/views/tickets/search" + strings.Replace(f.query, "limit=", "size=", 1) + "&single_page&after=" + at.LSN.String()
	type hit struct {
		ID       string
		Document json.RawMessage
	}
	var page struct{ Documents []hit }
	must(w.t, json.Unmarshal(w.ask(http.MethodGet, f.caller, path).want(w.t, 200).body, &page))
	for _, d := range page.Documents {
		list = append(list, d.ID+string(d.Document))
	}
	return list
}

// TestLiveWindowsEqualSearches changes tickets with many equal values. A stream must send one batch if the first page
// changes, and none otherwise.
func TestLiveWindowsEqualSearches(t *testing.T) {
	t.Parallel()
	for name, sink := range map[string]liveSink{"postgres": followedInPostgres, "elasticsearch": followedInElasticsearch} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newLiveWorld(t, sink)
			random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
			windows := []*searchedWindow{
				{caller: "reader", query: "?sort=-revision&limit=5"},
				{caller: "member", query: "?filter=status:open&sort=revision&limit=3"},
				{caller: "manager", query: "?sort=owner,-revision&limit=20"},
			}
			for round := range 12 {
				w.write(randomRevisions(random, []int{300, 1, 40, 5}[round%4], round)...)
				for _, f := range windows {
					want := f.searched(w)
					if round == 0 || random.IntN(5) == 0 {
						f.connect(w)
					} else if !slices.Equal(f.shown(), want) {
						f.next()
					}
					if !slices.Equal(f.shown(), want) {
						t.Fatalf("round %d of %s:\n got %s\nwant %s", round, f.query, f.shown(), want)
					}
				}
			}
			wantLargestWindow(w)
		})
	}
}

// randomRevisions changes or deletes n of 300 tickets.
func randomRevisions(random *rand.Rand, n, least int) (changed []ticket) {
	for _, id := range random.Perm(300)[:n] {
		t := revised(id, least+random.IntN(4))
		t.Tenant, t.Owner, t.Status = oneOf(random, "acme", "acme", "acme", "other", ""), oneOf(random, "ada", "ada", "bea"), oneOf(random, "open", "open", "done")
		changed = append(changed, t)
	}
	return changed
}

// wantLargestWindow checks a window whose spare documents are on a second page.
func wantLargestWindow(w *liveWorld) {
	var many []ticket
	for id := range 1100 {
		many = append(many, revised(id, id%7))
	}
	w.write(many...)
	w.ask(http.MethodGet, "member", "?sort=id").want(w.t, 422)
	for _, caller := range []string{"reader", "member"} {
		f := &searchedWindow{caller: caller, query: "?sort=-revision&limit=1000"}
		f.connect(w)
		w.write(ticket{ID: f.Order[0]})
		if f.next(); !slices.Equal(f.shown(), f.searched(w)) {
			w.t.Errorf("the window of %s differs from the search: %v", caller, f.Order)
		}
	}
}

func TestLiveWindowEvents(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInPostgres)
	w.write(revised(1, 1), revised(2, 2), revised(3, 3))
	w.write(foreign("9"))
	const path = "?status=open&sort=-revision&limit=2"
	f := w.follow("", w.ticketFor("member", path)).want("start [3 2]; put 2; put 3")
	whole := w.follow("member", "?sort=-revision").want("start [3 2 1]; put 1; put 2; put 3")
	before := f.Result
	w.write(foreign("8"))
	w.write(ticket{ID: "3"})
	f.want("remove 3; put 1; order [2 1]")
	whole.want("remove 3; order [2 1]")

	resumed := w.follow("member", path, "Last-Event-ID", before.LastEventID)
	resumed.Documents = before.Documents
	resumed.want("start [2 1]; put 1")
	w.write(ticket{ID: "1"}, ticket{ID: "2"})
	if f.want("remove 1; remove 2; order []"); strings.Contains(f.text.String(), marker) {
		t.Errorf("the stream has hidden values: %s", &f.text)
	}
}

func TestLiveWindowRefusals(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	cached, _ := compileTickets(t, strings.NewReplacer("view: tickets", "view: cached", "search: {}\n", "").Replace(ticketsYAML))
	must(t, w.server.views.Put(&View{Definition: cached, Cache: w.served.Cache}))
	for path, text := range map[string]string{
		"?limit=3": "sort is missing", "?sort=id&limit=0": "from 1 to 1000", "?sort=id&limit=1001": "from 1 to 1000",
		"?sort=": "is empty", "?sort=id,": "a field is missing", "?sort=_score": "sort by a field", "?sort=id&q=a": "cannot search for words",
		"?sort=revison&limit=x": `did you mean \"revision\"?; limit is`, "?sort=id&limt=3": `did you mean \"limit\"`,
		"?sort=id&filter=id:1&status=open": "beside filter=", "/1?sort=id": "unknown query parameter",
		"/v1/live/cached?status=open&sort=id": "no search section",
	} {
		for _, method := range []string{http.MethodGet, http.MethodPost} {
			if got := w.ask(method, "admin", path).want(t, 422); !strings.Contains(string(got.body), text) {
				t.Errorf("%s %s lacks %q: %s", method, path, text, got.body)
			}
		}
	}
	for _, query := range []string{"?sort=%s", "?sort=%s.x&limit=1", "?sort=id&%s=x"} {
		hidden, unknown := w.ask(http.MethodGet, "member", fmt.Sprintf(query, "secret")).want(t, 422), w.ask(http.MethodGet, "member", fmt.Sprintf(query, "secrex"))
		wantSame(t, query, strings.ReplaceAll(hidden.observed(), "secret", "secrex"), unknown.observed())
	}
}

// followedAs is followedInMemory for another definition of the view.
func followedAs(yaml string) liveSink {
	return func(w *liveWorld) *View {
		w.view, _ = compileTickets(w.t, yaml)
		return followedInMemory(w)
	}
}

func TestLiveWindowNeedsAnOrderOfTies(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedAs(ticketsYAML))
	if got := w.ask(http.MethodGet, "admin", "?sort=status").want(t, 422); !strings.Contains(string(got.body), `end the sort with \"id\"`) {
		t.Errorf("got %s", got.body)
	}
	w.follow("admin", "?sort=status,-id").want("start []")
}

func TestLiveLookupByFieldsNamedSortAndLimit(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedAs(`
view: tickets
from: public.support_requests
fields: {id: {as: keyword}, sort: {column: status}, limit: {column: owner}}
search: {}
cache: {lookups: [sort, [sort, limit]]}
`))
	lookups := w.view.Cache().Lookups
	w.writeDocuments(views.Document{
		ID: "1", Body: []byte(`{"id":"1","sort":" a,","limit":"none"}`), Lookups: []string{lookups[0].Value(" a,"), lookups[1].Value(" a,", "none")},
	})
	w.follow("admin", "?sort=%20a,").want("start [1]; put 1")
	w.follow("admin", "?sort=%20a,&limit=none").want("start [1]; put 1")
	w.follow("admin", "?sort=id&limit=5").want("start []")
	w.follow("admin", "?sort=id&limit=5&filter=id:*").want("start [1]; put 1")
}
