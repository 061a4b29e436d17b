package executor

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
)

// Upgrade adapts all waiting instances of older definitions to this one. Events can be handled meanwhile.
func (d *Decider) Upgrade(ctx context.Context) error {
	for after := ""; ; {
		rows, err := d.x.pool.Query(ctx, `SELECT substr(stream, length($1::text) + 2) FROM lanternist.instances
			WHERE `+ofProcess+` AND stream > $2 AND definition <> $3 ORDER BY stream LIMIT $4`, d.process.Name, after, d.process.Hash(), maxChanges)
		if err != nil {
			return fmt.Errorf("find instances of older definitions: %w", err)
		}
		keys, err := pgx.CollectRows(rows, pgx.RowTo[string])
		if err != nil || len(keys) == 0 {
			return err
		}
		if err := d.upgrade(ctx, keys); err != nil {
			return err
		}
		after = d.process.Stream(keys[len(keys)-1])
	}
}

func (d *Decider) upgrade(ctx context.Context, keys []string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.retired {
		return ErrRetired
	}
	all := make([]*instance, len(keys))
	for n, key := range keys {
		all[n] = d.instance(key)
	}
	return d.advanceAll(ctx, all)
}

// Inputs returns the types of all events that the decider handles.
func (d *Decider) Inputs() []string {
	return slices.Concat(d.types, slices.DeleteFunc(process.OwnTypes(), func(typ string) bool { return !process.IsInput(typ) }))
}

// Timeline returns the timeline of the database. After it has changed, the last decisions may be lost: call Recover.
func (d *Decider) Timeline(ctx context.Context) (timeline string, err error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	err = d.x.pool.QueryRow(ctx, "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)").Scan(&timeline)
	return timeline, err
}

// Recover handles the inputs that the event store has recorded since a time, for a journal that lacks some of them.
// Inputs that were handled before have no effect. Events of rules, outboxes and messages cannot be recovered.
func (d *Decider) Recover(ctx context.Context, since time.Time) error {
	if err := d.x.awaitWriters(ctx, func() (bool, error) { return false, nil }); err != nil {
		return err
	}
	until, err := d.x.databaseTime(ctx)
	if err != nil {
		return err
	}
	for position := int64(0); ; {
		rows, err := d.x.pool.Query(ctx, `SELECT e.position, e.event_id::text, e.type, e.type_version, e.stream, e.recorded_at,
				e.data, e.metadata, coalesce(e.correlation_id, '')
			FROM unnest($1::text[]) t, LATERAL (SELECT * FROM lanternist.events
				WHERE type = t AND (recorded_at, position) > ($2, $3) AND recorded_at <= $4 ORDER BY recorded_at, position LIMIT $5) e
			ORDER BY e.recorded_at, e.position LIMIT $5`, d.Inputs(), since, position, until, maxChanges)
		if err != nil {
			return fmt.Errorf("read inputs from the event store: %w", err)
		}
		events, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (e event.Envelope, err error) {
			if err := row.Scan(&position, &e.ID, &e.Type, &e.Version, &e.Subject, &e.Time, &e.Data, &e.Metadata, &e.CorrelationID); err != nil {
				return e, err
			}
			e.Key, err = json.Marshal(map[string]string{"stream": e.Subject})
			return e, err
		})
		if err != nil || len(events) == 0 {
			return err
		}
		if err := d.Handle(ctx, events); err != nil {
			return err
		}
		since = events[len(events)-1].Time
	}
}
