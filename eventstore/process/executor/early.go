package executor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/eventstore/process"
)

// maxEarly is how many events wait for the start of one instance.
const maxEarly = 100

// earlyInput is the content of a pending row. Events of one transaction have the same time, so it has their order.
type earlyInput struct {
	process.Input
	Number int `json:"number"`
}

func earlyName(in *process.Input) string { return kindEarly + "/" + in.ID }

// keepEarly stores an event that arrives before its instance, if the process wants that. It returns the outcome.
func (p *plan) keepEarly(in process.Input, failure error) string {
	switch definition := p.decider.process; {
	case definition.Early == 0 || process.IsInput(in.Type):
		return "no_instance"
	case slices.ContainsFunc(p.early, func(kept process.Input) bool { return kept.ID == in.ID }):
	case failure != nil:
		return p.refuse(in, failure)
	case len(p.early) >= maxEarly:
		return p.refuse(in, fmt.Errorf("%d events wait already for the instance to start; redrive this one when it has", maxEarly))
	default:
		p.Set = append(p.Set, pendingRow{
			Name: earlyName(&in), Kind: kindEarly, Target: definition.Name, Due: in.Time.Add(definition.Early), Content: earlyInput{in, len(p.early)},
		})
		p.early = append(p.early, in)
	}
	return "early"
}

// useEarly handles the stored events as if they had arrived with the one that starts the instance.
func (p *plan) useEarly(start process.Input, failure error) {
	for _, in := range p.early {
		p.drop(earlyName(&in))
		if start.Time.Sub(in.Time) > p.decider.process.Early {
			p.outcomes = append(p.outcomes, "expired")
			continue
		}
		in.Time, in.Order = start.Time, ""
		p.handle(in, failure)
	}
}

// read brings instances up to date, and reads the early events of those that have not started.
func (d *Decider) read(ctx context.Context, all ...*instance) error {
	if err := d.x.refresh(ctx, all...); err != nil || d.process.Early == 0 {
		return err
	}
	var streams []string
	byStream := map[string]*instance{}
	for _, i := range all {
		if i.early = nil; i.at.Status == "" {
			streams, byStream[i.stream] = append(streams, i.stream), i
		}
	}
	if streams == nil {
		return nil
	}
	rows, err := d.x.pool.Query(ctx, `SELECT stream, content FROM lanternist.pending WHERE stream = ANY ($1) AND kind = 'early'
		ORDER BY due, content -> 'number'`, pgx.QueryExecModeCacheDescribe, streams)
	if err != nil {
		return fmt.Errorf("read early events: %w", err)
	}
	var stream string
	var in process.Input
	_, err = pgx.ForEachRow(rows, []any{&stream, &in}, func() error {
		byStream[stream].early, in = append(byStream[stream].early, in), process.Input{}
		return nil
	})
	return err
}

// expireEarly deletes the early events that had expired when the last handled event was committed. By the present time,
// it would delete events whose start a lagging decider has not seen yet.
func (d *Decider) expireEarly(ctx context.Context, committed time.Time) error {
	if d.process.Early == 0 || committed.Sub(d.expired).Abs() < pollInterval {
		return nil
	}
	done, err := d.x.pool.Exec(ctx, "DELETE FROM lanternist.pending WHERE kind = 'early' AND target = $1 AND due < $2", d.process.Name, committed)
	if err != nil {
		return fmt.Errorf("delete expired early events: %w", err)
	}
	d.expired = committed
	d.x.metrics.inputs.WithLabelValues(d.process.Name, "expired").Add(float64(done.RowsAffected()))
	return nil
}
