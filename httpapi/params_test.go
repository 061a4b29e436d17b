package httpapi

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views/query"
)

// expectation is how a query parameter has to be read.
type expectation struct {
	valid string // a value that is accepted
	wrong string // a value that is refused; "" when every text is one
	empty answer // to an empty value
	twice answer // to two values
	quote answer // to a value in typographic quotes
}

type answer string

const (
	refused answer = ""  // 422 that names the parameter
	taken   answer = "+" // as without the mistake, or as the handler decides
)

// expectations has the expectations of the parameters of GET requests, by name, or by path and name where a name has
// several meanings. Those of a parameter that is not here follow from its description.
var expectations = map[string]expectation{
	"after":                                {valid: "0/20", wrong: "yesterday"},
	"/v1/streams after":                    {valid: "7@order-42", empty: taken, quote: taken},
	"/v1/deadletters/changes after":        {valid: "1-2", wrong: "last", empty: taken},
	"as_of":                                {valid: "2026-01-31T12:00:00Z", wrong: "31.01.2026"},
	"category":                             {valid: "order", quote: taken},
	"class":                                {valid: "permanent", empty: taken, quote: taken},
	"consumer":                             {valid: "billing", wrong: "biling"},
	"correlation_id":                       {valid: "request-1", empty: taken, quote: taken},
	"/v1/deadletters cursor":               {valid: "letter", empty: taken, quote: taken},
	"/v1/events cursor":                    {valid: "65536", wrong: "next", empty: taken},
	"/v1/views/{view} cursor":              {valid: "YQ", wrong: "!", empty: taken},
	"/v1/views/{view}/search cursor":       {valid: base64.RawURLEncoding.EncodeToString([]byte(`{"l":0,"o":0,"t":-62135596800000,"c":"x"}`)), wrong: "!", empty: taken},
	"/v1/views/{view}/{id}/history cursor": {valid: "131072", empty: taken, quote: taken},
	"direction":                            {valid: "backwards", wrong: "up", empty: taken},
	"document":                             {valid: "42", empty: taken, quote: taken},
	"documents":                            {valid: "true", wrong: "yes"},
	"event_id":                             {valid: "e-1", empty: taken, quote: taken},
	"approximate":                          {valid: "true", wrong: "roughly"},
	"exact_total":                          {valid: "true", wrong: "all"},
	"facet_size":                           {valid: "5", wrong: "few", empty: taken},
	"facets":                               {valid: "status,id", empty: taken, twice: taken, quote: taken},
	"fields":                               {valid: "id", wrong: "nonsense", empty: taken, twice: taken},
	"/v1/views/{view} fields":              {valid: "id", wrong: "nonsense"}, // it may be the field of a lookup
	"filter":                               {valid: "status:paid", wrong: "status", empty: taken, twice: taken},
	"from":                                 {valid: "0/20", wrong: "yesterday", empty: taken},
	"/v1/events/stream from":               {valid: "0", wrong: "yesterday"},
	"/v1/streams/{stream} from":            {valid: "3", wrong: "0/20", empty: taken},
	"/v1/views/{view}/{id}/diff from":      {valid: "0/20", wrong: "yesterday"},
	"group_by":                             {valid: "status", empty: taken, twice: taken, quote: taken},
	"highlight":                            {valid: "true", wrong: "all"},
	"id":                                   {valid: "e-1", quote: taken},
	"key":                                  {valid: "42", empty: taken, quote: taken},
	"limit":                                {valid: "5", wrong: "5.5", empty: taken},
	"/v1/live/{view} limit":                {valid: "5", quote: taken}, // it may be the field of a lookup
	"/v1/live/{view} sort":                 {valid: "-id", quote: taken},
	"meaning":                              {valid: "0", wrong: "Inf", empty: taken},
	"min_row_version":                      {valid: "0", wrong: "v3"},
	"min_version":                          {valid: "131072", wrong: "0/20"},
	"projector":                            {valid: "orders.cache", empty: taken, quote: taken},
	"/v1/events/wait projector":            {valid: "orders.cache", quote: taken},
	"q":                                    {valid: "lamp", empty: taken, quote: taken},
	"reason":                               {valid: "too long", empty: taken, quote: taken},
	"single_page":                          {valid: "true", wrong: "2"},
	"since":                                {valid: "2026-01-31T12:00:00Z", wrong: "2026-01-31", empty: taken},
	"/v1/views/{view}/verify/ids sink":     {valid: "cache", wrong: "memory"},
	"size":                                 {valid: "5", wrong: "ten", empty: taken},
	"sort":                                 {valid: "-id", wrong: "-", empty: taken, twice: taken, quote: taken},
	"source":                               {valid: "journal", wrong: "archive", empty: taken},
	"subject":                              {valid: "public.orders/42", empty: taken, quote: taken},
	"table":                                {valid: "public.orders", empty: taken, twice: taken, quote: taken},
	"to":                                   {valid: "0/20", wrong: "tomorrow", empty: taken},
	"/v1/views/{view}/{id}/diff to":        {valid: "0/20", wrong: "tomorrow"},
	"type":                                 {valid: "orders.created", empty: taken, twice: taken, quote: taken},
	"/v1/events/wait type":                 {valid: "orders.created", empty: taken, quote: taken},
	"until":                                {valid: "2026-01-31T12:00:00Z", wrong: "now", empty: taken},
	"view":                                 {valid: "orders", empty: taken, quote: taken},
	"wait":                                 {valid: "0s", wrong: "2", empty: taken},
	"lookup":                               {valid: "7", wrong: "seven"},
}

// described is what the test reads of /openapi.json.
type described struct {
	Paths map[string]map[string]struct {
		Parameters []describedParameter
	}
}

type describedParameter struct {
	Name, In string
	Required bool
	Schema   struct {
		Type      any // a text, or a list of them
		Format    string
		Enum      []string
		MinLength int
	}
}

// derived is the expectation that follows from the description of a parameter, for those that have none of their own.
func (p *describedParameter) derived() expectation {
	e := expectation{valid: "a"}
	switch format := p.Schema.Format; {
	case p.Schema.Type == "integer":
		e = expectation{valid: "5", wrong: "five"}
	case p.Schema.Type == "number":
		e = expectation{valid: "0.5", wrong: "0,5"}
	case p.Schema.Type == "boolean":
		return expectation{valid: "true", wrong: "maybe"}
	case len(p.Schema.Enum) > 0:
		e = expectation{valid: p.Schema.Enum[0], wrong: "nonsense"}
	case format == "wait":
		e = expectation{valid: "0s", wrong: "2"}
	case format == "token", format == "moment", format == "position":
		e = expectation{valid: "0/20", wrong: "yesterday"}
	case format == "date-time":
		e = expectation{valid: "2026-01-31T12:00:00Z", wrong: "2026-01-31"}
	}
	if list, ok := p.Schema.Type.([]any); ok && slices.Contains(list, any("array")) {
		e.twice = taken
	}
	if p.Schema.MinLength == 0 {
		e.empty = taken
	}
	if e.wrong == "" {
		e.quote = taken
	}
	return e
}

// TestEveryParameter makes each mistake that people make with query parameters, with every parameter of every GET
// request that the server describes.
func TestEveryParameter(t *testing.T) {
	registry, err := contracts.Load(contracts.Config{})
	must(t, err)
	set, err := consumers.New(map[string]consumers.Config{"billing": {}}, registry)
	must(t, err)
	w := newWorld(t, func(_ *route.Config, parts *Parts) { parts.Consumers = set })
	appendOrders(t, w, 2)
	w.docs.OnGet = anything
	w.docs.OnLookup = func(string, string, string, int) (query.Page, error) { return query.Page{}, nil }
	w.index.OnSearch = func(query.Query) (*query.Result, error) { return &query.Result{}, nil }
	api := into[described](t, w.get("/openapi.json").want(t, 200))
	ran, used := 0, map[string]bool{}
	for path, operations := range api.Paths {
		parameters, needed := []describedParameter{}, url.Values{}
		for _, p := range operations["get"].Parameters {
			if p.In != "query" {
				continue
			}
			parameters = append(parameters, p)
			key, e := expected(path, &p)
			used[key] = true
			if p.Required || p.Name == "wait" { // no request should wait
				needed.Set(queryName(p.Name), e.valid)
			}
		}
		for _, p := range parameters {
			_, e := expected(path, &p)
			r := parameterRequest{world: w, path: path, name: queryName(p.Name), needed: needed}
			ran += r.try(e)
		}
		r := parameterRequest{world: w, path: path, name: "colour", needed: needed}
		if _, found := operations["get"]; found {
			r.want("unknown", refused, "red")
			ran++
		}
	}
	for key := range expectations {
		if !used[key] {
			t.Errorf("no GET request has the parameter %s", key)
		}
	}
	devstack.Cases(t, ran, "every parameter of every GET route")
	if ran < 300 {
		t.Errorf("only %d cases ran", ran)
	}
}

func expected(path string, p *describedParameter) (key string, e expectation) {
	for _, key := range []string{path + " " + p.Name, p.Name} {
		if e, ok := expectations[key]; ok {
			return key, e
		}
	}
	return "", p.derived()
}

// queryName is the name in a query: lookups are described by one parameter that stands for the fields of the view.
func queryName(name string) string {
	if name == "lookup" {
		return "customer_id"
	}
	return name
}

// parameterRequest is a GET request with one parameter that varies.
type parameterRequest struct {
	world  *world
	path   string
	name   string
	needed url.Values
}

// try makes every mistake with the parameter and returns how many cases ran.
func (r parameterRequest) try(e expectation) int {
	r.want("valid", taken, e.valid)
	r.want("repeated", e.twice, e.valid, e.valid)
	r.want("empty", e.empty, "")
	r.want("surrounding spaces", taken, " "+e.valid+"\n")
	r.want("typographic quotes", e.quote, "“"+e.valid+"”")
	r.misspelt(e.valid)
	if e.wrong == "" {
		return 6
	}
	r.want("wrong type", refused, e.wrong)
	return 7
}

// misspelt repeats the last letter of the name. The answer must have the right one.
func (r parameterRequest) misspelt(value string) {
	query := r.others()
	wrong := r.name + r.name[len(r.name)-1:]
	query.Set(wrong, value)
	status, text := r.send(query)
	if status != http.StatusUnprocessableEntity || !strings.Contains(text, wrong) || !strings.Contains(text, `"`+r.name) {
		r.world.t.Errorf("GET %s?%s: %d, want 422 that names %s and %s: %s", r.path, query.Encode(), status, wrong, r.name, text)
	}
}

// others returns the other parameters that the request needs.
func (r parameterRequest) others() url.Values {
	query := url.Values{}
	for name, values := range r.needed {
		if name != r.name {
			query[name] = values
		}
	}
	return query
}

func (r parameterRequest) want(mistake string, want answer, values ...string) {
	r.world.t.Helper()
	query := r.others()
	query[r.name] = values
	status, text := r.send(query)
	var p route.Problem
	if status == http.StatusUnprocessableEntity {
		must(r.world.t, json.Unmarshal([]byte(text), &p))
	}
	named := len(p.Errors) > 0 && slices.ContainsFunc(p.Errors, func(e *huma.ErrorDetail) bool { return e.Location == "query."+r.name })
	if named != (want == refused) {
		r.world.t.Errorf("%s: GET %s?%s: got %d, refused %v, want %v: %s", mistake, r.path, query.Encode(), status, named, want == refused, text)
	}
}

// send returns the status, and the body of a problem.
func (r parameterRequest) send(query url.Values) (int, string) {
	t := r.world.t
	t.Helper()
	id := "1"
	if query.Has("document_id") {
		id = "-"
	}
	path := strings.NewReplacer("{view}", "orders", "{id}", id, "{projector}", "orders.cache", "{stream}", "order-42", "{table}", "orders").Replace(r.path)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, r.world.http.URL+path+"?"+query.Encode(), nil)
	must(t, err)
	resp, err := r.world.http.Client().Do(req)
	must(t, err)
	defer resp.Body.Close() // a stream has no end
	var body bytes.Buffer
	if resp.StatusCode >= http.StatusBadRequest {
		_, err = body.ReadFrom(resp.Body)
		must(t, err)
	}
	return resp.StatusCode, body.String()
}

// TestQueryForms checks the form in which parameters reach their handler.
func TestQueryForms(t *testing.T) {
	w := newWorld(t, nil)
	var asked query.Query
	w.index.OnSearch = func(q query.Query) (*query.Result, error) {
		asked = q
		return &query.Result{}, nil
	}
	w.get("/v1/views/orders/search?filter=status:paid&filter=id:1,2&sort=-id&sort=status&facets=status,%20id&facets=customer_id&highlight&q=%20a").want(t, 200)
	want := query.Query{
		Text: " a", Size: 20, Highlight: true, Facets: []string{"status", "id", "customer_id"}, Sort: []query.Sort{{Field: "id", Descending: true}, {Field: "status"}},
		Filters: []query.Filter{{Field: "status", Values: []string{"paid"}}, {Field: "id", Values: []string{"1", "2"}}},
	}
	if asked.After = 0; !reflect.DeepEqual(asked, want) {
		t.Errorf("got %+v, want %+v", asked, want)
	}
	// Each value is read by itself: two halves of a quoted text are not one.
	w.get("/v1/views/orders/search?filter=status:%22a&filter=b%22").want(t, 422)
	if w.get("/v1/views/orders/search?filter=(id:1&filter=status:paid&filter=%7Cid:2)"); len(asked.Filters) != 3 {
		t.Errorf("a group spans several parameters: %v", asked.Filters)
	}
	// All problems come at once, in the order of the request.
	p := w.get("/v1/views/orders/search?size=ten&fliter=a:b&after=&q=100%&single_page=true&single_page=true&facet_size=-1").want(t, 422).problem(t)
	var places []string
	for _, e := range p.Errors {
		places = append(places, e.Location)
	}
	slices.Sort(places)
	if !slices.Equal(places, []string{"query.after", "query.facet_size", "query.fliter", "query.q", "query.single_page", "query.size"}) {
		t.Errorf("got %q", places)
	}
	// Requests that change something refuse empty parameters.
	w.do(http.MethodDelete, "/v1/deadletters?view=orders&document=").want(t, 422)
	w.do(http.MethodPost, "/v1/deadletters/redrive?projector=&all=true").want(t, 422)
	w.do(http.MethodPost, "/v1/apply?dry_run=").want(t, 422)
}

// TestTokensOfShells sends tokens as shells and programs send them.
func TestTokensOfShells(t *testing.T) {
	w := newWorld(t, nil)
	w.docs.OnGet = anything
	w.docs.OnLookup = func(string, string, string, int) (query.Page, error) { return query.Page{}, nil }
	w.cache.Advance(0x20, 9)
	for query, status := range map[string]int{
		"after=0/20":                      200,
		"after=%200/20%0A":                200, // as psql prints it without -A
		"after=":                          422, // as it is when psql has failed
		"after":                           422,
		"after=&wait=0s":                  422,
		"after=0/1&after=FF/0":            422,
		"after=0/1&wait=0s&wait=0s":       422,
		"min_version=":                    422,
		"min_row_version=":                422,
		"as_of=":                          422,
		"after=FF/0&wait=0s":              504,
		"as_of=2026-01-31T12:00:00+02:00": 501, // the plus sign is a space there
	} {
		w.get("/v1/views/orders/1?"+query).want(t, status)
	}
	w.get("/v1/views/orders?customer_id=7&after=").want(t, 422)
	w.get("/v1/views/orders?customer_id=7&after=0/20").want(t, 200)
	w.get("/v1/views/orders/search?after=").want(t, 422)
}
