package views

import (
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func enumType(oid uint32, labels ...string) row.Type {
	return row.Type{OID: oid, Mod: -1, Name: "public.level", Class: row.Enum, Labels: strings.Join(append(labels, ""), "\x00")}
}

func collatedText(locale string) row.Type {
	return row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String, Collation: row.Collation{Locale: locale}}
}

// tableWithColumn returns a table with a key and the column x.
func tableWithColumn(oid uint32, namespace string, x row.Type) *row.Schema {
	return &row.Schema{OID: oid, Namespace: namespace, Name: "t", Key: []int{0}, Width: 2, Columns: []row.Column{
		{Name: "id", Number: 1, Type: row.Type{OID: 23, Mod: -1, Name: "integer", Class: row.Int}}, {Name: "x", Number: 2, Type: x},
	}}
}

func mustCompileWith(t *testing.T, text string, tables ...*row.Schema) *View {
	t.Helper()
	v, err := compileWith(text, tables)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

const showsColumn = "view: v\nfrom: t\nfields: {x: }\ncache:\n"

func TestChangedComparisonsRenewViews(t *testing.T) {
	for name, c := range map[string]struct {
		was, now       row.Type
		renews, misfit bool
	}{
		"added label":       {enumType(9, "a", "c"), enumType(9, "a", "b", "c"), true, true},
		"renamed label":     {enumType(9, "a", "c"), enumType(9, "a", "b"), true, false},
		"exchanged labels":  {enumType(9, "a", "c"), enumType(9, "c", "a"), false, false},
		"replaced enum":     {enumType(9, "a", "c"), enumType(10, "a", "b", "c"), false, false},
		"another collation": {collatedText(""), collatedText("de_DE"), true, false},
	} {
		t.Run(name, func(t *testing.T) {
			was, now := tableWithColumn(1, "public", c.was), tableWithColumn(1, "public", c.now)
			latest := map[uint32]*row.Schema{1: now}
			before, after := mustCompileWith(t, showsColumn, was), mustCompileWith(t, showsColumn, now)
			if found := before.Conflicts(latest); len(found.Open) > 0 || len(found.Replaced) != 1 || len(before.Stale(latest)) != 1 {
				t.Errorf("the conflicts are %+v", found)
			}
			if after.Hash() != before.Hash() || after.Same(before) || after.Continues(before) || after.Renews(before) != c.renews {
				t.Errorf("Same is %t, Renews is %t", after.Same(before), after.Renews(before))
			}
			if changed, ok := after.Continuation(before); !ok || (len(changed) == 0) != c.renews {
				t.Errorf("Continuation returns %q, %t", changed, ok)
			}
			if err := before.root.checkTypes(now); errors.Is(err, ErrMisfit) != c.misfit || after.root.checkTypes(was) != nil {
				t.Errorf("newer rows give %v, older ones %v", err, after.root.checkTypes(was))
			}
		})
	}
}

func TestDependenciesChangeOnlyTheBinding(t *testing.T) {
	plain := mustCompileWith(t, showsColumn, tableWithColumn(1, "public", collatedText("")))
	corrected := *plain
	corrected.dependencies = []string{"rule"}
	corrected.binding = bindingOf(&corrected)
	if _, ok := corrected.Continuation(plain); ok || corrected.Same(plain) || corrected.Continues(plain) || SameRules(corrected.binding, plain.binding) {
		t.Errorf("binding %s continues %s", corrected.binding, plain.binding)
	}
	if !strings.HasPrefix(corrected.binding, plain.binding) || !SameRules(plain.binding, "") {
		t.Errorf("the bindings are %s and %s", corrected.binding, plain.binding)
	}
}

func TestLabelsAreNoPartOfTheBinding(t *testing.T) {
	compile := func(labels ...string) *View {
		return mustCompileWith(t, showsColumn+"where: row.x > 'a'", tableWithColumn(1, "public", enumType(9, labels...)))
	}
	before, after := compile("a", "c"), compile("a", "b", "c")
	if !before.UsesLabels() || after.Same(before) || !after.Renews(before) || after.Renews(compile()) {
		t.Errorf("the bindings are %s, %s, and without labels %s", before.binding, after.binding, compile().binding)
	}
}

func TestViewsNeedCompleteTables(t *testing.T) {
	stored := tableWithColumn(1, "public", collatedText(""))
	stored.Incomplete = true
	if _, err := compileWith(showsColumn, []*row.Schema{stored}); err == nil || !strings.Contains(err.Error(), "needs the collations of public.t") {
		t.Errorf("got %v", err)
	}
}

func TestUnionsCombineLabelsAndCollations(t *testing.T) {
	const union = "view: v\ncache:\nunion: {a: {from: a.t, fields: {x: }}, b: {from: b.t, fields: {x: }}}\n"
	email := row.Type{OID: 9, Mod: -1, Name: "public.email", Base: "public.citext", Class: row.String}
	for _, c := range []struct {
		a, b, want row.Type
		refusal    string
	}{
		{enumType(9, "a", "c"), enumType(10, "a", "b", "c", "d"), enumType(9, "a", "b", "c", "d"), ""},
		{enumType(9, "a", "c"), enumType(10, "c", "a"), row.Type{}, "its labels in another order"},
		{collatedText(""), collatedText("de_DE"), collatedText("de_DE"), ""},
		{collatedText("sv_SE"), collatedText("de_DE"), row.Type{}, "another collation"},
		{email, collatedText(""), collatedText(""), ""},
	} {
		tables := []*row.Schema{tableWithColumn(1, "a", c.a), tableWithColumn(2, "b", c.b)}
		v, err := compileWith(union, tables)
		if (err != nil) != (c.refusal != "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%+v and %+v give %v", c.a, c.b, err)
		} else if err == nil && v.Fields()[0].Type != c.want {
			t.Errorf("%+v and %+v give %+v", c.a, c.b, v.Fields()[0].Type)
		}
	}
}

// A rollback compares the rules, so a column must not hide behind another one that keeps its collation.
func TestEachPlaceHasItsOwnRule(t *testing.T) {
	table := func(oid uint32, namespace, locale string) *row.Schema {
		s := tableWithColumn(oid, namespace, collatedText(locale))
		s.Width, s.Columns = 3, append(s.Columns, row.Column{Name: "y", Number: 3, Type: collatedText("en_US")})
		return s
	}
	const join = "{many: t, on: {id: id}, value: id, order_by: "
	for _, text := range []string{
		"from: t\nfields: [x, y]\nsearch:",
		"from: t\nfields: {a: " + join + "x}, b: " + join + "y}}\ncache:",
		"from: t\nfields: [id]\nwhere: row.x > 'a' && row.y > 'a'\ncache:",
		"union: {a: {from: t, fields: [id], where: row.x > 'a'}, b: {from: t, fields: [id], where: row.y > 'a'}}\ncache:",
	} {
		text = "view: v\n" + text
		was, now := mustCompileWith(t, text, table(1, "public", "en_US")), mustCompileWith(t, text, table(1, "public", ""))
		if SameRules(was.binding, now.binding) {
			t.Errorf("%s\nhas the same rules with another collation: %q", text, now.allDependencies())
		}
	}
	const tenants = "view: v\nschemas: {like: t_*}\nfrom: t\nfields: [id]\nwhere: row.x > 'a'\ncache:"
	first := table(1, "t_a", "en_US")
	was := mustCompileWith(t, tenants, first, table(2, "t_b", "en_US"))
	if now := mustCompileWith(t, tenants, first, table(2, "t_b", "")); was.binding == now.binding {
		t.Error("a tenant has another collation, and the binding is the same")
	}
	if fewer := mustCompileWith(t, tenants, first); !SameRules(was.binding, fewer.binding) {
		t.Error("a new tenant changes the rules")
	}
}

func TestCollationWithKnownDifferenceIsNamed(t *testing.T) {
	for locale, want := range map[string]string{"ru-RU": "own script", "hu": "some letters", "da": ""} {
		x := collatedText(locale)
		x.Collation.ICU = true
		v := mustCompileWith(t, "view: v\nfrom: t\nfields: [x]\nsearch:", tableWithColumn(1, "public", x))
		if (len(v.warnings) == 0) != (want == "") || want != "" && !strings.Contains(v.warnings[0].Text, want) {
			t.Errorf("%s: got %v, want %q", locale, v.warnings, want)
		}
	}
}
