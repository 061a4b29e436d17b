package migrationgen

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// model tracks the schema, the files and the daemon while it writes a script.
type model struct {
	sequence     Sequence
	script       Script
	views        []*definition
	tables       []*table
	enum, domain *sqlType
	totalType    *sqlType // of the column total of a new tenant
	running      bool
	excluded     []string // the entries that steps have added
	serial       int      // of new names

	step    step
	random  *rand.Rand // for the details of the step
	rows    *rand.Rand // for its writes, so that a flag does not change the details
	pending string     // the statements of the open transaction
}

func newModel(s Sequence) *model {
	m := &model{
		sequence: s, totalType: intType,
		enum:   &sqlType{name: "mood", family: labels, labels: []string{"new", "paid", "spare"}},
		domain: &sqlType{name: "amount", family: integers},
	}
	for _, name := range s.views {
		m.views = append(m.views, definitions()[name])
	}
	if m.createSchema(); s.Has(Used) {
		m.random = rand.New(rand.NewPCG(uint64(len(m.pending)), 1))
		m.exchangeFields()
	}
	m.script.Create, m.pending, m.script.Files = m.pending, "", m.files()
	m.start()
	if !s.Has(Loading) {
		m.settle()
	}
	return m
}

// run adds a step to the script, and reports whether it fits.
func (m *model) run(s step) bool {
	selected := selectRecipes(s.recipe)
	if len(selected) != 1 {
		return false
	}
	m.step, m.random, m.rows = s, rand.New(rand.NewPCG(s.seed, 1)), rand.New(rand.NewPCG(s.seed, 2))
	r := selected[0]
	tableName, columnName, _ := strings.Cut(s.target, ".")
	t, fits := m.table(tableName), false
	switch {
	case r.onSchema != nil:
		fits = s.target == "" && r.onSchema(m)
	case t == nil || t.dropped:
	case r.onTable != nil:
		fits = columnName == "" && r.onTable(m, t)
	default:
		b := t.binding(columnName)
		fits = b != nil && b.column != nil && r.onColumn(m, t, b)
	}
	m.commit()
	m.step = step{}
	return fits
}

// table returns the table of a target, or nil.
func (m *model) table(target string) *table {
	for _, t := range m.tables {
		if t.target() == target {
			return t
		}
	}
	return nil
}

// name returns a name that the schema has never had.
func (m *model) name(prefix string) string {
	m.serial++
	return fmt.Sprintf("%s_%d", prefix, m.serial)
}

// add adds a statement to the open transaction.
func (m *model) add(format string, args ...any) { m.pending += fmt.Sprintf(format, args...) + ";\n" }

// exec adds a statement, after which the application may write to t and read. The model must already show its effect.
func (m *model) exec(t *table, format string, args ...any) {
	m.add(format, args...)
	t.bind()
	if !m.step.has(atomic) {
		m.commit()
	}
	if m.step.has(writes) && !t.dropped {
		m.write(t)
	}
	if !m.step.has(atomic) {
		m.commit()
	}
}

// alter is exec for ALTER TABLE.
func (m *model) alter(t *table, format string, args ...any) {
	m.exec(t, "ALTER TABLE %s %s", t, fmt.Sprintf(format, args...))
}

func (m *model) commit() {
	if m.pending == "" {
		return
	}
	m.act(Action{Verb: Commit, SQL: m.pending})
	m.pending = ""
	if m.running && m.step.has(read) {
		m.act(Action{Verb: Read, Views: m.expectedViews()})
	}
}

func (m *model) act(a Action) { m.script.Actions = append(m.script.Actions, a) }

var daemonRecipes = []recipe{
	{name: "start", onSchema: (*model).start},
	{name: "stop", onSchema: func(m *model) bool { return m.end(Stop) }},
	{name: "kill", onSchema: func(m *model) bool { return m.end(Kill) }},
	{name: "crash", onSchema: func(m *model) bool { m.end(Kill); return m.start() }},
	{name: "settle", onSchema: func(m *model) bool { m.settle(); return true }},
	{name: "correct-files", onSchema: func(m *model) bool { m.settle(); m.correctFiles(); return true }},
	{name: "rebuild", onSchema: func(m *model) bool {
		if m.running {
			m.act(Action{Verb: Rebuild, Views: m.expectedViews()})
		}
		return m.running
	}},
}

func (m *model) start() bool {
	if m.running {
		return false
	}
	m.running = true
	m.act(Action{Verb: Start})
	return true
}

func (m *model) end(verb Verb) bool {
	if !m.running {
		return false
	}
	m.running = false
	m.act(Action{Verb: verb})
	return true
}

// settle judges everything. It then ends all pauses, and judges again.
func (m *model) settle() {
	judge := func() { m.act(Action{Verb: Settle, Views: m.expectedViews(), Tables: m.expectedTables()}) }
	m.start()
	judge()
	if m.restoreEssentials() {
		m.commit()
		judge()
	}
	if slices.ContainsFunc(m.expectedViews(), func(v View) bool { return len(v.Causes) > 0 }) {
		m.correctFiles()
		judge()
	}
	for _, t := range m.tables {
		t.renamed, t.replaced = false, false
	}
}

// restoreEssentials adds the dropped columns again that no edit of a file can do without. It reports whether there were
// any.
func (m *model) restoreEssentials() (restored bool) {
	for _, t := range m.tables {
		for _, b := range t.bindings {
			if b.column == nil && b.essential && !t.dropped {
				m.fill(t, m.addColumn(t, b.inFile, b.firstType, ""))
				restored = true
			}
		}
	}
	return restored
}

// correctFiles writes the current names into the files, and removes what uses a dropped table or column. The tables of
// tenants share a file, so it keeps their first names.
func (m *model) correctFiles() {
	for _, t := range filter(m.tables, (*table).shared) {
		t.inFile = t.name
		for _, b := range t.bindings {
			if b.column != nil && !b.excluded {
				b.inFile = b.column.name
			}
		}
	}
	for _, d := range m.views {
		for _, b := range d.branches {
			b.fields, b.where = filter(b.fields, m.intact), filter(b.where, m.intact)
		}
	}
	m.act(Action{Verb: Apply, Files: m.files()})
}
