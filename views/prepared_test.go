package views

import (
	"slices"
	"strings"
	"testing"
)

func TestFirstRuleChangesASearchedView(t *testing.T) {
	const byID, all = "access: [{rule: own, rows: {id: user.id}, fields: [id]}]\n", "access: [{rule: any, rows: all, fields: all}]\n"
	for _, text := range []string{
		ruledView,
		"view: v\nfrom: orders\nfields: [id]\npostgres: {}\n",
		"view: v\nunion: {a: {from: orders, fields: [id]}, b: {from: customers, fields: [id]}}\nsearch: {}\n",
		"view: v\nschemas: {like: \"pub*\"}\nfrom: orders\nfields: [id]\nsearch: {}\n",
	} {
		without, with := compileView(t, text), compileView(t, byID+text)
		added := slices.DeleteFunc(slices.Clone(with.Outline()), func(l Line) bool { return slices.Contains(without.Outline(), l) })
		if without.Prepared() || !with.Prepared() || with.Hash() == without.Hash() || len(added) != 1 || added[0].Path != "access" {
			t.Errorf("the first rule adds %+v to\n%s", added, text)
		}
		stored, err := ParseStored("stored", with.Stored())
		if err != nil || stored[0].Rules() != nil {
			t.Fatalf("%v in\n%s", err, with.Stored())
		}
		again, err := Compile(stored, catalog)
		if err != nil {
			t.Fatal(err)
		}
		for _, same := range []*View{again[0], compileView(t, text+all), compileView(t, text+"access: prepared")} {
			if same.Hash() != with.Hash() || same.Stored() != with.Stored() || !slices.Equal(same.Outline(), with.Outline()) {
				t.Errorf("got\n%s\nwant\n%s", same.Stored(), with.Stored())
			}
		}
		if fixed, err := with.Fixed("then"); err != nil || fixed.Prepared() {
			t.Errorf("a view as of a moment is prepared, or: %v", err)
		}
	}
}

func TestPreparedViewRefuses(t *testing.T) {
	const rule = "\naccess: [{rule: own, rows: {status: user.id}, fields: all}]"
	for rest, want := range map[string]string{
		"[status]\nsearch: {dynamic: true}" + rule:                                              "search.dynamic is true",
		"[status]\nsearch: {dynamic: runtime}\naccess: prepared":                                "search.dynamic is runtime",
		"[status]\nsearch: {mappings: {a: {properties: {b: {dynamic: true}}}}}" + rule:          `dynamic in the mapping of "a.b"`,
		"[id, status]\nsearch: {mappings: {id: {copy_to: status}}}" + rule:                      `"id" has copy_to`,
		"[status]\nsearch: {mappings: {a: {type: alias, path: status}}}" + rule:                 `"a" has type: alias`,
		"[id, status]\nsearch: {mappings: {id: {fields: {x: {type: long, script: s}}}}}" + rule: `"id.x" has script`,
		"{status: , \"s*\": {column: id}}\nsearch: {}" + rule:                                   "as a pattern",
		"{status: , _lanternist: {column: id}}\nsearch: {}" + rule:                              "needs the name",
		"{status: {as: long}}\nsearch: {}" + rule:                                               "because of as: long",
		"{status: {as: none}}\npostgres: {}" + rule:                                             "because of as: none",
		"[status]\ncache: {}\naccess: prepared":                                                 "has no effect",
	} {
		defs, err := Parse("v.yaml", []byte("view: v\nfrom: orders\nfields: "+rest))
		if err == nil {
			_, err = Compile(defs, catalog)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", rest, err, want)
		}
	}
}
