package ingest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/internal/testing/faultpoint"
	"github.com/lanternist/lanternist/mirror"
	"github.com/lanternist/lanternist/row"
)

// recovery is a stored task, and the goroutine that performs it. The functions of this file need the turn of Tables.
type recovery struct {
	task       recoveryTask
	definition uint32      // the ID of the one that the goroutine uses
	repeated   bool        // an earlier run may have appended differences
	stop       func()      // ends the goroutine, and waits for it; nil if none was started
	finished   atomic.Bool // the doubt has ended, and the task is deleted
}

// openRecoveries reads what an earlier process has stored for recoveries.
func (t *Tables) openRecoveries(ctx context.Context) error {
	tasks, err := storedTasks(ctx, t.pump.control)
	if err != nil {
		return err
	}
	for oid, task := range tasks {
		t.recoveries[oid] = &recovery{task: task, repeated: true}
		t.setWithheld(oid, task)
	}
	shapes, err := storedShapes(ctx, t.pump.control)
	if err != nil {
		return err
	}
	maps.Copy(t.shapes, shapes)
	return errors.Join(t.checked.read(ctx, t.pump.control), t.readHolders(ctx, shapes), t.pump.unseen.open(ctx, t.pump.control, shapes))
}

// unfinished returns the recovery of a table, or nil.
func (t *Tables) unfinished(oid uint32) *recovery {
	if r := t.recoveries[oid]; r != nil && !r.finished.Load() {
		return r
	}
	return nil
}

// interrupt stops the goroutine of a table's recovery. The task stays.
func (t *Tables) interrupt(oid uint32) {
	if r := t.recoveries[oid]; r != nil && r.stop != nil {
		r.stop()
		r.stop, r.repeated = nil, true
	}
}

// nextTask interrupts the recovery of a table, and returns a task that includes its work.
func (t *Tables) nextTask(oid uint32, task recoveryTask) recoveryTask {
	t.interrupt(oid)
	task.Right = t.checked.lsn
	if r := t.unfinished(oid); r != nil {
		return task.after(r.task)
	}
	return task
}

// storeTask stores what nextTask has returned.
func (t *Tables) storeTask(ctx context.Context, oid uint32, task recoveryTask) error {
	if err := task.store(ctx, t.pump.control, oid); err != nil {
		return err
	}
	faultpoint.Hit("recovery", "stored")
	old := t.unfinished(oid)
	t.recoveries[oid] = &recovery{task: task, repeated: old != nil && old.repeated}
	t.setWithheld(oid, task)
	return nil
}

// noteWithin limits how long a check waits for the stream to take a note.
const noteWithin = 10 * time.Second

var errNoRoom = errors.New("the stream is disconnected, or inside a large transaction")

func (t *Tables) appendNote(ctx context.Context, note mirror.DoubtNote) error {
	if t.stalled {
		return errNoRoom
	}
	ctx, cancel := context.WithTimeoutCause(ctx, noteWithin, errNoRoom)
	defer cancel()
	err := t.inserter.insert(ctx, &insertion{note: note})
	t.stalled = ctx.Err() != nil
	return err
}

// openDoubt makes the journal show the doubt of a table's task, if it has one that is not running.
func (t *Tables) openDoubt(ctx context.Context, table *row.Schema) error {
	r := t.unfinished(table.OID)
	if r == nil || r.stop != nil {
		return nil
	}
	if d := t.mirror.Doubt(table.OID); d.Open && d.Right <= r.task.Right && d.Skip == r.task.Skip &&
		slices.Equal(d.Columns, r.task.Columns) && maps.Equal(d.Moved, r.task.Moved) {
		return nil
	}
	note := mirror.DoubtNote{
		Tables: t.withDerived(table), Open: true, Why: r.task.Why, Columns: r.task.Columns,
		Right: r.task.Right, Moved: r.task.Moved, Skip: r.task.Skip, Noticed: time.Now().UTC(),
	}
	return wrapped("record the doubt about "+table.QualifiedName(), t.appendNote(ctx, note))
}

// withDerived returns the OIDs of a table and of those that are derived from it. It needs no turn.
func (t *Tables) withDerived(table *row.Schema) []uint32 {
	oids := []uint32{table.OID}
	if t.pump.roleOf(table) == EventStore {
		for _, have := range t.mirror.Tables() {
			if t.pump.derives(have.OID) {
				oids = append(oids, have.OID)
			}
		}
	}
	return oids
}

// resume starts the recovery of a table, if it has one that is not running. The source sends all changes of the table.
func (t *Tables) resume(ctx context.Context, table *row.Schema) error {
	if r := t.unfinished(table.OID); r != nil && r.definition != table.ID {
		t.interrupt(table.OID)
		r.definition = table.ID
	}
	r := t.unfinished(table.OID)
	if r == nil || r.stop != nil {
		return nil
	}
	if err := t.openDoubt(ctx, table); err != nil {
		return err
	}
	run := &recoveryRun{Tables: t, task: r.task, table: table, repeated: r.repeated, gapped: r.task.Announced && !r.task.Resend}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	r.stop = func() { cancel(); <-done }
	go func() {
		defer close(done)
		if run.retry(ctx) {
			r.finished.Store(true)
			t.Look()
		}
	}()
	return nil
}

// stopRecoveries ends all goroutines of recoveries. It takes the turn itself.
func (t *Tables) stopRecoveries() {
	t.turn <- struct{}{}
	defer t.end()
	for oid := range t.recoveries {
		t.interrupt(oid)
	}
	t.inserter.closeIdle()
}

// tidyRecoveries removes finished recoveries, those of tables that are no longer captured, and what they leave.
func (t *Tables) tidyRecoveries(ctx context.Context) error {
	for oid, r := range t.recoveries {
		if _, captured := t.captured.since[oid]; captured && !r.finished.Load() {
			continue
		}
		t.interrupt(oid)
		if !r.finished.Load() {
			if err := t.pump.control.Delete(ctx, recoveryKey(oid)); err != nil {
				return fmt.Errorf("delete %s: %w", recoveryKey(oid), err)
			}
		}
		t.setWithheld(oid, recoveryTask{})
		t.pump.unseen.forget(oid)
		delete(t.recoveries, oid)
	}
	if len(t.recoveries) == 0 {
		defer t.inserter.closeIdle()
	}
	left := slices.DeleteFunc(t.mirror.Doubted(), func(oid uint32) bool {
		return t.recoveries[oid] != nil || t.pump.derives(oid) && len(t.recoveries) > 0
	})
	if len(left) > 0 {
		if err := t.appendNote(ctx, mirror.DoubtNote{Tables: left, Differed: true}); err != nil {
			return fmt.Errorf("end the doubt about tables %v: %w", left, err)
		}
	}
	return t.dropReplaced(ctx)
}
