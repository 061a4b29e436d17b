package views

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func TestAlphabeticalIsRefused(t *testing.T) {
	const head = "view: v\nfrom: t\n"
	things := table(1, 1, "t", "*id int", "name text", "mail citext", "loose text")
	things.Columns[3].Type.Collation = row.Collation{Locale: "und-u-ks-level2", ICU: true, Nondeterministic: true}
	const searched = "fields: {id: , name: , mail: , loose: , words: {column: name, as: text}}\nsearch:\nalphabetical: "
	for text, want := range map[string]string{
		searched + "[name]":                                "must map fields",
		searched + "{name: }":                              "must be a word",
		searched + "{name: swedish}":                       "such as en, de or sv",
		searched + "{name: en-u-kf-upper}":                 "option kf",
		searched + "{names: en}":                           `did you mean "name"`,
		searched + "{id: en}":                              "is no text",
		searched + "{words: en}":                           "not indexed as a whole text",
		searched + "{loose: en}":                           "nondeterministic",
		"fields: [name]\ncache:\nalphabetical: {name: en}": "cannot be searched",
	} {
		if _, err := compileWith(head+text, []*row.Schema{things}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\n got %v\nwant %s", text, err, want)
		}
	}
}

func TestAlphabeticalReplacesTheCollation(t *testing.T) {
	for schema, shape := range map[string]string{"public": "union: {a: {from: t, fields: [x]}, b: {from: t, fields: [x]}}", "t_1": "schemas: {like: t_*}\nfrom: t\nfields: [x]"} {
		hashes := map[string]bool{}
		for section, want := range map[string]string{"": "en_US", "alphabetical: {x: de}": "de", "alphabetical: {x: sv}": "sv"} {
			v := mustCompileWith(t, "view: v\nsearch:\n"+shape+"\n"+section, tableWithColumn(1, schema, collatedText("en_US")))
			if got := fieldAt(v.Fields(), "x").SQL.Type.Collation.Locale; got != want || hashes[v.Hash()] {
				t.Errorf("%s with %q: the locale is %s, and the hash is that of another order: %t", shape, section, got, hashes[v.Hash()])
			}
			hashes[v.Hash()] = true
		}
	}
}
