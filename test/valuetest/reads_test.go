package valuetest_test

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// engine answers searches. Its name begins those of its uses.
type engine string

const (
	inPostgres      engine = "pg"
	inElasticsearch engine = "es"
	inLive          engine = "live"
)

// readChecks has one view with the fields of all subjects of a batch, and with their lookups and rules that are accepted.
type readChecks struct {
	*api
	lookups, ruled []*subject
	view           *views.View
	lines          string // of view, after its head
	docs           []views.Document
}

// tryReads tries the uses whose results are answers of the API.
func (b *batch) tryReads() {
	r := &readChecks{api: newAPI(b)}
	subjects := slices.DeleteFunc(slices.Clone(b.subjects), func(s *subject) bool { return b.shown[s] == nil })
	for _, s := range subjects {
		r.tryIDs(s)
	}
	r.compileAll(subjects)
	r.servePostgres(r.view, r.docs)
	for _, s := range r.lookups {
		r.tryLookups(s)
	}
	for _, s := range r.ruled {
		r.tryRules(s, "rule", r.granted)
	}
	r.trySearches(inPostgres, subjects)
	r.serveLive(r.view, r.docs)
	r.trySearches(inLive, subjects)
	r.serveElasticsearch(r.view, r.docs)
	r.trySearches(inElasticsearch, subjects)
}

func readView(subjects, lookups, ruled []*subject) string {
	text := "from: things\nsearch: {}\nfields:\n  id:\n"
	for _, s := range subjects {
		text += "  " + s.definition() + "\n"
	}
	text += "cache:\n  lookups:\n  - id\n"
	for _, s := range lookups {
		text += "  - " + s.field() + "\n"
	}
	if len(ruled) > 0 {
		text += "access:\n"
	}
	for _, s := range ruled {
		text += fmt.Sprintf("- {rule: %[1]s, when: has(user.%[1]s), rows: {%[1]s: user.%[1]s}, fields: all}\n", s.field())
	}
	return text
}

func (r *readChecks) compileAll(subjects []*subject) {
	for _, s := range subjects {
		one := []*subject{s}
		if _, err := r.compile("things", readView(one, one, nil)); err != nil {
			r.record(s, "lookup", false, err)
		} else {
			r.lookups = append(r.lookups, s)
		}
		if _, err := r.compile("things", readView(one, nil, one)); err != nil {
			for _, use := range []string{"rule", "pg-rule", "es-rule"} {
				r.record(s, use, false, err)
			}
		} else {
			r.ruled = append(r.ruled, s)
		}
	}
	var err error
	r.lines = readView(subjects, r.lookups, r.ruled)
	r.view, err = r.compile("things", r.lines)
	must(r.t, err)
	r.docs, err = r.compose(r.view, false)
	must(r.t, err)
	r.rules = rules.New(r.view.Declared().Rules())
}

// tryIDs reads the documents of a table whose primary key has the subject's type, by the asked values and by the texts
// that Postgres has for them.
func (r *readChecks) tryIDs(s *subject) {
	if !slices.ContainsFunc(r.catalog, func(t *row.Schema) bool { return t.Name == s.keyedTable() }) {
		return
	}
	lines := "from: " + s.keyedTable() + "\nfields: {id: }\ncache: {}"
	v, err := r.compile("keyed", lines)
	var docs []views.Document
	if err == nil {
		docs, err = r.compose(v, false)
	}
	if err != nil {
		r.record(s, "id", false, err)
		return
	}
	r.serve(v, byID{docs: docs}, nil)
	for i, value := range r.asked(s) {
		for use, id := range map[string]string{"id": r.printed(s, value), "id-as-written": value} {
			if id == "" {
				continue
			}
			var doc struct{ ID int }
			err := r.get("keyed/"+url.PathEscape(id), nil, &doc)
			got := []int{doc.ID}
			isExact := slices.ContainsFunc(docs, func(d views.Document) bool { return d.ID == id })
			if errors.Is(err, errNoDocument) {
				got, err = nil, nil
			}
			sql := "SELECT id FROM " + s.keyedTable() + " a WHERE $a = " + s.sqlLiteral(id)
			err = r.judgeIDs(s, "", "the id "+id, got, err, sql)
			if errors.Is(err, errOtherThings) && got == nil && !isExact && hasFinding(v, lines, "", views.InexactIDs, "from:") {
				err = fmt.Errorf("%w: %w", errFound, err)
			}
			r.record(s, use, i >= askedAlways, err)
		}
	}
}

func (r *readChecks) tryLookups(s *subject) {
	for i, value := range r.sought(s) {
		got, err := r.list("things", url.Values{s.field(): {value}}, nil)
		slices.Sort(got)
		r.record(s, "lookup", i >= askedAlways, r.judgeIDs(s, "", "a lookup of "+value, got, err, selectThings(s, "=", value)))
	}
}

// sought returns the values that searches ask for.
func (r *readChecks) sought(s *subject) []string {
	if s.elements != nil {
		return s.elements
	}
	return r.asked(s)
}

// printed returns the text that Postgres has for a value in the subject's column.
func (r *readChecks) printed(s *subject, value string) string {
	rows, err := r.query("SELECT " + s.sqlLiteral(value) + "::" + s.declared)
	must(r.t, err)
	return rows[0][0]
}

// selectThings returns the query for a condition. In an array, any element may meet it.
func selectThings(s *subject, operator, value string) string {
	if s.elements != nil {
		return "SELECT id FROM things a WHERE EXISTS (SELECT FROM " + s.elementsInSQL() + " e WHERE e " + operator + " " + sqlString(value) + ") ORDER BY id"
	}
	return "SELECT id FROM things a WHERE $a " + operator + " " + s.sqlLiteral(value) + " ORDER BY id"
}

func (r *readChecks) trySearches(e engine, subjects []*subject) {
	for _, s := range subjects {
		r.tryFilters(e, s, "filter", ":", "=")
		r.tryFilters(e, s, "range", "<", "<")
		if r.whole {
			r.tryFilters(e, s, "range", ">=", ">=")
		}
		if e == inLive {
			continue
		}
		r.trySort(e, s, s.field(), "ASC")
		r.trySort(e, s, "-"+s.field(), "DESC")
		if slices.Contains(r.ruled, s) {
			r.tryRules(s, string(e)+"-rule", func(claims map[string]any) ([]int, error) { return r.search(url.Values{}, claims) })
		}
	}
}

// trySort sorts the things. In a search, nulls are last in both directions, and an array counts as its first element in
// that order.
func (r *readChecks) trySort(e engine, s *subject, key, direction string) {
	value, direction := "$a", " "+direction+" NULLS LAST"
	if s.elements != nil {
		value = "(SELECT e FROM " + s.elementsInSQL() + " e ORDER BY e" + direction + " LIMIT 1)"
	}
	got, err := r.search(url.Values{"sort": {key + ",id"}}, nil)
	r.record(s, string(e)+"-sort", false, r.judgeIDs(s, e, "sort="+key, got, err, "SELECT id FROM things a ORDER BY "+value+direction+", id"))
}

func (r *readChecks) tryFilters(e engine, s *subject, use, operator, sqlOperator string) {
	for i, value := range r.sought(s) {
		condition := s.field() + operator + filterString(value)
		got, err := r.search(url.Values{"filter": {condition}}, nil)
		slices.Sort(got)
		optional := i >= askedAlways || operator == ">=" // not every run tries these
		r.record(s, string(e)+"-"+use, optional, r.judgeIDs(s, e, "filter="+condition, got, err, selectThings(s, sqlOperator, value)))
	}
}

// tryRules reads the things of callers whose claims have the asked values. A claim that is no value is refused.
func (r *readChecks) tryRules(s *subject, use string, read func(claims map[string]any) ([]int, error)) {
	for i, value := range r.sought(s) {
		claims := map[string]any{s.field(): value}
		grant, ok := r.rules.Grant(r.view, claims)
		if !ok {
			r.t.Fatalf("no rule applies to %v", claims)
		}
		got, err := read(claims)
		if why := grant.Empty(); why != nil && len(got) == 0 {
			err = fmt.Errorf("%w: %w", errRefused, why)
		}
		slices.Sort(got)
		r.record(s, use, i >= askedAlways, r.judgeIDs(s, "", "the claim "+value, got, err, selectThings(s, "=", value)))
	}
}

// granted returns the things that a caller may read by id.
func (r *readChecks) granted(claims map[string]any) (ids []int, _ error) {
	grant, _ := r.rules.Grant(r.view, claims)
	for _, doc := range r.docs {
		if grant.Matches(doc.Body) {
			ids = append(ids, r.integer(doc.ID))
		}
	}
	return ids, nil
}

func (r *readChecks) search(parameters url.Values, claims map[string]any) ([]int, error) {
	parameters.Set("size", "100")
	parameters.Set("single_page", "true")
	return r.list("things/search", parameters, claims)
}

// list returns the ids of the documents in an answer.
func (r *readChecks) list(path string, parameters url.Values, claims map[string]any) (ids []int, err error) {
	var answer struct{ Documents []struct{ ID string } }
	err = r.get(path+"?"+parameters.Encode(), claims, &answer)
	for _, doc := range answer.Documents {
		ids = append(ids, r.integer(doc.ID))
	}
	return ids, err
}

var errOtherThings = errors.New("other things than in Postgres")

// judgeIDs compares the result of a request with that of a query. e is "" unless the request is a filter or a sort.
func (r *readChecks) judgeIDs(s *subject, e engine, request string, got []int, failure error, sql string) error {
	if failure != nil {
		return fmt.Errorf("%s: %w", request, failure)
	}
	// Only the word for the column is replaced, because values may have a dollar sign.
	rows, err := r.query(strings.Replace(sql, "$a", s.inSQL("a."+s.column()), 1))
	if err != nil {
		return err
	}
	var want []int
	for _, texts := range rows {
		want = append(want, r.integer(texts[0]))
	}
	if !slices.Equal(got, want) {
		return r.explain(s, e, got, want, fmt.Errorf("%s: %w: got %v, want %v\n%s", request, errOtherThings, got, want, r.legend(s)))
	}
	return nil
}
