package ingest

import (
	"context"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// recoveryRun performs a task. It runs beside the checks, without the turn of Tables.
type recoveryRun struct {
	*Tables
	task     recoveryTask
	table    *row.Schema
	repeated bool // an earlier run may have appended differences

	gapped      bool // the journal has the gap
	differences int
}

// retry repeats the task until it is finished or ctx ends, and reports whether it is finished.
func (r *recoveryRun) retry(ctx context.Context) bool {
	began, waits := time.Now(), backoff.New(r.loader.cfg.Retry)
	// Each step is repeated alone, because no difference may follow the end of the doubt.
	for _, step := range []func(context.Context) error{r.appendAll, r.endDoubt, r.deleteTask} {
		for err := step(ctx); err != nil; err = step(ctx) {
			if ctx.Err() == nil {
				r.log.Warn("comparison of table postponed", "table", r.table.QualifiedName(), "error", err)
			}
			if waits.Wait(ctx) != nil {
				return false
			}
		}
	}
	r.log.Info("table compared", "table", r.table.QualifiedName(), "differences", r.differences, "took", time.Since(began).Round(time.Millisecond))
	return true
}

// appendAll appends the gap and the differences.
func (r *recoveryRun) appendAll(ctx context.Context) error {
	faultpoint.Hit("recovery", "begun")
	since, err := r.inserter.position(ctx)
	if err != nil {
		return err
	}
	if r.task.state.hasStaleRows() {
		if err := r.compare(ctx, since); err != nil {
			return err
		}
	}
	if r.task.state.resends() {
		return r.resend(ctx, since)
	}
	return nil
}

func (r *recoveryRun) endDoubt(ctx context.Context) error {
	faultpoint.Hit("recovery", "compared")
	note := mirror.DoubtNote{Tables: r.withDerived(r.table), Differed: r.gapped || r.repeated || len(r.task.Moved) > 0}
	return r.inserter.insert(ctx, &insertion{note: note})
}

func (r *recoveryRun) deleteTask(ctx context.Context) error {
	faultpoint.Hit("recovery", "ended")
	return r.pump.control.Delete(ctx, recoveryKey(r.table.OID))
}

// compare appends the differences between the mirror's table and a new copy.
func (r *recoveryRun) compare(ctx context.Context, since pglogrepl.LSN) error {
	r.setWithheld(r.table.OID, r.task)
	return r.withCopy(ctx, r.table, scratchTable{since, r.task.Scope}, func(copied *mirror.Mirror) error {
		faultpoint.Hit("recovery", "loaded")
		if r.task.gap >= gapOfTable {
			if err := r.appendGap(ctx); err != nil {
				return err
			}
		}
		c := &mirror.Comparison{Old: r.mirror, New: copied, OldTable: r.table, NewTable: r.table, Within: r.task.Scope.Contains}
		return r.appendDifferences(ctx, c, func() bool {
			return r.task.canCompare(r.mirror, r.table) && copied.Loaded(r.table.OID) && !copied.HasOtherKey(r.table)
		})
	})
}

// resend appends the changes that make a consumer's copy equal to the mirror's table.
func (r *recoveryRun) resend(ctx context.Context, since pglogrepl.LSN) error {
	if err := r.awaitTable(ctx, since); err != nil {
		return err
	}
	load, _, err := r.mirror.LoadState(r.table.OID)
	hasRows := func(part mirror.LoadRange) bool { return part.Rows > 0 }
	if err != nil || r.task.state == tableNew && !r.repeated && !slices.ContainsFunc(load.Ranges, hasRows) {
		return err
	}
	c := &mirror.Comparison{Old: r.mirror, New: r.mirror, OldTable: r.replaced(), NewTable: r.table, Since: since}
	var first []event.Event
	if c.OldTable == nil {
		// These rows are events. They are only repeated if some may never have been sent.
		role := r.pump.roleOf(r.table)
		if role == EventStore && r.task.gap < gapOfAll || role == Outbox && r.task.gap == gapPossible {
			return r.appendGap(ctx)
		}
		if role != EventStore { // its TRUNCATE would empty the folds
			first = append(first, event.Event{Op: event.Truncate, Schema: r.table})
		}
	}
	if err := r.appendGap(ctx, first...); err != nil {
		return err
	}
	return r.appendDifferences(ctx, c, func() bool {
		return r.mirror.Loaded(r.table.OID) && !r.mirror.HasOtherKey(r.table) && (c.OldTable == nil || r.replaced() != nil)
	})
}

// awaitTable blocks until the mirror's table is complete, and the stream has reached a position.
func (r *recoveryRun) awaitTable(ctx context.Context, lsn pglogrepl.LSN) error {
	for {
		changed := r.loader.changed.Next()
		progress, moved := r.mirror.Progress()
		if progress.LSN >= lsn && r.mirror.Loaded(r.table.OID) {
			return nil
		}
		select {
		case <-changed:
		case <-moved:
		case <-time.After(askAgain):
			r.loader.ask(lsn)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// replaced returns the table whose stored rows consumers have under this table's name and key, or nil. A table that was
// changed under another name has other rows by now.
func (r *recoveryRun) replaced() *row.Schema {
	old, ok := r.registry.Latest(r.task.Replaces)
	if !ok || r.mirror.OnlyName(old.OID) != r.table.QualifiedName() {
		return nil
	}
	state, _, err := r.mirror.LoadState(old.OID)
	if err != nil || old.QualifiedName() != r.table.QualifiedName() && state.LoadedAt > r.task.Right {
		return nil // its load may have come after such changes
	}
	sameName := func(a, b int) bool { return old.Columns[a].Name == r.table.Columns[b].Name }
	if !r.mirror.Loaded(old.OID) || r.mirror.HasOtherKey(old) || !slices.EqualFunc(old.Key, r.table.Key, sameName) {
		return nil
	}
	return old
}

// appendGap appends the gap, unless the journal has it, and further events.
func (r *recoveryRun) appendGap(ctx context.Context, events ...event.Event) error {
	return r.inserter.insert(ctx, &insertion{events: func(end pglogrepl.LSN) ([]event.Event, error) { return r.withGap(events, end) }})
}

// withGap puts the gap before events that the pump is about to append, unless the journal has it.
func (r *recoveryRun) withGap(events []event.Event, end pglogrepl.LSN) ([]event.Event, error) {
	if r.gapped {
		return events, nil
	}
	name, epoch, reason := r.table.QualifiedName(), r.pump.cfg.Epoch, mirror.GapTableChanged
	if r.task.state.resends() {
		reason = mirror.GapTableReplaced
	}
	gap, err := event.NewGap(event.GapInfo{
		Reasons: []string{reason}, What: []string{name + ": " + r.task.Why}, From: r.task.Right.String(), To: end.String(),
		Epoch: epoch, Before: epoch, Accepted: time.Now().UTC(), Table: name, OID: r.table.OID,
	})
	r.gapped = err == nil
	return append([]event.Event{gap}, events...), err
}
