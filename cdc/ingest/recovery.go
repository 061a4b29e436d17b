package ingest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// recovery is a stored task, and the goroutine that performs it. The functions of this file need the turn of Tables.
type recovery struct {
	task       atomic.Pointer[recoveryTask] // the goroutine replaces it when it has finished
	run        runState
	definition uint32 // the ID of the one that the goroutine uses
	stop       func() // ends a started goroutine, and waits for it
}

// runState is the state of a recovery's goroutine. It is not stored: after a restart, each counts as interrupted.
type runState int

const (
	runDue runState = iota
	runStarted
	runInterrupted // it is due again, and may have appended differences
)

// openRecoveries reads what an earlier process has stored for recoveries.
func (t *Tables) openRecoveries(ctx context.Context) error {
	tasks, err := storedTasks(ctx, t.pump.control)
	if err != nil {
		return err
	}
	for oid, task := range tasks {
		t.setTask(oid, task, runInterrupted)
	}
	shapes, err := storedShapes(ctx, t.pump.control)
	if err != nil {
		return err
	}
	for oid, s := range shapes {
		t.shapes[oid] = s
		t.mirror.SetStored(s.Definition)
	}
	return errors.Join(t.checked.read(ctx, t.pump.control), t.readHolders(ctx, shapes), t.pump.unseen.open(ctx, t.pump.control, shapes))
}

// task returns the task of a table. That of a current table is the zero value.
func (t *Tables) task(oid uint32) recoveryTask {
	if r := t.recoveries[oid]; r != nil {
		return *r.task.Load()
	}
	return recoveryTask{}
}

func (t *Tables) setTask(oid uint32, task recoveryTask, run runState) {
	t.recoveries[oid] = &recovery{run: run}
	t.recoveries[oid].task.Store(&task)
	t.setWithheld(oid, task)
}

// dueTask returns the task of a table, and reports whether it waits for a goroutine.
func (t *Tables) dueTask(oid uint32) (recoveryTask, bool) {
	task := t.task(oid)
	return task, task.state != tableCurrent && t.recoveries[oid].run != runStarted
}

// interrupt stops the goroutine of a table's recovery. The task stays.
func (t *Tables) interrupt(oid uint32) {
	if r := t.recoveries[oid]; r != nil && r.run == runStarted {
		r.stop()
		r.run = runInterrupted
	}
}

// nextTask interrupts the recovery of a table, and returns its task after an input.
func (t *Tables) nextTask(oid uint32, in tableInput, asked recoveryTask) recoveryTask {
	t.interrupt(oid)
	asked.Right = t.checked.lsn
	return t.task(oid).with(in, asked)
}

// storeTask stores what nextTask has returned.
func (t *Tables) storeTask(ctx context.Context, oid uint32, task recoveryTask) error {
	if err := task.store(ctx, t.pump.control, oid); err != nil {
		return err
	}
	faultpoint.Hit("recovery", "stored")
	run := runDue
	if t.task(oid).state != tableCurrent {
		run = t.recoveries[oid].run
	}
	t.setTask(oid, task, run)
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
	task, due := t.dueTask(table.OID)
	if !due {
		return nil
	}
	if d := t.mirror.Doubt(table.OID); d.Open && d.Right <= task.Right && d.Skip == task.Skip &&
		slices.Equal(d.Columns, task.Columns) && maps.Equal(d.Moved, task.Moved) && slices.Equal(d.Rewritten, task.Rewritten) {
		return nil
	}
	note := mirror.DoubtNote{
		Tables: t.withDerived(table), Open: true, Why: task.Why, Columns: task.Columns,
		Right: task.Right, Moved: task.Moved, Rewritten: task.Rewritten, Skip: task.Skip, Noticed: time.Now().UTC(),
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
	r := t.recoveries[table.OID]
	if r != nil && r.definition != table.ID {
		t.interrupt(table.OID)
		r.definition = table.ID
	}
	task, due := t.dueTask(table.OID)
	if !due {
		return nil
	}
	if err := t.openDoubt(ctx, table); err != nil {
		return err
	}
	run := &recoveryRun{
		Tables: t, task: task, table: table, repeated: r.run == runInterrupted, gapped: task.gap >= gapAnnounced && !task.state.resends(),
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	r.run, r.stop = runStarted, func() { cancel(); <-done }
	go func() {
		defer close(done)
		if run.retry(ctx) {
			r.task.Store(&recoveryTask{state: task.state.next(runFinished)})
			t.Look()
		}
	}()
	return nil
}

// stopRecoveries ends all goroutines of recoveries. It takes the turn itself.
func (t *Tables) stopRecoveries() {
	t.turn <- struct{}{}
	defer t.turn.release()
	for oid := range t.recoveries {
		t.interrupt(oid)
	}
	t.inserter.closeIdle()
}

// tidyRecoveries removes finished recoveries, those of tables that are no longer captured, and what they leave.
func (t *Tables) tidyRecoveries(ctx context.Context) error {
	for oid := range t.recoveries {
		if _, captured := t.captured.since[oid]; captured && t.task(oid).state != tableCurrent {
			continue
		}
		t.interrupt(oid)
		if t.task(oid).state != tableCurrent {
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
