package daemon

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// modelTables are the names of the model's tables.
var modelTables = []string{"a", "b", "c"}

// modelView is a view with the column x of a table, and optionally that of its children in another one. The join needs
// an index of the mirror.
type modelView struct {
	name, root, joined string
	sinks              []string
}

func (v modelView) text() string {
	text := fmt.Sprintf("view: %s\nfrom: public.%s\nfields:\n  id:\n  x:\n", v.name, v.root)
	if v.joined != "" {
		text += fmt.Sprintf("  children: {many: public.%s, on: {parent: id}, order_by: id, fields: {x: }}\n", v.joined)
	}
	for _, sink := range v.sinks {
		text += sink + ": {}\n"
	}
	return text
}

// modelTarget is a configuration of the model.
type modelTarget struct {
	tables []string
	views  []modelView
}

// randomTarget returns up to three views with their tables, and sometimes a table that no view uses.
func randomTarget(random *rand.Rand) (t modelTarget) {
	table := func() string { return modelTables[random.IntN(len(modelTables))] }
	t.tables = []string{table()}
	for _, name := range []string{"one", "two", "three"} {
		if random.IntN(3) == 0 {
			continue
		}
		v := modelView{name: name, root: table(), sinks: [][]string{{sinks.Search}, {sinks.Cache}, {sinks.Search, sinks.Cache}}[random.IntN(3)]}
		if t.tables = append(t.tables, v.root); random.IntN(2) == 0 {
			v.joined = table()
			t.tables = append(t.tables, v.joined)
		}
		t.views = append(t.views, v)
	}
	t.tables = slices.Compact(slices.Sorted(slices.Values(t.tables)))
	return t
}

// names returns the tables in the form of the configuration.
func (t modelTarget) names() (names []string) {
	for _, name := range t.tables {
		names = append(names, "public."+name)
	}
	return names
}

// parse returns the definitions of a target's views, and remembers what their texts mean.
func (m *model) parse(t modelTarget) (defs []*views.Definition) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, v := range t.views {
		parsed, err := views.Parse(v.name+".yaml", []byte(v.text()))
		m.check(err)
		m.meanings[parsed[0].StoredSource()] = v
		defs = append(defs, parsed...)
	}
	return defs
}

// documents returns the documents that a view has with the present tables, by id.
func (m *model) documents(v modelView) map[string]string {
	m.source.mu.Lock()
	defer m.source.mu.Unlock()
	docs := map[string]string{}
	for i := range modelRows {
		doc := fmt.Sprintf(`{"id":"%d","x":%q`, i, cell(m.source.tables[v.root], "x", i))
		if v.joined != "" {
			doc += fmt.Sprintf(`,"children":[{"x":%q}]`, cell(m.source.tables[v.joined], "x", i))
		}
		docs[fmt.Sprint(i)] = doc + "}"
	}
	return docs
}

// compare returns an error unless a generation has all documents of its definition. The caller holds mu.
func (m *model) compare(g *modelGeneration) error {
	if want := m.documents(m.meanings[g.Definition]); !maps.Equal(g.documents, want) {
		return fmt.Errorf("generation %d has %q, want %q", g.Number, g.documents, want)
	}
	return nil
}

// difference returns an error unless the sinks, the mirror, the record and the process have exactly the target.
func (p *modelDaemon) difference(t modelTarget) error {
	m, now := p.model, p.state.get()
	m.mu.Lock()
	defer m.mu.Unlock()
	var names []string
	live := m.liveGenerations()
	for _, v := range t.views {
		for _, sink := range v.sinks {
			name := v.name + "." + sink
			names = append(names, name)
			g, r := live[name], now.projector(name)
			if g == nil || r == nil {
				return fmt.Errorf("%s has no live generation or no projector", name)
			}
			if want := m.documents(v); !maps.Equal(g.documents, want) || len(m.generations[name]) > 2 {
				return fmt.Errorf("%s has %d generations, and %q; want %q", name, len(m.generations[name]), g.documents, want)
			}
			if s := r.Status(); s.State != projectors.StateRunning || s.Pending != "" || s.Generation != g.Number || s.Build != nil {
				return fmt.Errorf("%s: %+v", name, s)
			}
			if p.served[name] != g.Hash+g.Binding {
				return fmt.Errorf("the API does not read the live generation of %s", name)
			}
		}
	}
	var captured []string
	for _, s := range m.source.capturedNow() {
		captured = append(captured, s.QualifiedName())
	}
	record := m.record()
	for _, c := range []struct {
		what      string
		got, want []string
	}{
		{"sinks have", slices.Collect(maps.Keys(m.generations)), names},
		{"the API reads", slices.Collect(maps.Keys(p.served)), names},
		{"the record has", mapped(record.Projectors, func(p plan.Projector) string { return p.Name }), names},
		{"captured are", captured, t.names()},
		{"the record has", mapped(record.Tables, func(t plan.Table) string { return t.Name }), t.names()},
		{"switching are", mapped(now.filter(func(v deployedView) bool { return v.switching != nil }), func(v deployedView) string { return v.name }), nil},
	} {
		if got, want := joinSorted(c.got), joinSorted(c.want); got != want {
			return fmt.Errorf("%s %q, want %q", c.what, got, want)
		}
	}
	return nil
}

func mapped[T any](list []T, name func(T) string) (names []string) {
	for _, one := range list {
		names = append(names, name(one))
	}
	return names
}

func joinSorted(names []string) string { return strings.Join(slices.Sorted(slices.Values(names)), " ") }
