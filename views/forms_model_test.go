package views

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/mirror"
)

// formDomains has the values of the columns of formTables.
var formDomains = map[string][]string{
	"id":        {"1", "2", "3", "-1", "-2", "10"},
	"parent_id": {"1", "2", "3", "-1", "10", "NULL"},
	"ref":       {"1", "2", "01", "a", "A", "NULL"},
	"email":     {"a", "A", "É", "é", "NULL"},
	"refs":      {"{}", "{1}", "{2,1}", "{3,NULL,a,3,-1}", "{10,A,2}", "NULL"},
	"meta":      {`{"a": 1}`, `{"a": "2"}`, `{"a": [2, "1", 2]}`, `{"a": null}`, "[]", "NULL"},
	"path":      {"", "aa", "aab", "aabb", "aabbcc", "bb", "NULL"},
}

// formValues returns the values of a column or a form in a row, by a simple reading of formDomains.
func formValues(form string, r record) (values []string) {
	name, column, isForm := strings.Cut(strings.TrimRight(form, ")"), "(")
	if !isForm {
		column = name
	}
	column, _, _ = strings.Cut(strings.TrimPrefix(column, "json("), ",")
	text, ok := r[column]
	switch {
	case !ok:
		return nil
	case name == "lower" || column == "email":
		return []string{strings.ToLower(text)}
	case name == "prefixes":
		for n := 2; n <= len(text); n += 2 {
			values = append(values, text[:n])
		}
		return values
	case column == "refs":
		return strings.FieldsFunc(strings.ReplaceAll(text, "NULL", ""), func(c rune) bool { return strings.ContainsRune("{,}", c) })
	case name == "json":
		return map[string][]string{`{"a": 1}`: {"1"}, `{"a": "2"}`: {"2"}}[text]
	case name == "each":
		return map[string][]string{`{"a": [2, "1", 2]}`: {"2", "1"}}[text]
	}
	return []string{text}
}

// modelJoin returns the rows of a table that join any of some rows, by the values of these and then by id.
func modelJoin(w *world, table, joined string, parents []record, from string) (rows []record) {
	all := byID(slices.Collect(maps.Values(w.tables[table])))
	for _, parent := range parents {
		for _, value := range formValues(from, parent) {
			for _, r := range all {
				if slices.Contains(formValues(joined, r), value) && !slices.ContainsFunc(rows, func(other record) bool { return maps.Equal(r, other) }) {
					rows = append(rows, r)
				}
			}
		}
	}
	return rows
}

func modelAncestors(w *world, id string) (rows []record) {
	for {
		r, ok := w.tables["nodes"][textKey(id)]
		if !ok || slices.ContainsFunc(rows, func(other record) bool { return other["id"] == id }) {
			return rows
		}
		rows, id = slices.Insert(rows, 0, r), r["parent_id"]
	}
}

func idOf(r record) int {
	id, _ := strconv.Atoi(r["id"]) // all of formDomains are numbers
	return id
}

func byID(rows []record) []record {
	slices.SortFunc(rows, func(a, b record) int { return idOf(a) - idOf(b) })
	return rows
}

func idsOf(rows []record) []int {
	ids := []int{}
	for _, r := range rows {
		ids = append(ids, idOf(r))
	}
	return ids
}

// formCase is a join and the value that it must have for a post.
type formCase struct {
	join string
	want func(w *world, post record) any
}

func formCases() (cases []formCase) {
	for _, pair := range [][2]string{
		{"ref", "text(id)"}, {"text(id)", "each(refs)"}, {"ref", "each(refs)"}, {"each(refs)", "text(id)"}, {"email", "email"},
		{"lower(ref)", "lower(email)"}, {"text(id)", "json(meta, a)"}, {"each(json(meta, a))", "ref"}, {"path", "prefixes(path, 2)"},
		{"prefixes(path, 2)", "path"},
	} {
		joined, from := pair[0], pair[1]
		on := "{" + flowText(joined) + ": " + flowText(from) + "}"
		nodes := func(w *world, parents ...record) []record { return modelJoin(w, "nodes", joined, parents, from) }
		cases = append(cases,
			formCase{"many: nodes, value: id, on: " + on, func(w *world, post record) any { return idsOf(nodes(w, post)) }},
			formCase{"many: nodes, value: id, order_by: id, limit: 2, on: " + on, func(w *world, post record) any {
				ids := idsOf(byID(nodes(w, post)))
				return ids[:min(2, len(ids))]
			}},
			formCase{"many: nodes, value: id, through: nodes, on: {parent_id: id}, to: " + on, func(w *world, post record) any {
				return idsOf(byID(nodes(w, modelJoin(w, "nodes", "parent_id", []record{post}, "id")...)))
			}},
			formCase{"many: nodes, value: id, through: nodes, to: {id: parent_id}, on: " + on, func(w *world, post record) any {
				return idsOf(byID(modelJoin(w, "nodes", "id", nodes(w, post), "parent_id")))
			}})
	}
	const ancestors = "ancestors: nodes, on: {id: parent_id}, parent: parent_id, "
	for range 4 { // so that they are drawn as often as the forms
		cases = append(cases,
			formCase{ancestors + "value: id", func(w *world, post record) any { return idsOf(modelAncestors(w, post["parent_id"])) }},
			formCase{ancestors + "value: id, where: has(row.ref)", func(w *world, post record) any {
				return idsOf(slices.DeleteFunc(modelAncestors(w, post["parent_id"]), func(r record) bool { return r["ref"] == "" }))
			}},
			formCase{ancestors + `fields: {y: {many: posts, on: {"text(id)": "each(refs)"}, value: id}}`, func(w *world, post record) any {
				list := []any{}
				for _, r := range modelAncestors(w, post["parent_id"]) {
					list = append(list, map[string]any{"y": idsOf(modelJoin(w, "posts", "id", []record{r}, "each(refs)"))})
				}
				return list
			}},
			formCase{`many: posts, on: {ref: "each(refs)"}, fields: {y: {` + ancestors + "value: id}}", func(w *world, post record) any {
				list := []any{}
				for _, r := range modelJoin(w, "posts", "ref", []record{post}, "each(refs)") {
					list = append(list, map[string]any{"y": idsOf(modelAncestors(w, r["parent_id"]))})
				}
				return list
			}})
	}
	return cases
}

func drawFormChange(t *rapid.T, w *world, inserts int) *event.Event {
	name := rapid.SampledFrom([]string{"posts", "nodes", "nodes"}).Draw(t, "table")
	columns := []string{"parent_id", "id", "ref", "email", "refs", "meta", "path"}
	draw := func(column string) string { return rapid.SampledFrom(formDomains[column]).Draw(t, column) }
	switch op := rapid.IntRange(0, 9).Draw(t, "operation"); {
	case op < inserts:
		r := record{}
		for _, column := range columns {
			if text := draw(column); text != "NULL" {
				r[column] = text
			}
		}
		return w.insert(name, r)
	case op < 9:
		column := rapid.SampledFrom(columns).Draw(t, "column")
		return w.update(name, textKey(draw("id")), record{column: draw(column)})
	}
	return w.remove(name, textKey(draw("id")))
}

// TestFormsModel makes random changes. After each transaction, the documents must equal the model, also in a preview
// without indexes, and Affected and Reads must have reported each that differs. Then a Past must show the earlier ones.
func TestFormsModel(t *testing.T) {
	cases := formCases()
	var list []*View
	for _, c := range cases {
		list = append(list, formView(t, "x: {"+c.join+"}"))
	}
	w, bare := formWorld(t, list...), formWorld(t)
	keys := map[string]bool{}
	for _, id := range formDomains["id"] {
		keys[textKey(id)] = true
	}
	commit := func(events ...*event.Event) []*event.Event {
		var copies []*event.Event
		for _, ev := range events {
			if ev != nil {
				copied := *ev
				copies = append(copies, &copied)
			}
		}
		bare.commit(copies...)
		return w.commit(events...)
	}
	rapid.Check(t, func(t *rapid.T) {
		commit(w.truncate("posts"), w.truncate("nodes"))
		var history []moment
		chosen := rapid.SliceOfN(rapid.IntRange(0, len(cases)-1), 8, 8).Draw(t, "views")
		reads := make([]map[string]*Reads, len(chosen))
		for n := range rapid.IntRange(2, 12).Draw(t, "transactions") {
			var events []*event.Event
			changes, inserts := rapid.IntRange(1, 4).Draw(t, "changes"), 2
			if n == 0 {
				changes, inserts = 20, 10
			}
			for range changes {
				events = append(events, drawFormChange(t, w, inserts))
			}
			now := moment{events: commit(events...)}
			for i, c := range chosen {
				before := reads[i]
				reads[i] = map[string]*Reads{}
				now.bodies = append(now.bodies, checkForms(t, w, bare, list[c], cases[c], keys, reads[i]))
				ids, all := w.affected(list[c], now.events)
				for key := range before {
					if now.bodies[i][key] == history[n-1].bodies[i][key] {
						continue
					}
					affected := slices.Contains(ids, list[c].ID([]byte(key)))
					if all || !affected || !slices.ContainsFunc(now.events, before[key].Touched) || !slices.ContainsFunc(now.events, reads[i][key].Touched) {
						t.Fatalf("%s: the change of %q is not reported; affected are %q, all %t", cases[c].join, key, ids, all)
					}
				}
			}
			history = append(history, now)
		}
		s := w.snapshot()
		defer s.Close()
		past, err := s.Past(tablesOfAll(list))
		if err != nil {
			t.Fatal(err)
		}
		for n, m := range slices.Backward(history) {
			for i, c := range chosen {
				if got := bodies(t, list[c], s, keys, nil); !maps.Equal(got, m.bodies[i]) {
					t.Fatalf("%s after transaction %d is\n%q\nand was\n%q", cases[c].join, n, got, m.bodies[i])
				}
			}
			undoAll(t, past, m.events)
		}
	})
}

func undoAll(t *rapid.T, past *mirror.Past, events []*event.Event) {
	for _, ev := range slices.Backward(events) {
		if err := past.Undo(ev); err != nil {
			t.Fatal(err)
		}
	}
}

// checkForms compares the documents and their previews with the model, and returns them.
func checkForms(t *rapid.T, w, bare *world, v *View, c formCase, keys map[string]bool, reads map[string]*Reads) map[string]string {
	s, unindexed := w.snapshot(), bare.snapshot()
	defer s.Close()
	defer unindexed.Close()
	got, preview := bodies(t, v, s, keys, reads), v.Preview(t.Context(), unindexed, 1000, 1<<20)
	for key := range keys {
		var want []byte
		var err error
		if post, ok := w.tables["posts"][key]; ok {
			if want, err = json.Marshal(map[string]any{"x": c.want(w, post)}); err != nil {
				t.Fatal(err)
			}
		}
		doc, err := preview.Compose([]byte(key))
		if err != nil || got[key] != string(want) || string(doc.Body) != string(want) {
			t.Fatalf("%s: document %q is %s, its preview %s, %v; want %s", c.join, key, got[key], doc.Body, err, want)
		}
	}
	return got
}
