package views

import (
	"fmt"
	"strings"
	"testing"
)

func TestEditionRebuildsOnlyWhatItChanges(t *testing.T) {
	for rest, same := range map[string]bool{
		"from: orders, fields: [id, status]":                            true,
		"from: orders, group_by: [status], fields: [status]":            true,
		"from: orders, fields: {e: {cel: row.total / 100}}":             true,
		"from: orders, fields: {e: {cel: 7 / row.id}}":                  true,
		"from: orders, fields: {e: {cel: 7 / row.total}}":               false,
		"from: orders, fields: [id], edition: 2026":                     false,
		"union: {a: {from: orders, fields: [status]}}":                  true,
		"union: {a: {from: orders, fields: {e: {cel: 7 / row.total}}}}": false,
	} {
		defs, err := Parse("v.yaml", []byte("{view: v, search: , "+rest+"}"))
		if err != nil {
			t.Fatal(err)
		}
		defs[0].UseEdition(2027)
		list, err := Compile(defs, catalog)
		if err != nil {
			t.Fatal(err)
		}
		if got := list[0].Renews(compileView(t, "{view: v, search: , values: sql, "+rest+"}")); got != same {
			t.Errorf("%s: it keeps the documents of values: sql: %t", rest, got)
		}
		if stored := compileView(t, list[0].Source()); !stored.Renews(list[0]) {
			t.Errorf("%s: its source is another view: %s", rest, stored.Source())
		}
	}
}

func TestEditionNamesUnequalNulls(t *testing.T) {
	for where, want := range map[string]string{
		"row.status != 'draft'":                       "row.status is null",
		"'draft' != doc.status":                       "doc.status is null",
		"row.customer_id != 1.5":                      "row.customer_id is null",
		"row.status != 'draft' && row.status != null": "",
		"row.status != 'draft' || row.status == null": "",
		"row.id != 1 && row.status == 'paid'":         "",
	} {
		const view = "{view: v, from: orders, search: , fields: [status], edition: %d, where: %q}"
		now, old := compileView(t, fmt.Sprintf(view, 2027, where)), compileView(t, fmt.Sprintf(view, 2026, where))
		if !strings.Contains(fmt.Sprint(now.warnings), want) || (want == "") != (len(now.warnings) == 0) || len(old.warnings) > 0 {
			t.Errorf("%s: warnings %v, and in the old edition %v", where, now.warnings, old.warnings)
		}
	}
}
