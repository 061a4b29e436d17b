package daemon

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
	"github.com/lanternist/lanternist/views"
)

// tableSet has the tables of a deployment. A tableSet never changes: its methods return a changed copy.
type tableSet struct {
	// names are the tables that the configuration captures, in the form of cdc.Config.Tables. A renamed table has its
	// new name here.
	names      []string
	configured []string // source.tables
	awaited    []string // those of configured that match no table yet
	prepared   []string // source.tables of a preparation
	applies    int      // how many targets were set
	follows    bool     // source.schema_change is follow
	// uncaptured and refused are the arguments of the last ingest.Adopter.Left.
	uncaptured []*row.Schema
	refused    map[uint32]string
	// latest has the newest definition of each captured table and of each table of a fold, by OID. It is nil for a
	// table that no longer exists and that a view was compiled with.
	latest map[uint32]*row.Schema
	// successors are tables that are not captured, by OID. They have the name of a captured table that was renamed or
	// dropped.
	successors map[uint32]*row.Schema
	replaced   map[uint32]bool // by OID, dropped tables that are still stored, and were replaced or lost their schema
	// unconfirmed has the OIDs of the tables whose definition ingest has not reported. It is true until the next report.
	unconfirmed map[uint32]bool
	problems    map[string]string // by name of table, why its changes cannot be followed
	// newest is the highest ID among the definitions that were added to the set or registered at the start.
	newest uint32
}

// with returns the set with newer definitions, or more tables.
func (t tableSet) with(tables ...*row.Schema) tableSet {
	t.latest = maps.Clone(t.latest)
	if t.latest == nil {
		t.latest = map[uint32]*row.Schema{}
	}
	for _, s := range tables {
		t.latest[s.OID], t.newest = s, max(t.newest, s.ID)
	}
	return t
}

// withGone returns the set with tables that no longer exist.
func (t tableSet) withGone(oids ...uint32) tableSet {
	t = t.with()
	for _, oid := range oids {
		t.latest[oid] = nil
	}
	return t
}

// without returns the set without a table.
func (t tableSet) without(oid uint32) tableSet {
	t = t.with()
	t.replaced = maps.Clone(t.replaced)
	delete(t.latest, oid)
	delete(t.replaced, oid)
	return t
}

// withNew returns the set with a definition that was just registered.
func (t tableSet) withNew(s *row.Schema) tableSet {
	unconfirmed := map[uint32]bool{}
	maps.Copy(unconfirmed, t.unconfirmed)
	t.unconfirmed, unconfirmed[s.OID] = unconfirmed, true
	return t.with(s)
}

// observed returns the set with what ingest has found in the source. States has every captured table.
//
// Ingest may have read the catalog before a new definition arrived in the stream. So a new definition stays, even if
// states have another one; stale is then true. The next report is read later, and replaces it.
func (t tableSet) observed(states []ingest.TableState) (_ tableSet, stale bool) {
	t = t.with()
	t.successors, t.problems = map[uint32]*row.Schema{}, map[string]string{}
	replaced, unconfirmed := map[uint32]bool{}, map[uint32]bool{}
	maps.Copy(replaced, t.replaced)
	t.replaced = replaced
	for _, state := range states {
		if known := t.latest[state.OID]; t.unconfirmed[state.OID] && known != nil && state.Now != nil && known.ID != state.Now.ID {
			stale, unconfirmed[state.OID] = true, false
		} else {
			t.latest[state.OID] = state.Now
		}
		hasName := func(other ingest.TableState) bool { return other.Now != nil && other.Now.QualifiedName() == state.Name }
		if state.Now == nil && slices.ContainsFunc(states, hasName) {
			t.replaced[state.OID] = true
		}
		for _, s := range state.Successors {
			t.successors[s.OID] = s
		}
		if state.Now != nil && state.Problem != "" {
			t.problems[state.Now.QualifiedName()] = state.Problem
		}
	}
	t.unconfirmed = unconfirmed
	return t, stale
}

// only returns the set without the captured tables that names do not match. Ledgers stay.
func (t tableSet) only(names []string) tableSet {
	keep := t.of(names)
	t = t.with()
	maps.DeleteFunc(t.latest, func(_ uint32, s *row.Schema) bool { return s != nil && !slices.Contains(keep, s) && !isLedger(s) })
	return t
}

// isLedger reports whether a table is the ledger of a view. No view may read it, because the daemon would feed itself.
func isLedger(s *row.Schema) bool { return tablename.IsLedger(s.Name) }

// usable returns the captured tables and those of folds, in the order of their OIDs.
func (t tableSet) usable() []*row.Schema {
	list := slices.DeleteFunc(slices.Collect(maps.Values(t.latest)), func(s *row.Schema) bool { return s == nil })
	slices.SortFunc(list, func(a, b *row.Schema) int { return cmp.Compare(a.OID, b.OID) })
	return list
}

// captured returns the captured tables.
func (t tableSet) captured() []*row.Schema {
	return slices.DeleteFunc(t.usable(), func(s *row.Schema) bool { return folds.Owns(s.OID) })
}

// ofFolds returns the tables of folds.
func (t tableSet) ofFolds() []*row.Schema {
	return slices.DeleteFunc(t.usable(), func(s *row.Schema) bool { return !folds.Owns(s.OID) })
}

// of returns the tables that views can use if only the named tables are captured.
func (t tableSet) of(names []string) []*row.Schema {
	captures, err := cdc.Captures(names)
	if err != nil {
		return nil // the configuration was checked
	}
	return slices.DeleteFunc(t.usable(), func(s *row.Schema) bool { return !folds.Owns(s.OID) && !captures(s) || isLedger(s) })
}

// others returns the captured tables that the configuration does not name. They are captured until no document is made
// of them, and ledgers until no consumer needs them.
func (t tableSet) others() []*row.Schema {
	configured := t.of(t.names)
	return slices.DeleteFunc(t.captured(), func(s *row.Schema) bool { return slices.Contains(configured, s) })
}

// isTaken reports whether a table has the name.
func (t tableSet) isTaken(name string) bool {
	for _, tables := range []map[uint32]*row.Schema{t.latest, t.successors} {
		for _, s := range tables {
			if s != nil && s.QualifiedName() == name {
				return true
			}
		}
	}
	return false
}

// areUnchanged reports whether the tables of a view are as they were when it was compiled.
func (t tableSet) areUnchanged(v *views.View) bool {
	return !slices.ContainsFunc(v.Schemas(), func(s *row.Schema) bool {
		now := t.latest[s.OID]
		return now != nil && now.ID != s.ID
	})
}

// hasGuess reports whether a table of a view has a definition that only the stream has sent, without the numbers of its
// columns. The table had it in the middle of a migration, and a report of ingest will replace it.
func (t tableSet) hasGuess(v *views.View) bool {
	return slices.ContainsFunc(v.Tables(), func(oid uint32) bool {
		_, unconfirmed := t.unconfirmed[oid]
		now := t.latest[oid]
		return unconfirmed && now != nil && slices.ContainsFunc(now.Columns, func(c row.Column) bool { return c.Number == 0 })
	})
}

// definitions returns a text that identifies the definitions of a view's tables. If views follow migrations, any table
// may become one of them.
func (t tableSet) definitions(v *views.View) string {
	if t.follows {
		return t.usedDefinitions(v) + t.version()
	}
	return t.usedDefinitions(v)
}

func (t tableSet) usedDefinitions(v *views.View) string {
	var ids []uint32
	for _, s := range v.Schemas() {
		if now := t.latest[s.OID]; now != nil {
			ids = append(ids, now.ID)
		}
	}
	return fmt.Sprint(v.Binding(), ids)
}

// version returns a text that identifies the definitions of all tables.
func (t tableSet) version() string {
	var ids []uint32
	for _, s := range t.usable() {
		ids = append(ids, s.ID)
	}
	return fmt.Sprint(ids, t.names)
}

// catalog returns the tables for a comparison with views, with or without the successors.
func (t tableSet) catalog(successors bool) follow.Catalog {
	c := follow.Catalog{Follows: t.follows, Known: t.latest, Problems: t.problems, Uncaptured: t.uncaptured, Refused: t.refused}
	if successors && len(t.successors) > 0 {
		c.Known = maps.Clone(t.successors)
		maps.Copy(c.Known, t.latest)
	}
	return c
}

// isUsedBy reports whether a view is composed of the table that has a name, or had it when the view was compiled.
func (t tableSet) isUsedBy(v *views.View, name string) bool {
	return slices.ContainsFunc(v.Schemas(), func(s *row.Schema) bool {
		now := t.latest[s.OID]
		return s.QualifiedName() == name || now != nil && now.QualifiedName() == name
	})
}

// fit reports whether all tables of a view are captured, and it follows their changes without a new compilation.
func (t tableSet) fit(v *views.View) bool {
	return !slices.ContainsFunc(v.Tables(), func(oid uint32) bool { return t.latest[oid] == nil }) && len(v.Stale(t.latest)) == 0
}
