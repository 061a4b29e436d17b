package ingest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

const whyGap = "changes are missing in the journal"

// Bridge is a gap after which the mirror keeps its tables. Watch compares each with the source, so views continue in
// their generations.
type Bridge struct {
	Info    event.GapInfo
	To      pglogrepl.LSN // from which the source is read again
	Current time.Time     // when the journal last had all changes
}

// Append replaces AppendGap and StartAfterGap. It stores a comparison for each captured table, and appends the doubt
// about all tables and the gap. The mirror has caught up with the journal. A call may be repeated after a crash.
func (b Bridge) Append(ctx context.Context, j *journal.Journal, m *mirror.Mirror, store control.Store) error {
	note, err := b.storeTasks(ctx, m, store)
	if err != nil {
		return err
	}
	text, err := json.Marshal(note)
	if err != nil {
		return err
	}
	b.Info.Compared = true
	gap, err := event.NewGap(b.Info)
	if err != nil {
		return err
	}
	// The doubt comes first, so that no watermark passes the gap.
	doubt, announcement := gapPart(b.To-2), gapPart(b.To, gap)
	doubt.Recovered, doubt.Context, announcement.Recovered = true, text, true
	for _, part := range append(cutPart(j.Head()), doubt, announcement) {
		if head := j.Head(); head.EndLSN >= part.EndLSN && head.EndLSN <= b.To {
			continue
		}
		if _, err := appendParts(ctx, j, []journal.Part{part}); err != nil {
			return err
		}
		faultpoint.Hit("gap", "journaled")
	}
	return SetAcknowledged(ctx, store, b.To)
}

// storeTasks requests the comparisons, and returns the note of their doubt.
func (b Bridge) storeTasks(ctx context.Context, m *mirror.Mirror, store control.Store) (note mirror.DoubtNote, err error) {
	captured, err := CapturedSince(ctx, store)
	if err != nil {
		return note, err
	}
	unfinished, err := storedTasks(ctx, store)
	if err != nil {
		return note, err
	}
	var checked checkedPosition
	if err := checked.read(ctx, store); err != nil {
		return note, err
	}
	for oid := range captured {
		load, _, err := m.LoadState(oid)
		if err != nil {
			return note, fmt.Errorf("read load state of table %d: %w", oid, err)
		}
		task := unfinished[oid].with(changesMissed, recoveryTask{Why: whyGap, Right: checked.lsn, gap: gapAnnounced, Load: load.LoadedAt})
		if err := task.store(ctx, store, oid); err != nil {
			return note, err
		}
	}
	tables := slices.Collect(maps.Keys(captured))
	for _, t := range m.Tables() { // also the derived ones
		tables = append(tables, t.OID)
	}
	slices.Sort(tables)
	return mirror.DoubtNote{Tables: slices.Compact(tables), Open: true, Why: whyGap, Right: checked.lsn, Noticed: b.Current}, nil
}
