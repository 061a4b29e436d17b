package views

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
)

// formTables have a column for each form. The key of links has two columns, and that of names is citext.
var formTables = func() []*row.Schema {
	columns := []string{"*id int", "parent_id int", "ref text", "email citext", "refs texts", "meta jsonb", "path text", "at timestamptz"}
	return []*row.Schema{
		table(201, 201, "posts", columns...),
		table(202, 202, "nodes", columns...),
		table(203, 203, "links", "*id int", "*node_id int", "parent_id int", "refs texts"),
		table(204, 204, "names", "*name citext", "parent citext"),
	}
}()

func compileForms(fields string) (*View, error) {
	defs, err := Parse("v.yaml", []byte("view: v\nfrom: posts\ncache: {}\nfields:\n  "+fields+"\n"))
	if err != nil {
		return nil, err
	}
	list, err := Compile(defs, formTables)
	if err != nil {
		return nil, err
	}
	return list[0], nil
}

func formView(t testing.TB, fields string) *View {
	t.Helper()
	v, err := compileForms(fields)
	if err != nil {
		t.Fatalf("%s: %v", fields, err)
	}
	return v
}

// formWorld returns a world in which formTables are loaded.
func formWorld(t *testing.T, list ...*View) *world {
	w := newWorld(t, list...)
	for _, s := range formTables {
		w.schemas[s.ID], w.tables[s.Name] = s, map[string]record{}
		if err := errors.Join(w.mirror.StartLoad(s, nil), w.mirror.FinishLoad(t.Context(), s.OID)); err != nil {
			t.Fatal(err)
		}
	}
	return w
}

func composeError(w *world, v *View, id string) error {
	s := w.snapshot()
	defer s.Close()
	_, err := v.Composer().Compose(s, row.KeyOf(id))
	return err
}

func TestMistakesInFormsAndAncestors(t *testing.T) {
	for join, want := range map[string]string{
		`many: nodes, on: {id: "upper(ref)"}`:                                           "there is no form upper()",
		`many: nodes, on: {ref: "lower(reff)"}`:                                         `column "reff" is not in public.posts; did you mean "ref"?`,
		`many: nodes, on: {ref: "lower(id)"}`:                                           "lower(id) of public.posts: lower() takes text, not integer",
		`many: nodes, on: {ref: "each(meta)"}`:                                          "write each(json(column))",
		`many: nodes, on: {ref: refs}`:                                                  `did you mean {ref: "each(refs)"}?`,
		`many: nodes, on: {id: "json(meta, a)"}`:                                        `did you mean {"text(id)": "json(meta, a)"}?`,
		`many: links, on: {"lower(ref)": "each(refs)"}`:                                 `column "ref" is not in public.links`,
		`many: nodes, on: {"each(refs)": "each(refs)"}`:                                 "only one form with several values",
		`many: nodes, on: {"each(refs)": ref, path: "prefixes(path, 2)"}`:               "only one form with several values",
		`many: nodes, through: links, on: {"each(refs)": ref}, to: {ref: "each(refs)"}`: "only one form with several values",
		`ancestors: nodes, on: {parent_id: id}, parent: parent_id`:                      "one value for each column of the primary key of public.nodes (id)",
		`ancestors: nodes, on: {"text(id)": "each(refs)"}, parent: parent_id`:           "ancestors begin at one row",
		`ancestors: nodes, on: {id: id}, parent: [parent_id, id]`:                       "parent must name one column for each",
		`ancestors: nodes, on: {id: id}, parent: id`:                                    "parent is the primary key of public.nodes itself",
		`ancestors: nodes, on: {id: id}, parent: at`:                                    "the types cannot be compared",
	} {
		_, err := compileForms("x: {" + join + ", value: id}")
		if err == nil || !strings.HasPrefix(err.Error(), "v.yaml:5: ") || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s:\n%v\nwant one problem with %q", join, err, want)
		}
	}
}

func TestIndexesOfForms(t *testing.T) {
	for join, want := range map[string]string{
		`many: nodes, on: {ref: "text(id)"}`:                  "[202[ref]]",
		`many: nodes, on: {email: email}`:                     "[201[lower(email)] 202[lower(email)]]",
		`many: nodes, on: {"text(id)": "each(refs)"}`:         "[201[each(refs)]]",
		`many: nodes, on: {"day(at)": "day(at, Asia/Tokyo)"}`: "[201[day(at, Asia/Tokyo)] 202[day(at)]]",
		`ancestors: nodes, on: {id: id}, parent: parent_id`:   "[202[parent_id]]",
		`many: links, on: {id: id, "text(id)": ref}`:          "[201[id ref] 203[id id]]",
	} {
		if got := fmt.Sprint(formView(t, "x: {"+join+", value: id}").Indexes()); got != want {
			t.Errorf("%s: indexes %s, want %s", join, got, want)
		}
	}
}

func TestAColumnWinsOverAForm(t *testing.T) {
	s := table(1, 1, "t", "*id int", "a text", "lower(a) text")
	defs, err := Parse("v.yaml", []byte("view: v\nfrom: t\ncache: {}\nfields: {x: {many: t, on: {'lower(a)': a}, value: id}}"))
	if err != nil {
		t.Fatal(err)
	}
	list, err := Compile(defs, []*row.Schema{s})
	if err != nil {
		t.Fatal(err)
	}
	if indexes := list[0].Indexes(); len(indexes) != 2 || indexes[0].Computed() || indexes[1].Computed() {
		t.Errorf("indexes %+v", indexes)
	}
}

func TestBindingHasTheRulesOfForms(t *testing.T) {
	binding := func(on string) string { return formView(t, "x: {many: nodes, on: {"+on+"}, value: id}").Binding() }
	if binding("ref: ref") == binding(`ref: "lower(ref)"`) || binding(`"day(at)": "day(at)"`) == binding(`"day(at, Asia/Tokyo)": "day(at)"`) {
		t.Error("the binding does not depend on rules")
	}
	if binding("ref: ref") != binding(`ref: "prefixes(ref, 2)"`) {
		t.Error("the binding depends on a form without rules")
	}
}

// A sink with typed keys could not delete the document "x".
func TestATextThatIsNoKeyAffectsNoDocument(t *testing.T) {
	v := formView(t, `x: {many: nodes, on: {ref: "text(id)"}, value: id}`)
	w := formWorld(t, v)
	w.commit(w.insert("posts", record{"id": "7"}))
	events := w.commit(w.insert("nodes", record{"id": "1", "ref": "x"}), w.insert("nodes", record{"id": "2", "ref": "007"}))
	if ids, all := w.affected(v, events); len(ids) > 0 || all {
		t.Errorf("affected: %q, all %t", ids, all)
	}
}

func TestErasedValuesMayHaveChanged(t *testing.T) {
	v := formView(t, `x: {many: nodes, on: {parent_id: id}, value: ref}`)
	w := formWorld(t, v)
	erasedAt := func(column int) []*event.Event {
		values := encode(formTables[1], record{"id": "1", "parent_id": "7", "ref": "a"}).Values(nil)
		values[column] = row.Value{Kind: row.Erased}
		r := row.New(values...)
		return []*event.Event{{Op: event.Update, Schema: formTables[1], Before: r, After: r, BeforeComplete: true}}
	}
	if ids, all := w.affected(v, erasedAt(2)); !slices.Equal(ids, []string{"7"}) || all {
		t.Errorf("an erased field affects %q, all %t", ids, all)
	}
	if _, all := w.affected(v, erasedAt(1)); !all {
		t.Error("an erased join column does not affect all documents")
	}
}

func TestTooManyValues(t *testing.T) {
	parentSide := formView(t, `x: {many: nodes, on: {path: "prefixes(path, 1)"}, value: id}`)
	joinedSide := formView(t, `x: {many: nodes, on: {"prefixes(path, 1)": ref}, value: id}`)
	w := formWorld(t, parentSide, joinedSide)
	long := strings.Repeat("a", keyform.MaxPrefixes+1)
	events := w.commit(w.insert("posts", record{"id": "1", "path": long, "ref": "aa"}), w.insert("nodes", record{"id": "2", "path": long}))
	if err := composeError(w, parentSide, "1"); !errors.Is(err, ErrTooLarge) || !strings.Contains(err.Error(), "more than 256 values") {
		t.Errorf("on the parent's side: %v", err)
	}
	if got := w.compose(joinedSide, "1"); got != `{"x":[2]}` {
		t.Errorf("on the joined side: %s", got)
	}
	if _, all := w.affected(joinedSide, events); !all {
		t.Error("the row does not affect all documents")
	}
}

func TestLevelsOfAncestors(t *testing.T) {
	v := formView(t, `x: {ancestors: nodes, on: {id: parent_id}, parent: parent_id, hidden: true}`+"\n  n: {count: x}")
	w := formWorld(t, v)
	w.commit(w.insert("posts", record{"id": "1", "parent_id": "1"}))
	node := func(id int) *event.Event {
		return w.insert("nodes", record{"id": strconv.Itoa(id), "parent_id": strconv.Itoa(id + 1)})
	}
	step := func(what string, ev *event.Event, affected int, want string) {
		t.Helper()
		if ids, _ := w.affected(v, w.commit(ev)); len(ids) != affected {
			t.Fatalf("%s affects %q", what, ids)
		}
		if want != "" {
			if got := w.compose(v, "1"); got != want {
				t.Fatalf("%s: %s, want %s", what, got, want)
			}
		} else if err := composeError(w, v, "1"); !errors.Is(err, ErrTooLarge) || !strings.Contains(err.Error(), "x has more than 64 levels") {
			t.Fatalf("%s: %v", what, err)
		}
	}
	for id := 1; id <= maxLevels; id++ {
		step("a new top", node(id), 1, fmt.Sprintf(`{"n":%d}`, id))
	}
	step("one level too many", node(65), 1, "")
	step("a level above it", node(66), 0, "")
	step("a cycle", w.update("nodes", textKey("64"), record{"parent_id": "1"}), 1, `{"n":64}`)
	step("the end of the cycle", w.update("nodes", textKey("64"), record{"parent_id": "65"}), 1, "")
	step("the removal of the level", w.remove("nodes", textKey("65")), 1, `{"n":64}`)
}

func TestAncestorsByCompositeAndCaselessKeys(t *testing.T) {
	v := formView(t, "a: {ancestors: links, on: {node_id: parent_id, id: id}, parent: [id, parent_id], value: node_id}\n"+
		"  b: {ancestors: names, on: {name: email}, parent: parent, value: name}")
	w := formWorld(t, v)
	w.commit(w.insert("posts", record{"id": "1", "parent_id": "5", "email": "LEAF"}),
		w.insert("links", record{"id": "1", "node_id": "5", "parent_id": "6"}), w.insert("links", record{"id": "2", "node_id": "6"}),
		w.insert("names", record{"name": "Leaf", "parent": "TOP"}))
	for _, ev := range []*event.Event{w.insert("links", record{"id": "1", "node_id": "6"}), w.insert("names", record{"name": "Top", "parent": "leaf"})} {
		if ids, _ := w.affected(v, w.commit(ev)); !slices.Equal(ids, []string{"1"}) {
			t.Errorf("a new top in %s affects %q", ev.Schema.Name, ids)
		}
	}
	if got := w.compose(v, "1"); got != `{"a":[6,5],"b":["Top","Leaf"]}` {
		t.Errorf("got %s", got)
	}
}
