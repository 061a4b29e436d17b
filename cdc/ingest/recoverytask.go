package ingest

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/mirror"
)

// recoveryTask describes what the journal lacks of a table. It is stored before the table's new shape, and deleted after
// the doubt has ended. Its progress is not stored: the mirror has the differences that were appended.
type recoveryTask struct {
	state tableState
	gap   gapKind
	Why   string
	// Right is a position at which the journal still had all changes of the table.
	Right pglogrepl.LSN
	// Moved, Rewritten and Skip are as in mirror.Doubt.
	Rewritten []int16
	Moved     map[string]int16
	Skip      pglogrepl.LSN

	// Load is the LoadedAt of the rows that are compared. Columns and Scope are as in cdc.Rewrite.
	Load    pglogrepl.LSN
	Columns []int16
	Scope   *cdc.Scope

	// Replaces is the table whose rows consumers have, in a state that resends. It is 0 if their rows are unknown.
	Replaces uint32
}

// canCompare reports whether a mirror has the rows that the journal's readers know, under the table's current key. A
// copy that a follower has loaded after the migration has the source's rows instead.
func (r recoveryTask) canCompare(m *mirror.Mirror, table *row.Schema) bool {
	if !r.state.hasStaleRows() || r.state == tableDropping {
		return false
	}
	state, _, err := m.LoadState(table.OID)
	return err == nil && state.Complete && state.LoadedAt == r.Load && state.CopiedAt <= r.Right && !m.HasOtherKey(table)
}

// with returns the task after an input that requests work. asked has the details of the request. The result includes
// the unfinished work of r.
func (r recoveryTask) with(in tableInput, asked recoveryTask) recoveryTask {
	next := asked
	if next.state = r.state.next(in); r.state == tableCurrent {
		return next
	}
	next.Right, next.Skip, next.gap = min(asked.Right, r.Right), r.Skip, asked.gap.after(r.gap)
	next.Moved = maps.Collect(maps.All(asked.Moved))
	maps.Copy(next.Moved, r.Moved)
	next.Rewritten = slices.Compact(slices.Sorted(slices.Values(slices.Concat(asked.Rewritten, r.Rewritten))))
	switch in {
	case changesMissed:
		next.Replaces = r.Replaces
		switch {
		case !r.state.hasStaleRows():
		case len(asked.Columns) == 0 || len(r.Columns) == 0:
			next.Load, next.Columns, next.Scope = r.Load, nil, asked.Scope.Union(r.Scope)
		default:
			next.Load, next.Columns = r.Load, slices.Compact(slices.Sorted(slices.Values(slices.Concat(asked.Columns, r.Columns))))
		}
	case rowsReplaced, tenantAdded:
		next.Load, next.Scope = r.Load, r.Scope
		if r.state.resends() && asked.Replaces != r.Replaces {
			next.Replaces = 0
		}
	}
	if next.state.resends() {
		next.Columns = nil
	}
	return next
}

// Recovering returns the tables with unfinished comparisons, in ascending order of OID.
func Recovering(ctx context.Context, store control.Store) ([]uint32, error) {
	tasks, err := storedTasks(ctx, store)
	return slices.Sorted(maps.Keys(tasks)), err
}

// ComparesAll reports whether each of the tables has an unfinished comparison, and the mirror has the rows for it.
func ComparesAll(ctx context.Context, store control.Store, m *mirror.Mirror, tables []*row.Schema) (bool, error) {
	tasks, err := storedTasks(ctx, store)
	return !slices.ContainsFunc(tables, func(table *row.Schema) bool { return !tasks[table.OID].canCompare(m, table) }), err
}

// withColumns extends a task to some columns of all rows. It keeps and changes moved.
func (r recoveryTask) withColumns(why string, numbers []int16, moved map[string]int16) recoveryTask {
	if r.Why == "" || len(r.Columns) > 0 {
		r.Columns = slices.Compact(slices.Sorted(slices.Values(append(numbers, r.Columns...))))
	}
	maps.Copy(moved, r.Moved)
	r.Why, r.Scope, r.Moved = cmp.Or(r.Why, why), nil, moved
	return r
}
