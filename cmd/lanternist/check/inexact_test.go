package check

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

func TestOneNoteNamesTheInexactLinesOfAView(t *testing.T) {
	table := &row.Schema{OID: 1, Namespace: "public", Name: "offers", Key: []int{0}, Columns: []row.Column{
		{Name: "id", Type: row.Type{Name: "integer", Class: row.Int, Mod: -1}},
		{Name: "price", Type: row.Type{Name: "numeric", Class: row.Numeric, Mod: 12<<16 | 2 + 4}},
		{Name: "amount", Type: row.Type{Name: "numeric", Class: row.Numeric, Mod: -1}},
		{Name: "at", Type: row.Type{Name: "timestamp with time zone", Class: row.TimestampTZ, Mod: -1}},
		{Name: "name", Type: row.Type{Name: "public.citext", Class: row.String, Mod: -1}},
		{Name: "ends", Type: row.Type{Name: "date", Class: row.Date, Mod: -1}},
	}}
	const all = "fields:\n  price:\n  amount:\n  at:\n  name:\n"
	for lines, want := range map[string]string{
		all + "search: {}": "numbers of over 15 digits (line 5), " +
			"fractions of a millisecond (line 6), long texts (line 7), facets of equal values in several spellings (line 7)",
		all + "postgres: {}":          "long texts (line 7), facets of equal values in several spellings (line 7)",
		"fields: [price]\nsearch: {}": "",
		all + "cache: {}":             "",
		"fields: {at: {as: date_nanos}, amount: {as: keyword}, name: {as: text}}\nsearch: {}": "",
		`fields: {open: {cel: "string(row.ends) == 'infinity'"}}` + "\nsearch: {}":            "",
	} {
		defs, err := views.Parse("v.yaml", []byte("view: v\nfrom: public.offers\n"+lines))
		if err != nil {
			t.Fatal(err)
		}
		compiled, err := views.Compile(defs, []*row.Schema{table})
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, note := range inexactNotes(compiled, true) {
			got += strings.TrimPrefix(note.What, "v.yaml: reads of view v can differ from SQL for ")
		}
		if got != want {
			t.Errorf("%s\ngot  %q\nwant %q", lines, got, want)
		}
	}
}
