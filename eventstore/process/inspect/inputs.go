package inspect

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
)

// FindEvent searches the journal for an event that was committed before a time. It returns nil if none matches.
type FindEvent func(ctx context.Context, id string, before time.Time) (*event.Envelope, error)

// AddInputs adds the events that caused an instance's decisions. Its stream has only their IDs, so that it holds no
// personal data. They are read from the event store, or else with find.
func (i *Inspector) AddInputs(ctx context.Context, d *InstanceDetail, find FindEvent) error {
	var causes []InstanceEvent // the first effect of each
	var ids []uuid.UUID
	for _, e := range d.History {
		if !process.HasInput(e.Type, e.Cause) || slices.ContainsFunc(causes, func(c InstanceEvent) bool { return c.Cause == e.Cause }) {
			continue
		}
		causes = append(causes, e)
		if id, err := uuid.Parse(e.Cause); err == nil {
			ids = append(ids, id)
		}
	}
	stored, err := i.storedInputs(ctx, ids)
	if err != nil {
		return fmt.Errorf("read inputs: %w", err)
	}
	for _, effect := range causes {
		if in, ok := stored[effect.Cause]; ok {
			d.Inputs = append(d.Inputs, in)
			continue
		}
		e, err := find(ctx, effect.Cause, effect.Time)
		if err != nil {
			return fmt.Errorf("find input %s: %w", effect.Cause, err)
		}
		if e != nil {
			d.Inputs = append(d.Inputs, process.Input{ID: e.ID, Type: e.Type, Version: e.Version, Subject: e.Subject, Time: e.Time, Data: e.Data})
		}
	}
	return nil
}

func (i *Inspector) storedInputs(ctx context.Context, ids []uuid.UUID) (map[string]process.Input, error) {
	rows, err := i.executor.Pool().Query(ctx, `SELECT event_id::text, type, type_version, stream, recorded_at, coalesce(data::text, 'null')
		FROM lanternist.events WHERE event_id = ANY ($1)`, ids)
	if err != nil {
		return nil, err
	}
	found := map[string]process.Input{}
	var in process.Input
	var data string
	_, err = pgx.ForEachRow(rows, []any{&in.ID, &in.Type, &in.Version, &in.Subject, &in.Time, &data}, func() error {
		in.Data = []byte(data)
		found[in.ID] = in
		return nil
	})
	return found, err
}
