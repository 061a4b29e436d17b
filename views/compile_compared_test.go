package views_test

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

func TestOnlyRulesWithoutEqualityAreRefused(t *testing.T) {
	table := &row.Schema{ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "users", Key: []int{0}, Identity: 'd', Columns: []row.Column{
		{Name: "id", Type: row.Type{Name: "integer", Class: row.Int}},
		{Name: "plain", Type: row.Type{Name: "text", Class: row.String}},
		{Name: "name", Type: row.Type{Name: "text", Class: row.String, Collation: row.Collation{Locale: "en_US.UTF-8"}}},
		{Name: "mail", Type: row.Type{Name: "public.email", Base: "public.citext", Class: row.String}},
		{Name: "odd", Type: row.Type{Name: "text", Class: row.String, Collation: row.Collation{Locale: "und", ICU: true, Nondeterministic: true, Tailored: true}}},
	}}
	rule := func(field string) string {
		return "\naccess: [{rule: r, rows: {" + field + ": user.sub}, fields: all}]"
	}
	for text, want := range map[string]string{
		"fields: [id, plain, name, mail]\nsearch: {}":                 "",
		"fields: [id, plain]\nsearch: {}":                             "",
		"fields: [name, mail]\ncache: {}":                             "",
		"fields: [name]\nsearch: {mappings: {name: {normalizer: a}}}": "",
		"fields: [mail]\ncache: {}" + rule("mail"):                    "",
		"fields: {d: {cel: \"duration('90s')\"}}\nsearch: {}":         "",
		"fields: [name]\ncache: {}" + rule("name"):                    "",
		"fields: [odd]\ncache: {}" + rule("odd"):                      `field "odd" cannot be compared as in SQL`,
	} {
		defs, err := views.Parse("users.yaml", []byte("view: users\nfrom: users\n"+text))
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if compiled, err := views.Compile(defs, []*row.Schema{table}); err != nil {
			got = err.Error()
		} else if warnings := compiled[0].Warnings(); len(warnings) > 0 {
			got = warnings.Error()
		}
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestRuleNeedsOneEqualityInAllBranches(t *testing.T) {
	var tables []*row.Schema
	for i, collation := range []row.Collation{{Locale: "und-u-ks-level2", ICU: true, Nondeterministic: true}, {}} {
		tables = append(tables, &row.Schema{ID: uint32(i + 1), OID: uint32(i + 100), Namespace: "public", Name: "ab"[i : i+1], Key: []int{0}, Identity: 'd', Columns: []row.Column{
			{Name: "id", Type: row.Type{Name: "integer", Class: row.Int}},
			{Name: "owner", Type: row.Type{Name: "text", Class: row.String, Collation: collation}},
		}})
	}
	defs, err := views.Parse("all.yaml", []byte(`
view: all
union: {a: {from: a, fields: [owner]}, b: {from: b, fields: [owner]}}
cache: {}
access: [{rule: r, rows: {owner: user.sub}, fields: all}]`))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := views.Compile(defs, tables); err == nil || !strings.Contains(err.Error(), "is compared in another way in branch b") {
		t.Errorf("got %v", err)
	}
}
