package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
)

// contestTimeout limits a comparison with peers.
const contestTimeout = 2 * time.Hour

// contest is work that the daemon and its peers do one after the other. Each has a new database with the same rows.
type contest struct {
	name      string // begins the names of its lines
	what      subject
	sink      string
	peers     []contender
	documents int // of the first load
	keys      int // the documents 1 to keys exist after the backlog
	rate      int // of single changes, per second
	fill      func(context.Context, *round) error
	// update commits many updates, and returns their number. It warms the program up, so it must be repeatable.
	update func(context.Context, *round) (int, error)
	// backlog commits the backlog, and returns the number of its changes.
	backlog func(context.Context, *round) (int, error)
}

// contender is the daemon or a peer.
type contender struct {
	name    string
	install func(context.Context, *round, contest) (*program, error)
}

// measure measures the source without a reader, then each peer, and then the daemon. The peers are the daemon's limits.
func (c contest) measure(ctx context.Context, r *round) ([]sample, error) {
	samples, err := c.onNewDatabase(ctx, r, "alone", c.sourceAlone)
	if err != nil {
		return nil, err
	}
	for i, who := range append(slices.Clone(c.peers), contender{name: "Lanternist", install: installDaemon}) {
		r.say("  %s …", who.name)
		some, err := c.onNewDatabase(ctx, r, who.name, func(ctx context.Context, r *round) ([]sample, error) { return c.run(ctx, r, who) })
		if i < len(c.peers) {
			for k := range some {
				some[k].Limit = who.name
			}
		}
		if samples = append(samples, some...); err != nil {
			return samples, fmt.Errorf("%s: %w", who.name, err)
		}
	}
	return samples, nil
}

// onNewDatabase calls measure with a round whose own database has the contest's tables.
func (c contest) onNewDatabase(ctx context.Context, r *round, name string, measure func(context.Context, *round) ([]sample, error)) ([]sample, error) {
	return r.apart(ctx, strings.ToLower(name), func(r *round) ([]sample, error) {
		if err := c.fill(ctx, r); err != nil {
			return nil, fmt.Errorf("fill the tables: %w", err)
		}
		if err := execAll(ctx, r.database.url, "CHECKPOINT"); err != nil {
			return nil, err
		}
		return measure(ctx, r)
	})
}

// sourceAlone measures what the changes cost Postgres when nothing reads them.
func (c contest) sourceAlone(ctx context.Context, r *round) ([]sample, error) {
	stride := strideFor(c.keys)
	steady := traffic{rate: c.rate, count: min(c.keys, r.options.transactions(c.rate))}
	steady.commit = func(ctx context.Context, conn *pgx.Conn, n int) error {
		_, err := conn.Exec(ctx, c.what.Change, 1+n*stride%c.keys, fmt.Sprint("alone ", n))
		return err
	}
	if _, err := c.update(ctx, r); err != nil {
		return nil, err
	}
	backlog, err := r.database.timeSource(ctx, func() (int, error) { return c.backlog(ctx, r) })
	if err != nil {
		return nil, err
	}
	var single phase
	for range 2 { // as in warmSingle
		single, err = r.database.timeSource(ctx, func() (int, error) {
			count, _, err := steady.run(ctx, r.database.url)
			return count, err
		})
		if err != nil {
			return nil, err
		}
	}
	const about = "the source commits the changes; nothing reads them"
	return []sample{backlog.detailed(c.name+" backlog, no reader", about), single.detailed(c.name+" delay, no reader", about)}, nil
}

// run measures the first load, the backlog and the single changes of one contender. It compares all documents after each.
func (c contest) run(ctx context.Context, r *round, who contender) (samples []sample, err error) {
	p, err := who.install(ctx, r, c)
	if err != nil {
		return nil, fmt.Errorf("install: %w", err)
	}
	defer func() { err = errors.Join(err, p.end()) }()
	for _, part := range []struct {
		name, about string
		measure     func(context.Context, *program) (phase, error)
	}{
		{"load", "from the program's first start until all documents are in the sink", c.load},
		{"backlog", "changes that were committed while the program was paused", c.drain},
		{"delay", fmt.Sprintf("from COMMIT until the document is in the sink; %d transactions a second", c.rate), c.warmSingle},
	} {
		measured, err := part.measure(ctx, p)
		if err == nil {
			err = p.compare(ctx, c.what)
		}
		if err != nil {
			return samples, fmt.Errorf("%s: %w", part.name, err)
		}
		s := measured.detailed(c.name+" "+part.name+", "+who.name, part.about)
		s.Sink = c.name + " " + part.name
		samples = append(samples, s)
	}
	return samples, nil
}

// load starts the program and measures its first load.
func (c contest) load(ctx context.Context, p *program) (measured phase, err error) {
	watch, err := p.startWatched(ctx, p.begin)
	if err != nil {
		return measured, err
	}
	if err := p.loaded(ctx); err != nil {
		return measured, err
	}
	return watch.stop(c.documents)
}

// drain pauses the program while the backlog is committed, and measures from its continuation. Unlike a restart, a
// pause keeps the code that a JVM has compiled. The source's CPU time includes the commits, where triggers run.
func (c contest) drain(ctx context.Context, p *program) (measured phase, err error) {
	if err := p.catchUp(ctx, c.what); err != nil {
		return measured, err
	}
	if _, err := c.update(ctx, p.round); err != nil {
		return measured, fmt.Errorf("warm up: %w", err)
	}
	if err := p.catchUp(ctx, c.what); err != nil {
		return measured, fmt.Errorf("warm up: %w", err)
	}
	watch, err := p.watchWithSource(ctx)
	if err != nil {
		return measured, err
	}
	if err := p.process.Signal(syscall.SIGSTOP); err != nil {
		return measured, err
	}
	changes, err := c.backlog(ctx, p.round)
	watch.began = time.Now()
	if err := errors.Join(err, p.process.Signal(syscall.SIGCONT)); err != nil {
		return measured, err
	}
	if err := p.catchUp(ctx, c.what); err != nil {
		return measured, err
	}
	return watch.stop(changes)
}

// warmSingle calls single twice, and returns the second result.
func (c contest) warmSingle(ctx context.Context, p *program) (phase, error) {
	if _, err := c.single(ctx, p); err != nil {
		return phase{}, fmt.Errorf("warm up: %w", err)
	}
	return c.single(ctx, p)
}

// single measures single changes at a steady rate.
func (c contest) single(ctx context.Context, p *program) (measured phase, err error) {
	watch, err := p.watchWithSource(ctx)
	if err != nil {
		return measured, err
	}
	err = p.whileRunning(ctx, func(ctx context.Context) (err error) {
		measured, err = p.changes(ctx, changes{what: c.what, to: p.to, keys: c.keys, rate: c.rate})
		return err
	})
	if err != nil {
		return measured, err
	}
	if err := p.catchUp(ctx, c.what); err != nil { // not every change was looked for
		return measured, err
	}
	used, err := watch.stop(0)
	measured.usage = used.usage
	return measured, err
}
