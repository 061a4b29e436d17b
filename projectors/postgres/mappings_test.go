package postgres

import (
	"slices"
	"strings"
	"testing"
)

func TestMappings(t *testing.T) {
	l := liveWith(t, tableView(t, "id integer, price text, note text, title text, extra jsonb", `
fields:
  price:
  note:
  title:
  extra:
  big: {cel: "row.id > 1 ? null : dyn(1)"}
  other: {one: public.t, on: {id: id}, fields: {price: , note: }}
  off: {one: public.t, on: {id: id}, fields: {note: }}
search:
  mappings:
    price: {type: integer}
    note: {type: keyword, index: false, doc_values: false}
    other: {properties: {price: {type: long}}}
    other.note: {index: false}
    off: {enabled: false}
`), `{"price":"10","note":"red","title":"lamp","other":{"price":"10","note":"blue"},"off":{"note":"green"}}`, `{"price":"9","other":{"price":"9"}}`)
	l.want(map[string]string{
		"filter=price>9": "1", "sort=price": "2 1", "sort=other.price": "2 1", "q=red | blue | green": "", "q=lamp": "1", "filter=other.note:blue": "1",
		"filter=note:red": "422 cannot be compared", "sort=off.note": "422 is not indexed",
		"sort=big": `422 "big" is not indexed: give it a type with "as"`, "filter=extra.a:1": "422 is not indexed", "filter=absent:1": "422 has no field",
	})
	if got := ask(t, l.client.pool, "SELECT note, off_note FROM lanternist_views.t WHERE _id = '1'"); got != "red|green" {
		t.Errorf("the SQL view has %s", got)
	}
}

func TestFlattened(t *testing.T) {
	deep := strings.Repeat(`{"a":`, 25) + "1" + strings.Repeat("}", 25)
	for _, section := range []string{"", "\npostgres: {indexes: [attrs]}"} {
		liveWith(t, tableView(t, "id integer, attrs jsonb, pairs hstore", "fields: {id: , attrs: {as: flattened}, pairs: , "+
			"other: {one: public.t, on: {id: id}, fields: {id: }}}\nsearch: {mappings: {other: {type: flattened}}}"+section),
			`{"attrs":{"color":"red","size":{"w":10,"h":[1,true,null]},"empty":{}},"pairs":{"k":"v","none":null},"other":{"id":7}}`,
			`{"attrs":[{"color":"blue","size.w":9}, {"color": "red"}]}`, `{"attrs":{"color":"Red","deep":`+deep+`}}`, `{"attrs":null,"pairs":{}}`,
		).want(map[string]string{
			"filter=attrs.color:red": "1 2", "filter=attrs:true,blue": "1 2", "filter=attrs.color:R*": "3", "filter=attrs.size.w>5": "1 2", "filter=attrs:*": "1 2 3",
			"filter=attrs.size:*": "", "filter=pairs.k:v -pairs.none:*": "1", "filter=other.id:7": "1", "filter=_ignored:attrs": "3", "filter=-attrs.color:red": "3 4",
			"sort=attrs.color": "3 2 1 4", "facets=attrs.color": `"red"=2 "Red"=1 "blue"=1`, "facets=attrs.size.h": `"1"=1 "true"=1`,
		})
	}
}

func TestOmissions(t *testing.T) {
	var got []string
	for _, omission := range Omissions(tableView(t, "id integer, code text, name text, place text, extra jsonb", `
fields: {id: , code: , name: , place: , extra: , items: {many: public.t, on: {id: id}, fields: {id: }}}
postgres: {indexes: [id, extra]}
search:
  dynamic: true
  mappings:
    id: {type: keyword, index: false}
    code: {type: keyword, normalizer: lowercase, null_value: x}
    name: {fields: {keyword: {type: keyword}}}
    place: {type: geo_point}
    extra: {properties: {a: {type: long}}}
    items: {type: nested}
`)) {
		got = append(got, omission.What)
	}
	want := []string{
		`Postgres ignores normalizer, null_value in the mapping of "code"`, `Postgres ignores type in the mapping of "extra.a"`,
		"Postgres ignores search.dynamic", `postgres.indexes names "extra", which has no column`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFlattenedPathsCountOnce(t *testing.T) {
	for _, value := range []string{"1", "null", "{}"} {
		for members, want := range map[int]bool{1020: true, 1028: false} { // of 16 KiB each
			object := `{"` + strings.Repeat("a", 16<<10) + `":{` + strings.Repeat(`"b":`+value+",", members) + `"c":1}}`
			if whole := flatten([]byte(object), func(string, string, bool) {}); whole != want {
				t.Errorf("%d times %s: whole is %t", members, value, whole)
			}
		}
	}
}
