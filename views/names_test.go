package views

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

// migrations is a History of tables whose columns are integers.
type migrations struct {
	t        *testing.T
	versions map[uint32][]*row.Schema
	latest   map[uint32]*row.Schema
}

func newMigrations(t *testing.T) *migrations {
	return &migrations{t, map[uint32][]*row.Schema{}, map[uint32]*row.Schema{}}
}

func (m *migrations) Versions(oid uint32) []*row.Schema { return slices.Clone(m.versions[oid]) }

func (m *migrations) tables() (tables []*row.Schema) {
	for _, oid := range slices.Sorted(maps.Keys(m.versions)) {
		latest, _ := m.Latest(oid)
		tables = append(tables, latest)
	}
	return tables
}

func (m *migrations) Latest(oid uint32) (*row.Schema, bool) {
	return m.versions[oid][len(m.versions[oid])-1], true
}

// set defines a table. "-" stands for a dropped column, and "$" after a name for the type text.
func (m *migrations) set(oid uint32, name, columns string) {
	s := &row.Schema{OID: oid, Key: []int{0}}
	s.Namespace, s.Name, _ = strings.Cut(name, ".")
	for column := range strings.FieldsSeq(columns) {
		s.Width++
		if text, ok := strings.CutSuffix(column, "$"); ok {
			s.Columns = append(s.Columns, row.Column{Name: text, Number: s.Width, Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}})
		} else if column != "-" {
			s.Columns = append(s.Columns, row.Column{Name: column, Number: s.Width, Type: bigintType})
		}
	}
	m.versions[oid], m.latest[oid] = append(m.versions[oid], s), s
}

func (m *migrations) compile(text string, earlier *View) (*View, error) {
	m.t.Helper()
	defs, err := ParseStored("v.yaml", "view: v\npostgres:\n"+text)
	if err != nil {
		m.t.Fatal(err)
	}
	if earlier != nil {
		defs[0] = defs[0].After(Precedent{Names: earlier.NamesOfAllTenants(m, m.tables()), Lenient: true, Earlier: earlier})
	}
	catalog := slices.DeleteFunc(slices.Collect(maps.Values(m.latest)), func(s *row.Schema) bool { return s == nil })
	list, err := Compile(defs, catalog)
	if err != nil {
		return nil, err
	}
	if v := list[0]; len(v.unfit) == 0 {
		if defs, err = ParseStored("stored", v.Stored()); err != nil {
			m.t.Fatal(err)
		}
		if again, err := Compile(defs, catalog); err != nil || !again[0].Same(v) || again[0].source != v.source || len(v.Stale(m.latest)) > 0 {
			m.t.Fatalf("the view is stale, or its stored text gives another one: %v\n%s", err, v.Stored())
		}
	}
	return list[0], nil
}

func (m *migrations) must(text string, earlier *View) *View {
	m.t.Helper()
	v, err := m.compile(text, earlier)
	if err != nil {
		m.t.Fatal(err)
	}
	return v
}

// A column in each role is renamed, corrected in the file, and dropped.
func TestNamesInEachRole(t *testing.T) {
	const join = "j: {many: t, on: {n: id}, order_by: id, "
	for _, c := range []struct {
		text  string
		shown bool
	}{
		{"fields: {f: {column: old}}", true},
		{"fields: {f: {column: old}}\ncache: {lookups: [f]}", true},
		{"fields: {" + join + "value: old}}", true},
		{"fields: {" + join + "fields: {f: {column: old}}}, c: {count: j}}", true},
		{"fields: {id: }\nwhere: row.old > 1", false},
		{"fields: {f: {column: old}}\nwhere: doc.f > 1", false},
		{"fields: {f: {column: old}}\nversion: f", false},
		{"fields: {f: {cel: row.old + 1}}", false},
		{"fields: {j: {one: t, on: {id: old}, value: n}}", false},
		{"fields: {j: {many: t, on: {n: id}, order_by: -old, value: n}}", false},
		{"fields: {" + join + "value: n}, s: {sum: j.old}}", false},
		{"fields: {" + join + "value: old}, s: {sum: j}}", false},
		{"fields: {" + join + "value: old}}\nwhere: 1 in doc.j", false},
		{"group_by: {k: old}\nfields: {k: , c: {count: rows}}", false},
		{"fields: {f: {column: old}}\naccess: [{rule: r, rows: {f: user.id}, fields: all}]", false},
		{"fields: {" + join + "value: old}}\naccess: [{rule: r, rows: {j: user.id}, fields: all}]", false},
	} {
		t.Run(c.text, func(t *testing.T) {
			m, text := newMigrations(t), "from: t\n"+c.text
			m.set(1, "public.t", "id n old")
			first := m.must(text, nil)
			m.set(1, "other.u", "id n fresh")
			v := m.must(text, first)
			if listed := fmt.Sprint(first.Differences(m.latest)); !v.Same(first) || len(first.Stale(m.latest)) > 0 ||
				!strings.Contains(listed, `is now "fresh"`) || !strings.Contains(listed, "write other.u") {
				t.Errorf("the view does not continue, or lists %s", listed)
			}
			column, table := strings.NewReplacer("old", "fresh"), strings.NewReplacer(": t", ": other.u")
			for _, corrected := range []string{column.Replace(text), table.Replace(text), table.Replace(column.Replace(text))} {
				if !m.must(corrected, v).Respells(v) {
					t.Errorf("no correction: %s", corrected)
				}
			}
			if m.must(column.Replace(strings.Replace(text, "fields: {", "fields: {more: {cel: '1'}, ", 1)), v).Respells(v) {
				t.Error("a new field counts as a correction")
			}
			m.set(1, "other.u", "id n -")
			if _, err := m.compile(text, v); (err == nil) != c.shown || len(v.Stale(m.latest)) == 0 {
				t.Errorf("after the drop: %v", err)
			}
		})
	}
}

func TestDroppedColumn(t *testing.T) {
	const join = "{many: o, on: {n: id}, order_by: id, "
	for _, field := range []string{"{column: old}", join + "value: old}", join + "fields: {kept: " + join + "fields: [old, n]}}}"} {
		m, text := newMigrations(t), "schemas: {like: t_*}\nfrom: o\nfields: {kept: "+join+"value: n}, f: "+field+"}"
		m.set(1, "t_1.o", "id n old")
		m.set(2, "t_2.o", "id n old")
		first := m.must(text, nil)
		m.set(2, "t_2.o", "id n -")
		v := m.must(text, first)
		got := []string{v.DroppedColumn("f"), v.Tenant("t_2").DroppedColumn("f"), v.Tenant("t_1").DroppedColumn("f"), v.DroppedColumn("kept")}
		if want := []string{"t_2.o.old", "t_2.o.old", "", ""}; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", field, got, want)
		}
	}
}

func TestDroppedColumnAtAPath(t *testing.T) {
	const text = "from: o\nfields: {a: , j: {one: o, on: {id: n}, fields: {n: , a: , c: {column: b}}}}"
	m := newMigrations(t)
	m.set(1, "public.o", "id n a b")
	first := m.must(text, nil)
	m.set(1, "public.o", "id n - -")
	v := m.must(text, first)
	for path, want := range map[string]string{"j": "public.o.a", "j.c": "public.o.b", "a.key": "public.o.a", "j.n": "", "j.b": "", "c": "", "": ""} {
		if got := v.DroppedColumn(path); got != want {
			t.Errorf("%q: got %q, want %q", path, got, want)
		}
	}
}

func TestDroppedColumnBelowComputedFields(t *testing.T) {
	const text = `from: o
fields:
  own: {many: o, on: {id: n}, hidden: true, fields: {n: , colour: {column: a}}}
  more: {many: o, on: {n: id}, hidden: true, fields: {n: , colour: {column: b}}}
  both: {cel: doc.own + doc.more, as: nested}
  keyed: {many: o, on: {n: id}, key: n, value: b}`
	m := newMigrations(t)
	m.set(1, "public.o", "id n a b")
	first := m.must(text, nil)
	m.set(1, "public.o", "id n a -")
	v := m.must(text, first)
	for path, want := range map[string]string{"both.colour": "public.o.b", "both.n": "", "keyed.red": "public.o.b"} {
		if got := v.DroppedColumn(path); got != want {
			t.Errorf("%q: got %q, want %q", path, got, want)
		}
	}
}

func TestRespellsAfterAWiderType(t *testing.T) {
	m := newMigrations(t)
	m.set(1, "public.old", "id name$")
	m.latest[1].Columns[1].Type = row.Type{OID: 1043, Mod: 34, Name: "character varying", Class: row.String}
	v := m.must("from: old\nfields: [name]", nil)
	for columns, want := range map[string]bool{"id name$": true, "id name": false} {
		m.set(1, "public.fresh", columns)
		if got := m.must("from: fresh\nfields: [name]", v).Respells(v); got != want {
			t.Errorf("with the columns %s: %t, want %t", columns, got, want)
		}
	}
}

func TestRespellsKeepsLiterals(t *testing.T) {
	m := newMigrations(t)
	m.set(1, "public.t", "id old$")
	v := m.must("from: t\nfields: {id: }\nwhere: row.old == 'old'", nil)
	m.set(1, "public.t", "id fresh$")
	if m.must("from: t\nfields: {id: }\nwhere: row.fresh == 'fresh'", v).Respells(v) {
		t.Error("another filter counts as a correction")
	}
}

func TestNamesAcrossMigrations(t *testing.T) {
	const text = "from: t\nfields: {a: , b: }"
	m := newMigrations(t)
	m.set(1, "public.t", "id a b")
	v := m.must(text, nil)
	for _, step := range []struct {
		oid           uint32
		name, columns string
		a, b          int16
	}{
		{1, "public.t", "id b a", 3, 2},
		{1, "public.t", "id b x", 3, 2},
		{1, "public.t", "id b - y", droppedNumber, 2},
		{1, "public.t", "id b - x", 4, 2},
		{1, "public.u", "id - - b", 4, 4},
		{2, "public.t", "id b a", 3, 2},
	} {
		m.set(step.oid, step.name, step.columns)
		v = m.must(text, v)
		if a, b := v.root.slots[1].column.Number, v.root.slots[2].column.Number; a != step.a || b != step.b || v.Root().OID != step.oid {
			t.Fatalf("%v: columns %d and %d of table %d", step, a, b, v.Root().OID)
		}
	}
}

func TestNamesOfTenants(t *testing.T) {
	const text = "schemas: {like: t_*}\nfrom: o\nfields: {a: }\nwhere: row.w > 0"
	m := newMigrations(t)
	m.set(1, "t_1.o", "id a w")
	m.set(2, "t_2.o", "id a w")
	v := m.must(text, nil)
	for _, step := range []struct {
		oid                 uint32
		name, columns, want string
	}{
		{3, "t_3.o", "id", "[t_1 t_2] [t_3]"},
		{1, "t_1.o", "id x w", "[t_1 t_2] [t_3]"},
		{3, "t_3.o", "id x w", "[t_1 t_2 t_3] []"},
		{2, "t_2.o", "id a -", "[t_1 t_2 t_3] [t_2]"},
		{2, "gone.o", "id a -", "[t_1 t_3] []"},
		{3, "t_4.o", "id x w", "[t_1 t_4] []"},
		{1, "t_1.o", "id x$ w", "[t_1 t_4] [t_1]"},
		{3, "t_4.o", "id x$ w", "[t_1 t_4] []"},
	} {
		m.set(step.oid, step.name, step.columns)
		v = m.must(text, v)
		if got := fmt.Sprint(v.Branches(), slices.Sorted(maps.Keys(v.Unfit()))); got != step.want {
			t.Fatalf("%v: the tenants and the unfit ones are %s", step, got)
		}
	}
}

// A tenant leaves the view with its root table. Its renames from before and after that count when it returns.
func TestNamesOfAReturningTenant(t *testing.T) {
	const text = "schemas: {like: t_*}\nfrom: o\nfields: {a: , b: , j: {many: l, on: {o_id: id}, order_by: id, value: n}}"
	m := newMigrations(t)
	for i := range uint32(3) {
		m.set(10+i, fmt.Sprintf("t_%d.o", i), "id a b")
		m.set(20+i, fmt.Sprintf("t_%d.l", i), "id o_id n")
	}
	m.set(10, "t_0.archived", "id a b") // before the view exists, so it is no tenant
	v := m.must(text, nil)
	m.set(12, "t_2.p", "id x -")
	v = m.must(text, v)
	m.latest[12] = nil
	if v = m.must(text, v); fmt.Sprint(v.Branches()) != "[t_1]" {
		t.Fatalf("without the root, the tenants are %v", v.Branches())
	}
	m.set(22, "t_2.m", "id p_id n")
	m.set(30, "t_2.p", "id other x")
	if v = m.must(text, v); fmt.Sprint(v.Branches()) != "[t_1 t_2]" {
		t.Fatalf("the tenants are %v; unfit: %v", v.Branches(), v.Unfit())
	}
	if c := v.Aliases()["t_2.o"].Columns; c["a"].Number != 3 || c["b"].Number != droppedNumber {
		t.Errorf("columns: %v", c)
	}
}

func TestJoinInsideAHiddenJoinNeedsNoShownField(t *testing.T) {
	m := newMigrations(t)
	m.set(1, "public.t", "id parent")
	const inner = "{b: {many: t, on: {parent: id}, fields: {id: {hidden: true}}}}"
	if _, err := m.compile("from: t\nfields: {n: {count: a.b}, a: {many: t, on: {parent: id}, hidden: true, fields: "+inner+"}}", nil); err != nil {
		t.Error(err)
	}
}
