package reads

import (
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

func TestFilterValuesFollowTheColumnType(t *testing.T) {
	const oidChar = 1042
	char := func(n int32) row.Type {
		return row.Type{OID: oidChar, Mod: n + 4, Name: "character", Class: row.String}
	}
	element := row.Type{OID: oidChar, Mod: -1, Name: "character", Class: row.String}
	schema := &row.Schema{OID: 16500, Namespace: "public", Name: "parts", Key: []int{0}, Identity: 'd', Columns: []row.Column{
		{Name: "id", Type: row.Type{OID: 23, Mod: -1, Name: "integer", Class: row.Int}, NotNull: true},
		{Name: "uid", Type: row.Type{OID: 2950, Mod: -1, Name: "uuid", Class: row.UUID}},
		{Name: "ch", Type: char(5)},
		{Name: "wide", Type: char(600_000)},
		{Name: "codes", Type: row.Type{OID: 1014, Mod: 7, Name: "character[]", Class: row.Array, Elem: &element}},
		{Name: "code", Type: row.Type{OID: 16400, Mod: 8, Name: "public.code", Base: "character", Class: row.String}},
		{Name: "opens", Type: row.Type{Mod: -1, Name: "public.hour", Base: "time without time zone", Class: row.Time}},
		{Name: "lasts", Type: row.Type{Mod: -1, Name: "interval", Class: row.Interval}},
		{Name: "host", Type: row.Type{Mod: -1, Name: "inet", Class: row.Network}},
		{Name: "note", Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}},
	}}
	// The sinks convert the values of a field with Field.SQL. A field with a normalizer has none.
	defs, err := views.Parse("parts.yaml", []byte(`
view: parts
from: parts
fields:
  uid:
  ch:
  wide:
  codes:
  note:
  code:
  opens:
  lasts:
  host:
  number: {column: ch, as: integer}
  mapped: {column: ch}
  items: {many: parts, on: {id: id}, fields: {uid: , ch: }}
  uids: {many: parts, on: {id: id}, value: uid}
  plain: {column: ch}
search:
  mappings:
    mapped: {type: integer}
    uid: &own {normalizer: lowercase}
    items: {properties: {ch: {type: long}, uid: *own}}
    ch: {fields: {keyword: *own}}
    wide: *own
    codes: *own
    code: *own
    opens: *own
    lasts: *own
    host: *own
    uids: *own`))
	must(t, err)
	compiled, err := views.Compile(defs, []*row.Schema{schema})
	must(t, err)
	w := newWorld(t, nil)
	must(t, w.server.views.Put(&View{Definition: compiled[0], Search: &SearchSink{Documents: w.index, Projector: w.search}}))
	var got []string
	w.index.OnSearch = func(q query.Query) (*query.Result, error) {
		got = query.Leaves(q.Filters...)[0].Values
		return &query.Result{}, nil
	}
	const lower, upper = "c4ca4238-a0b9-2382-0dcc-509a6f75849b", "C4CA4238-A0B9-2382-0DCC-509A6F75849B"
	for filter, want := range map[string][]string{
		"uid:" + upper: {lower, upper}, "-uid:none," + upper: {"none", lower, upper}, "uid:" + lower: {lower},
		"items.uid:" + upper: {lower, upper}, "uids:" + upper: {lower, upper}, "note:" + upper: {upper},
		"ch:ab": {"ab   ", "ab"}, "ch.keyword:é": {"é    ", "é"}, `ch:"ab   "`: {"ab   "}, "codes:a": {"a  ", "a"},
		"code:ab": {"ab  ", "ab"}, "opens:9:00": {"09:00:00", "9:00"}, `lasts:"90 minutes"`: {"01:30:00", "90 minutes"}, "host:10.0.0.1/32": {"10.0.0.1", "10.0.0.1/32"},
		"(ch:ab | uid:none)": {"ab   ", "ab"}, "-items{uid:" + upper + "}": {lower, upper},
		"ch:ab*": {"ab"}, "ch>ab": {"ab"}, "number:12": {"12"}, "mapped:12": {"12"}, "items.ch:12": {"12"}, "unknown:a": {"a"}, "plain:ab": {"ab"},
		"ch:a" + strings.Repeat(",a", query.FilterValuesMax-1): slices.Repeat([]string{"a    "}, query.FilterValuesMax),
	} {
		if w.get("/v1/views/parts/search?filter="+url.QueryEscape(filter)).want(t, 200); !slices.Equal(got, want) {
			t.Errorf("%.80s: searched for %q, want %q", filter, got, want)
		}
	}
	w.get("/v1/views/parts/search?filter=wide:a,b").want(t, 422)
}
