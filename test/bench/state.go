package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// statePlaces are the places of the journal that the workload state compares. The first is the limit.
var statePlaces = []string{"folder", "postgres"}

// installState installs a daemon with one view in Redis. In Postgres, its journal is in the source's database.
func (r *round) installState(ctx context.Context, place string) (*daemon, subject, error) {
	view := itemsOf("state_"+place, table)
	d, err := r.install(ctx, sinkRedis, "state-"+place, view)
	if err != nil || place == statePlaces[0] {
		return d, view, err
	}
	return d, view, d.editConfig("journal: {url: \"${DATABASE_URL}\"}\n")
}

func prepareState(ctx context.Context, r *round) error {
	for _, place := range statePlaces {
		d, _, err := r.installState(ctx, place)
		if err != nil {
			return err
		}
		if err := d.once(ctx); err != nil {
			return err
		}
	}
	return nil
}

// measureState drains the backlog with the journal in each place. It then measures the latency of single changes.
func measureState(ctx context.Context, r *round) (samples []sample, err error) {
	conn, err := pgx.Connect(ctx, r.database.url)
	if err != nil {
		return nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	for _, measure := range []func(context.Context, *daemon, *pgx.Conn, subject) (sample, error){drainState, liveState} {
		for _, place := range statePlaces {
			d, view, err := r.installState(ctx, place)
			if err != nil {
				return nil, err
			}
			s, err := measure(ctx, d, conn, view)
			if err := errors.Join(err, d.stop()); err != nil {
				return nil, fmt.Errorf("journal in %s: %w", place, err)
			}
			if s.Name = s.Sink + " " + place; place == statePlaces[0] {
				s.Limit = place
			}
			samples = append(samples, s)
		}
	}
	return samples, nil
}

// drainState measures the backlog. Only the daemon writes WAL meanwhile.
func drainState(ctx context.Context, d *daemon, conn *pgx.Conn, view subject) (s sample, err error) {
	var p phase
	wal, err := walOf(ctx, conn, func() (err error) {
		if err := d.start(ctx); err != nil {
			return err
		}
		p, _, err = d.drain(ctx, d.backlog.mark, d.backlog.changes)
		return err
	})
	if err != nil {
		return s, err
	}
	s = p.sample("", fmt.Sprintf("one view in Redis; %.0f bytes of WAL a change, %.0f%% of the backlog's",
		wal/float64(p.Operations), 100*wal/float64(d.backlog.bytes)))
	s.Sink = "state"
	if _, err := d.applied(ctx, conn); err != nil {
		return s, err
	}
	return s, d.verify(ctx, view)
}

// liveState measures single changes at a steady rate. After the checkpoint, the source writes the same WAL in each run.
func liveState(ctx context.Context, d *daemon, conn *pgx.Conn, view subject) (s sample, err error) {
	if err := d.start(ctx); err != nil {
		return s, err
	}
	if _, err := d.applied(ctx, conn); err != nil {
		return s, err
	}
	if _, err := conn.Exec(ctx, "CHECKPOINT"); err != nil {
		return s, err
	}
	wal, err := walOf(ctx, conn, func() (err error) {
		s, err = d.live(ctx, d.itemChanges(d.place(sinkRedis, view), busyRate), "")
		return err
	})
	s.Sink = fmt.Sprintf("state %d/s", busyRate)
	s.About = fmt.Sprintf("from COMMIT until it is in Redis; %.0f bytes of WAL a change, with the source's own", wal/float64(s.Operations))
	return s, err
}

// walOf returns how many bytes of WAL the server writes during a function.
func walOf(ctx context.Context, conn *pgx.Conn, do func() error) (bytes float64, err error) {
	before, err := currentPosition(ctx, conn)
	if err != nil {
		return 0, err
	}
	if err := do(); err != nil {
		return 0, err
	}
	after, err := currentPosition(ctx, conn)
	return float64(after - before), err
}
