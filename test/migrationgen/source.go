package migrationgen

import "slices"

// sourceKind has the steps that disturb the source. "all" lacks them, because most need a server for each sequence.
const sourceKind = "source"

// The first four leave the daemon stopped or blocked, so the next steps come before it has recovered.
var sourceRecipes = []recipe{
	{name: "lose-slot", onSchema: (*model).loseSlot},
	{name: "restore", onTable: func(m *model, t *table) bool {
		m.restore("DELETE FROM %s", t, Kill)
		return true
	}},
	{name: "blocked-restore", onTable: func(m *model, t *table) bool {
		m.restore("DELETE FROM %s", t, Block)
		return true
	}},
	{name: "blocked-restart", onSchema: func(m *model) bool {
		m.settle()
		m.act(Action{Verb: Block})
		m.act(Action{Verb: Restart})
		return true
	}},
	{name: "exclude-in-gap", onTable: func(m *model, t *table) bool { return m.loseSlot() && m.exclude(t) }},
	{name: "lose-column", onTable: (*model).loseColumn},
}

// Has reports whether the script has an action with a verb.
func (s Script) Has(verb Verb) bool {
	return slices.ContainsFunc(s.Actions, func(a Action) bool { return a.Verb == verb })
}

// loseSlot fits only as the first gap, because the daemon pauses before further recoveries on a timeline.
func (m *model) loseSlot() bool {
	if m.script.Has(DropSlot) || m.script.Has(Restore) {
		return false
	}
	m.end(Kill)
	m.act(Action{Verb: DropSlot})
	return true
}

// restore lets the daemon see a statement on a table, and restores a backup that lacks it. It then creates a table
// with secrets that is not configured. before is Kill or Block.
func (m *model) restore(lost string, t *table, before Verb) {
	m.settle()
	m.end(Stop)
	m.settle() // a start records at once that the source has the migrations so far
	m.end(Stop)
	m.act(Action{Verb: Backup})
	m.start()
	m.add(lost, t)
	m.commit()
	m.act(Action{Verb: Settle, Views: m.expectedViews()})
	m.act(Action{Verb: before})
	m.running = before == Block
	m.act(Action{Verb: Restore})
	m.add("CREATE SCHEMA IF NOT EXISTS private; CREATE TABLE private.%s AS SELECT '%s' AS salary", m.name("salaries"), Secret)
	m.commit()
}

// loseColumn gives the number of a lost column to one with secrets, which is excluded before the daemon has recovered.
func (m *model) loseColumn(t *table) bool {
	m.restore("ALTER TABLE %s ADD lost text DEFAULT 'red'", t, Kill)
	return m.exclude(t)
}

// exclude adds an excluded column with secrets while the daemon is stopped.
func (m *model) exclude(t *table) bool {
	name := m.name("salary")
	m.excluded = append(m.excluded, t.String()+"."+name+" if exists")
	m.act(Action{Verb: Edit, Files: m.files()})
	m.add("ALTER TABLE %s ADD %s text DEFAULT '%s'", t, name, Secret)
	m.commit()
	m.start()
	m.act(Action{Verb: Settle, Views: m.expectedViews()})
	m.add("ALTER TABLE %s DROP %s", t, name) // the model does not have it
	m.commit()
	m.settle()
	return true
}
