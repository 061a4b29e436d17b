package executor

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/event"
)

// IsStored reports whether an envelope is that of a row of the event store.
func IsStored(e *event.Envelope) bool {
	var key struct {
		Stream  string
		Version json.RawMessage
	}
	return json.Unmarshal(e.Key, &key) == nil && key.Version != nil && key.Stream == e.Subject && uuid.Validate(e.ID) == nil
}

// Recheck prepares events from around a gap for Handle. It omits rows of the event store that the database no longer
// has, if they are recovered or before the offset doubted. Recovered events lose their place, which is not that of their
// commit. Those of the event store are treated as Recover treats them.
func (d *Decider) Recheck(ctx context.Context, events []event.Envelope, doubted event.Offset, since time.Time) ([]event.Envelope, error) {
	isChecked := func(e *event.Envelope) bool { return (e.Recovered || e.Place.Offset < doubted) && IsStored(e) }
	var ids []string
	for n := range events {
		if isChecked(&events[n]) {
			ids = append(ids, events[n].ID)
		}
	}
	recorded, err := d.x.awaitRecorded(ctx, ids)
	if err != nil {
		return nil, fmt.Errorf("look up inputs in the event store: %w", err)
	}
	kept := make([]event.Envelope, 0, len(events))
	for _, e := range events {
		at, found := recorded[e.ID]
		if isChecked(&e) && (!found || e.Recovered && at.Before(since)) {
			continue
		}
		if e.Recovered {
			if e.Place = (event.Place{}); found {
				e.Time = at
			}
		}
		kept = append(kept, e)
	}
	return kept, nil
}

// awaitRecorded is recordedAt for events whose commits may not be visible yet.
func (x *Executor) awaitRecorded(ctx context.Context, ids []string) (recorded map[string]time.Time, err error) {
	complete := false
	err = x.awaitWriters(ctx, func() (_ bool, err error) {
		recorded, err = x.recordedAt(ctx, ids)
		complete = !slices.ContainsFunc(ids, func(id string) bool { return recorded[id].IsZero() })
		return complete, err
	})
	if err != nil || complete {
		return recorded, err
	}
	return x.recordedAt(ctx, ids)
}

// recordedAt returns the times of those events that the event store has, by ID.
func (x *Executor) recordedAt(ctx context.Context, ids []string) (map[string]time.Time, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	const query = "SELECT event_id::text, recorded_at FROM lanternist.events WHERE event_id = ANY ($1::text[]::uuid[])"
	rows, _ := x.pool.Query(ctx, query, pgx.QueryExecModeCacheDescribe, ids) // ForEachRow returns the error
	recorded := map[string]time.Time{}
	var id string
	var at time.Time
	_, err := pgx.ForEachRow(rows, []any{&id, &at}, func() error {
		recorded[id] = at
		return nil
	})
	return recorded, err
}
