package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
)

// changes describes single changes at a steady rate. Each changes another document.
type changes struct {
	what subject
	to   place
	keys int // the documents are 1 to keys
	rate int // transactions per second
	// besides has further transactions, which are every second one. Their arrival is not measured. Default: none.
	besides []string
	// until ends the changes when it is closed. Default: nil, and they last as long as the option -traffic says.
	until <-chan struct{}
}

// itemChanges returns changes of those rows of the backlog's table that the backlog has not deleted.
func (r *round) itemChanges(to place, rate int) changes {
	return changes{what: items, to: to, keys: r.options.rows - r.options.changes/backlogCycle, rate: rate}
}

// changes commits the changes and measures the time from each COMMIT until the document is in the sink.
func (r *round) changes(ctx context.Context, c changes) (p phase, err error) {
	step := 1 // from one change to the next
	if len(c.besides) > 0 {
		step = 2
	}
	seen, done, err := c.to.watch(ctx, r.stack.Redis(), c.rate/step)
	if err != nil {
		return p, err
	}
	defer func() { err = errors.Join(err, done()) }()
	r.stretches++
	stretch, stride := r.stretches, strideFor(c.keys)
	t := traffic{rate: c.rate, count: min(c.keys*step, r.options.transactions(c.rate)), until: c.until}
	if c.until != nil {
		t.count = c.keys * step
	}
	t.commit = func(ctx context.Context, conn *pgx.Conn, n int) error {
		if n%step != 0 {
			_, err := conn.Exec(ctx, c.besides[n/step%len(c.besides)], stretch*1_000_000+n)
			return err
		}
		id, mark := 1+n/step*stride%c.keys, fmt.Sprintf("mark %d.%d.", stretch, n)
		if _, err := conn.Exec(ctx, c.what.Change, id, mark); err != nil {
			return err
		}
		seen.committed(fmt.Sprint(id), mark, time.Now())
		return nil
	}
	if p.Operations, p.Seconds, err = t.run(ctx, r.database.url); err != nil {
		return p, err
	}
	all, err := seen.wait(ctx)
	if err != nil {
		return p, err
	}
	if len(all) == 0 {
		return p, errors.New("no change was looked for: -traffic is too short")
	}
	p.Latency = latencyOf(all)
	return p, nil
}
