package ingest

import (
	"bytes"
	"context"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/control"
)

// ResendAfterGap makes Watch append all rows of some tables as recovered events, when they are loaded. It is called
// after StartAfterGap, with the same position, and may be repeated after a crash.
func ResendAfterGap(ctx context.Context, store control.Store, at pglogrepl.LSN, oids []uint32) error {
	task := recoveryTask{}.with(rowsReplaced, recoveryTask{Why: whyGap, Right: at, gap: gapOfAll})
	for _, oid := range oids {
		if err := task.store(ctx, store, oid); err != nil {
			return err
		}
	}
	return nil
}

// repeatedContext is the context of the transactions that repeat all rows of an outbox.
const repeatedContext = `{"` + event.RepeatedMember + `":true}`

// changesOf returns the changes that make up a difference. After lost commits, a new event can have the key of a lost
// one. Only an inserted row is an event, so the old row is then deleted first.
func (r *recoveryRun) changesOf(difference event.Event) []event.Event {
	if difference.Op != event.Update || r.task.gap < gapOfAll || r.pump.roleOf(r.table) == Ordinary || bytes.Equal(difference.Before, difference.After) {
		return []event.Event{difference}
	}
	return []event.Event{
		{Op: event.Delete, Schema: difference.Schema, Before: difference.Before, BeforeComplete: true},
		{Op: event.Insert, Schema: difference.Schema, After: difference.After},
	}
}
