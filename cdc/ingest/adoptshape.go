package ingest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

const whyUnpublished = "it was not in the publication, or not with all of its changes, for a while"

// adoptShape has a table compared or loaded again if it needs that, and stores its shape. The source sends all of its
// changes. was may be nil. The shape is stored last, so a crash only repeats the steps before.
func (w *watcher) adoptShape(ctx context.Context, table *row.Schema, was, now *cdc.Shape, failure string) error {
	task, err := w.missed(ctx, was, now)
	if err != nil {
		return err
	}
	switched := false
	if was != nil {
		if err := w.recordDrops(ctx, was.Definition, now.Definition); err != nil {
			return fmt.Errorf("record the dropped columns of %s: %w", table.QualifiedName(), err)
		}
		task.Moved, task.Rewritten = movedNames(was.Definition, now.Definition), now.Rewritten(was)
		task = task.withReusedNames(w.registry.Versions(table.OID), was.Definition, now.Definition)
		task, switched = task.withSwitched(was.Definition, now.Definition)
	}
	if task.Why != "" {
		if err := w.requestComparison(ctx, table, task); err != nil {
			return err
		}
	}
	if why, in := w.reloadReason(table, was, now, failure); why != "" {
		if err := w.reloadTable(ctx, table, why, in); err != nil {
			return err
		}
	}
	if switched { // after the next shape, only the doubt keeps views from the missing values
		if err := w.openDoubt(ctx, table); err != nil {
			return err
		}
	}
	if was == nil || !sameShape(was, now) {
		if was != nil && losesName(was.Definition, table) {
			w.moveOffset(ctx, table)
		}
		if err := w.putShape(ctx, table.OID, now); err != nil {
			return err
		}
	}
	_, moment := w.catalog.Signs()
	if last := w.last[table.OID]; last == nil || last.Attributes != now.Attributes {
		w.altered[table.OID] = moment.Inserted
	}
	w.last[table.OID] = now
	if err := w.resumeUnlessRewritten(ctx, table); err != nil {
		return err
	}
	w.loader.Add(table) // has an effect only if it was dropped, or its load was ended
	return w.pump.unseen.settle(ctx, w.pump.control, now, w.streamed[table.OID], moment.Flushed)
}

// resumeUnlessRewritten is resume, but only opens the doubt of a rewrite. See resumeRewritten.
func (w *watcher) resumeUnlessRewritten(ctx context.Context, table *row.Schema) error {
	if task, due := w.dueTask(table.OID); !due || len(task.Rewritten) == 0 {
		return w.resume(ctx, table)
	}
	err := w.openDoubt(ctx, table)
	if err == nil {
		w.rewritten = append(w.rewritten, table)
	}
	return err
}

// resumeRewritten starts the comparisons of the rewrites that a check has found. So no difference of a migration comes
// before all of its doubts are open, and WatchConfig.Rewritten has returned.
func (w *watcher) resumeRewritten(ctx context.Context) (err error) {
	if len(w.rewritten) > 0 && w.cfg.Rewritten != nil {
		w.cfg.Rewritten()
	}
	for _, table := range w.rewritten {
		err = errors.Join(err, w.resume(ctx, table))
	}
	return err
}

// DropKey returns the key in the control store of the moment by which a column of that last name was dropped.
func DropKey(table uint32, column string) string { return fmt.Sprintf("dropped/%d/%s", table, column) }

// recordDrops stores the source's present position and time, as JSON, for each column that a table has lost.
func (w *watcher) recordDrops(ctx context.Context, was, now *row.Schema) (err error) {
	for _, c := range was.Columns {
		if _, presence := now.Place(&c); presence != row.Present && err == nil {
			var moment []byte
			if err = w.conn.QueryRow(ctx, `SELECT json_build_object('time', clock_timestamp(), 'lsn',
				CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_insert_lsn() END - '0/0')`).Scan(&moment); err == nil {
				err = w.pump.control.Put(ctx, DropKey(now.OID, c.Name), moment)
			}
		}
	}
	return err
}

// losesName reports whether a column was dropped or renamed.
func losesName(was, now *row.Schema) bool {
	return slices.ContainsFunc(was.Columns, func(c row.Column) bool { return now.Column(c.Name) < 0 })
}

// movedNames returns the names that another column has taken, each with the number of its former column.
func movedNames(was, now *row.Schema) map[string]int16 {
	moved := map[string]int16{}
	for _, c := range was.Columns {
		if at := now.Column(c.Name); at >= 0 && now.Columns[at].Number != c.Number {
			moved[c.Name] = c.Number
		}
	}
	return moved
}

// withReusedNames adds to a task the names that were free in was, and that another column had in an earlier version. A
// migration then has the same result whether or not a check falls between its statements.
func (r recoveryTask) withReusedNames(versions []*row.Schema, was, now *row.Schema) recoveryTask {
	for _, c := range now.Columns {
		if c.Unused() || was.Column(c.Name) >= 0 {
			continue
		}
		for _, earlier := range versions {
			if at := earlier.Column(c.Name); at >= 0 && earlier.Columns[at].Number != 0 && earlier.Columns[at].Number != c.Number {
				r = r.withColumns("column "+c.Name+" has the name of an earlier one", []int16{c.Number}, map[string]int16{c.Name: earlier.Columns[at].Number})
			}
		}
	}
	return r
}

// moveWithin limits the wait of moveOffset. A large transaction that delays it moves the offset, too.
const moveWithin = 3 * time.Second

// moveOffset appends an empty note, so that documents which change with a definition get a new version.
func (w *watcher) moveOffset(ctx context.Context, table *row.Schema) {
	limited, cancel := context.WithTimeoutCause(ctx, moveWithin, errNoRoom)
	defer cancel()
	if err := w.appendNote(limited, mirror.DoubtNote{}); err != nil && ctx.Err() == nil {
		w.log.Warn("changed documents may keep their versions", "table", table.QualifiedName(), "error", err)
	}
}

// missed returns which rows may have changed without events between two shapes. If none have, the task has no reason.
func (w *watcher) missed(ctx context.Context, was, now *cdc.Shape) (recoveryTask, error) {
	if was == nil {
		return recoveryTask{}, nil
	}
	oid := now.Definition.OID
	isUnknown := func(partition uint32) bool { return was.Partitions[partition] == 0 && now.Partitions[partition] == 0 }
	switch {
	case was.Published != now.Published || !was.Sends():
		return recoveryTask{Why: whyUnpublished, gap: gapOfTable}, nil
	case was.OptionsWritten != 0 && was.OptionsWritten != now.OptionsWritten:
		return recoveryTask{Why: "the publication was altered, and may have left out changes"}, nil
	case w.streamed[oid].columns:
		return recoveryTask{Why: "rows were written between two changes of its columns"}, nil
	case slices.ContainsFunc(w.streamed[oid].partitions, isUnknown):
		return recoveryTask{Why: "a partition was added, written and removed between two checks"}, nil
	case w.last[oid] == nil && len(now.Labels) > len(was.Labels) && len(was.LabelsWritten) > 0:
		return recoveryTask{Why: "an enum got a label while the daemon was stopped, and may have renamed it since"}, nil
	case replacesWithheld(was, now):
		return recoveryTask{Why: "a withheld column was dropped, and earlier changes do not show whether they contain it or a newer one"}, nil
	case was.Attributes != now.Attributes && w.confusable(now.Definition):
		return recoveryTask{Why: "a column was dropped and a similar one was added, and earlier changes do not show which of the two they contain"}, nil
	}
	if last := w.last[oid]; last != nil && sameShape(last, was) {
		was = last
	}
	found, err := cdc.FindRewrite(ctx, w.conn, was, now)
	if numbers := leftOwnType(was.Definition, now.Definition); found.Why == "" && len(numbers) > 0 {
		found = cdc.Rewrite{Why: "a column has another type, and earlier changes may name one that was dropped", Columns: numbers}
	}
	return recoveryTask{Why: found.Why, Columns: found.Columns, Scope: found.Scope}, err
}

// replacesWithheld reports whether a column that was not captured was dropped, and a later one was added or altered.
// The stream may then have left out values of the later one.
func replacesWithheld(was, now *cdc.Shape) bool {
	for number, written := range was.Written {
		is := func(c row.Column) bool { return c.Number == number }
		if now.Written[number] == written || slices.ContainsFunc(slices.Concat(was.Definition.Columns, now.Definition.Columns), is) ||
			slices.ContainsFunc(now.Definition.Unsent, func(u row.Unsent) bool { return u.Number == number }) {
			continue
		}
		if slices.ContainsFunc(now.Definition.Columns, func(c row.Column) bool {
			return c.Number > number && now.Written[c.Number] != was.Written[c.Number]
		}) {
			return true
		}
	}
	return false
}

// firstUserOID is the lowest OID of an object that is not built into Postgres.
const firstUserOID = 16384

// leftOwnType returns the numbers of the columns that had a user-defined type, and have another one. If the first was
// dropped before the stream described it, rows are stored with an unknown type.
func leftOwnType(was, now *row.Schema) (numbers []int16) {
	for i := range was.Columns {
		c := &was.Columns[i]
		if at, presence := now.Place(c); presence == row.Present && c.Type.OID >= firstUserOID && c.Type.OID != now.Columns[at].Type.OID {
			numbers = append(numbers, now.Columns[at].Number)
		}
	}
	return numbers
}

// requestComparison stores a task that compares the rows that the mirror has now.
func (w *watcher) requestComparison(ctx context.Context, table *row.Schema, task recoveryTask) error {
	state, _, err := w.mirror.LoadState(table.OID)
	if err != nil {
		return err
	}
	if state.Complete {
		w.log.Warn("table is compared with the source", "table", table.QualifiedName(), "why", task.Why)
	}
	task.Load = state.LoadedAt
	if w.pump.roleOf(table) == EventStore {
		task.Columns, task.Rewritten = nil, nil // the doubt is also that of the folds, which have other columns
	}
	return w.storeTask(ctx, table.OID, w.nextTask(table.OID, changesMissed, task))
}

// reloadReason returns why the mirror cannot keep the rows of a table, or "". in is rowsUnusable if consumers have
// missed changes, or know the rows by another key.
func (w *watcher) reloadReason(table *row.Schema, was, now *cdc.Shape, failure string) (why string, in tableInput) {
	switch task := w.task(table.OID); {
	case len(table.Key) > 0 && w.mirror.HasOtherKey(table):
		return "it has another key", rowsUnusable
	case mirror.MissedChanges(failure):
		return failure, rowsUnusable
	case failure != "":
		return failure, reloadNeeded
	case task.state.hasStaleRows() && !task.canCompare(w.mirror, table):
		return task.Why, rowsUnusable
	case was != nil && len(excludedSince(was.Definition, now.Definition, w.registry.Versions(table.OID)...)) > 0:
		return "a column is now excluded; " + earlierValues, reloadNeeded
	}
	return "", in
}

// reloadTable drops a table, so that it is loaded again. If its rows were in doubt, consumers then get all of them.
func (w *watcher) reloadTable(ctx context.Context, table *row.Schema, why string, in tableInput) error {
	w.log.Warn("table is loaded again", "table", table.QualifiedName(), "why", why)
	if err := w.loader.Remove(ctx, table.OID); err != nil {
		return err
	}
	task := w.nextTask(table.OID, in, recoveryTask{Why: why})
	if task.state != tableDropping {
		return w.forget(ctx, []*row.Schema{table})
	}
	skip, err := w.inserter.position(ctx)
	if err != nil {
		return err
	}
	task.Skip = skip
	if err := w.storeTask(ctx, table.OID, task); err != nil {
		return err
	}
	if err := w.openDoubt(ctx, table); err != nil {
		return err
	}
	if err := w.forget(ctx, []*row.Schema{table}); err != nil {
		return err
	}
	task.state = task.state.next(rowsDropped)
	return w.storeTask(ctx, table.OID, task)
}

// suspend records that the source does not send all changes of a table. Its rows are kept for a comparison.
func (w *watcher) suspend(ctx context.Context, table *row.Schema) error {
	w.interrupt(table.OID)
	if err := w.loader.Remove(ctx, table.OID); err != nil {
		return err
	}
	if task := w.task(table.OID); task.state.hasStaleRows() && task.gap >= gapOfTable && task.Scope == nil {
		return nil
	}
	return w.requestComparison(ctx, table, recoveryTask{Why: whyUnpublished, gap: gapOfTable})
}

// leaveUnpublished opens the doubt about a table that cannot be published now. No erasure would reach its rows, so an
// erasable mirror drops them.
func (w *watcher) leaveUnpublished(ctx context.Context, table *row.Schema) error {
	_, begun, err := w.mirror.LoadState(table.OID)
	if err == nil && begun && w.mirror.Erasable() {
		err = w.forget(ctx, []*row.Schema{table})
	}
	return errors.Join(err, w.openDoubt(ctx, table))
}
