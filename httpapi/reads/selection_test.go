package reads

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
)

var ticketSinks = map[string]ticketSink{"memory": inMemory, "redis": inRedis, "postgres": inPostgres, "elasticsearch": inElasticsearch}

// readPaths returns the kinds of reads that the sinks of a world answer. A parameter may follow each.
func (w *ruledWorld) readPaths(id string) []string {
	paths, v := []string{"/" + id + "?", "/" + id + "?after=0/20&wait_for=mirror&"}, w.server.views.Own("tickets")
	if v.Cache != nil {
		paths = append(paths, "?status=open&")
	}
	if v.Search != nil {
		paths = append(paths, "/search?single_page&")
	}
	return paths
}

func TestFieldsCutDocuments(t *testing.T) {
	for name, sink := range ticketSinks {
		t.Run(name, func(t *testing.T) {
			w := newRuledWorld(t, sink, ticketsOf(adas("1")))
			for _, path := range w.readPaths("1") {
				for _, caller := range []string{"admin", "member"} {
					if body := string(w.as(caller, path+"fields=revision,+note").want(t, 200).body); !strings.Contains(body, `{"note":"note 1","revision":3}`) {
						t.Errorf("%s as %s: %s", path, caller, body)
					}
				}
				hidden := w.as("member", path+"fields=note,secret").want(t, 422).observed()
				wantSame(t, path, hidden, strings.ReplaceAll(w.as("member", path+"fields=note,secreu").observed(), "secreu", "secret"))
				w.as("admin", path+"fields=note.keyword").want(t, 422)
				w.as("admin", path+"fields=id"+strings.Repeat(",id", selectedPathsMax-1)).want(t, 200)
				w.as("admin", path+"fields=id"+strings.Repeat(",id", selectedPathsMax)).want(t, 422)
			}
		})
	}
}

func TestFieldsChangeTheETag(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1")))
	tag := w.as("member", "/1?fields=id,note").want(t, 200).Header.Get("ETag")
	for query, status := range map[string]int{"fields=note&fields=id,id": 304, "fields=id": 200, "": 200, "fields=id,note&min_row_version=3": 304} {
		w.as("member", "/1?"+query, "If-None-Match", tag).want(t, status)
	}
	w.as("member", "/1?fields=id,note", "If-None-Match", w.as("member", "/1").Header.Get("ETag")).want(t, 200)
}

func TestPathsOfFields(t *testing.T) {
	json := row.Type{Class: row.JSON}
	fields := []views.Field{
		{Name: "name", Type: row.Type{Class: row.String}}, {Name: "data", Type: json}, {Name: "logs", Type: row.Type{Class: row.Array, Elem: &json}},
		{Name: "items", Many: true, Children: []views.Field{{Name: "sku"}, {Name: "extra", Type: json}}},
	}
	const document = `{"name":"a","data":{"n":1.50,"o":{"p":1,"q":2}},"logs":[{"a":1},2,null],"items":[{"sku":"A","extra":{"x":1}},{"sku":"B","extra":null}]}`
	for paths, want := range map[string]string{
		"data.n,name": `{"name":"a","data":{"n":1.50}}`, "data.o.q,data.o": `{"data":{"o":{"p":1,"q":2}}}`, "data.absent,data.n.x": `{"data":{}}`,
		"items.sku": `{"items":[{"sku":"A"},{"sku":"B"}]}`, "items.extra.x": `{"items":[{"extra":{"x":1}},{"extra":null}]}`,
		"logs.a": `{"logs":[{"a":1},null]}`, "name.x": "", "items.price": "", "items.": "", "data.": "", ".name": "",
	} {
		got, list := "", strings.Split(paths, ",")
		if hasPath(fields, list[0]) {
			got = string(rules.Select(list).Project([]byte(document)))
		}
		wantSame(t, paths, got, want)
	}
}

func TestFieldsKeepDistancesAndHighlights(t *testing.T) {
	near, err := query.ParseNear("place:1,2", "")
	must(t, err)
	answer := &searchbox.Answer{Corrected: "sofa", Result: &query.Result{}}
	answer.Hits = []query.Hit{{Source: []byte(`{"id":1,"name":"sofa","place":{"lat":1,"lon":2}}`), Highlight: map[string][]string{"name": {"<em>sofa</em>"}}}}
	body := searchAnswer(answer, &query.Query{Near: near}, rules.Select([]string{"id"}))
	if hit := body.Documents[0]; string(hit.Document) != `{"id":1}` || hit.Distance == nil || len(hit.Highlight) != 1 || body.Corrected != "sofa" {
		t.Errorf("the answer is %+v", body)
	}
}

func TestLookupByFieldCalledFields(t *testing.T) {
	w := newRuledWorld(t, func(w *ruledWorld) *View {
		v, _ := compileTickets(t, "view: tickets\nfrom: public.support_requests\nfields: {id: , fields: {column: note}}\ncache: {lookups: [fields]}")
		echo := func(_, value, _ string, _ int) (query.Page, error) {
			return query.Page{Documents: []query.Document{{ID: "1", Body: fmt.Appendf(nil, `{"id":"1","fields":%q}`, value)}}}, nil
		}
		return &View{Definition: v, Cache: &CacheSink{Documents: &apitest.Documents{OnLookup: echo}, Projector: w}}
	}, nil)
	for _, value := range []string{"id", " a, b ,", strings.Repeat("x,", 200)} {
		page := into[lookupBody](t, w.as("admin", "?fields="+url.QueryEscape(value)).want(t, 200))
		wantSame(t, "the document", string(page.Documents[0].Document), fmt.Sprintf(`{"id":"1","fields":%q}`, value))
	}
	w.as("admin", "?fields=").want(t, 422)
}

// TestNonInterferenceOfFields is TestNonInterference for the parameter fields.
func TestNonInterferenceOfFields(t *testing.T) {
	seed := testplan.Seed(t)
	for name, sink := range ticketSinks {
		t.Run(name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			visible := visibleTickets(random)
			one, two := newRuledWorld(t, sink, withHidden(random, visible)), newRuledWorld(t, sink, withHidden(random, visible))
			for range 100 {
				caller := oneOf(random, "member", "guest")
				fields := oneOf(random, "id", "status") + "," + oneOf(random, "id", "status", "note", "revision", "secret", "secret.a", "owner")
				path := oneOf(random, one.readPaths(strconv.Itoa(random.IntN(ticketIDs)))...)
				observe := func(w *ruledWorld) string {
					if strings.HasPrefix(path, "/search") {
						seen, _ := w.searchAs(caller, url.Values{"fields": {fields}, "size": {"8"}})
						return seen
					}
					return w.as(caller, path+"wait=0s&fields="+fields).observed()
				}
				if a, b := observe(one), observe(two); a != b || strings.Contains(a, marker) {
					t.Fatalf("%s reads %sfields=%s:\none %s\ntwo %s", caller, path, fields, a, b)
				}
			}
		})
	}
}
