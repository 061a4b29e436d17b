package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

const (
	lineRandomKeys = "random-keys"
	// randomKeysTimeout is enough for five million orders on two processors.
	randomKeysTimeout = 4 * time.Hour
	// tenth ends the names of the lines with a tenth of the orders.
	tenth = ", a tenth"
)

// measureRandomKeys measures the first load of orders with random keys into Redis, with a tenth of -orders and with all.
// For all orders, it also measures a backlog of changes and a restart.
func measureRandomKeys(ctx context.Context, r *round) ([]sample, error) {
	small, err := r.apart(ctx, "tenth", func(r *round) ([]sample, error) {
		_, samples, err := r.loadRandomKeys(ctx, r.options.orders/10, tenth)
		return samples, err
	})
	if err != nil {
		return small, err
	}
	large, err := r.apart(ctx, "all", func(r *round) ([]sample, error) {
		d, samples, err := r.loadRandomKeys(ctx, r.options.orders, "")
		if err != nil {
			return samples, err
		}
		changed, err := d.changeRandomItems(ctx)
		if err != nil {
			return samples, err
		}
		samples = append(samples, changed)
		restart, err := d.restartAndRead(ctx)
		if err != nil {
			return samples, err
		}
		return append(samples, restart), r.compareRedis(ctx, randomOrders)
	})
	samples := append(small, large...)
	for _, s := range samples {
		if memory := s.checkMemory(); memory != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", s.Name, memory))
		}
	}
	return samples, err
}

// apart calls measure with a round that has its own database, folder and prefix. It removes them afterwards.
func (r *round) apart(ctx context.Context, name string, measure func(*round) ([]sample, error)) (_ []sample, err error) {
	own := &round{session: r.session, dir: filepath.Join(r.dir, "apart-"+name), prefix: r.prefix + name + "-"}
	if err := os.Mkdir(own.dir, 0o700); err != nil {
		return nil, err
	}
	if own.database, err = createDatabase(ctx, r.database.server, r.database.name+"_"+name, options{}); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, own.clean(context.WithoutCancel(ctx))) }()
	return measure(own)
}

// loadRandomKeys fills the tables, and measures the query and the daemon's first start. It returns the stopped daemon.
func (r *round) loadRandomKeys(ctx context.Context, count int, suffix string) (d *daemon, _ []sample, err error) {
	r.say("  filling %s orders …", thousands(float64(count)))
	if err := r.database.fillRandomOrders(ctx, count); err != nil {
		return nil, nil, fmt.Errorf("fill the orders: %w", err)
	}
	queried, err := r.database.timeQuery(ctx, randomOrders.Truth, count)
	if err != nil {
		return nil, nil, err
	}
	limit := queried.detailed("raw random-keys query"+suffix, "the same documents by one query of Postgres, to nothing")
	limit.Raw, limit.Sink = "SQL", lineRandomKeys+suffix
	if d, err = r.install(ctx, sinkRedis, lineRandomKeys, randomOrders); err != nil {
		return nil, nil, err
	}
	mirrored, all, err := d.firstStart(ctx, len(randomOrders.Tables), count)
	if err != nil {
		return nil, nil, err
	}
	rest := phase{Seconds: all.Seconds - mirrored.Seconds, Operations: count, usage: all.since(mirrored.usage)}
	load := all.detailed("random-keys load"+suffix, "joined documents, from the daemon's start until the view can be read")
	load.Sink, load.Documents = limit.Sink, count
	if suffix == "" {
		load.Also = load.Name + tenth
	} else {
		load.Limit = "a tenth"
	}
	return d, []sample{
		limit, load,
		mirrored.detailed("random-keys mirror"+suffix, "the part of the load until the mirror has the tables"),
		rest.detailed("random-keys view"+suffix, "the rest of the load"),
	}, nil
}

// timeQuery measures a query whose rows are dropped. One process of the server runs it.
func (d *database) timeQuery(ctx context.Context, query string, rows int) (p phase, err error) {
	conn, err := pgx.Connect(ctx, d.url+"&max_parallel_workers_per_gather=0&jit=off")
	if err != nil {
		return p, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	return d.timeSource(ctx, func() (int, error) {
		tag, err := conn.PgConn().CopyTo(ctx, io.Discard, "COPY ("+query+") TO STDOUT")
		if err != nil {
			return 0, fmt.Errorf("query the documents: %w", err)
		}
		if tag.RowsAffected() != int64(rows) {
			return 0, fmt.Errorf("the query has %d documents, want %d", tag.RowsAffected(), rows)
		}
		return rows, nil
	})
}

// firstStart runs a new daemon until its view can be read. Both phases begin with its start. The first ends when the
// mirror has the tables.
func (d *daemon) firstStart(ctx context.Context, tables, documents int) (mirrored, all phase, err error) {
	d.begins = fmt.Sprintf(`msg="load finished" tables=%d `, tables)
	defer func() { d.begins, err = "", errors.Join(err, d.stop()) }()
	watch, err := d.startWatched(ctx, d.start)
	if err != nil {
		return mirrored, all, err
	}
	if err := d.follows(ctx); err != nil {
		return mirrored, all, err
	}
	if mirrored, err = watch.stop(documents); err != nil {
		return mirrored, all, err
	}
	s, err := d.until(ctx, func(s status) bool { return s.Ready })
	if err != nil {
		return mirrored, all, err
	}
	if n := s.Projectors[0].Documents; n < documents {
		return mirrored, all, fmt.Errorf("%d documents were written, want %d", n, documents)
	}
	all, err = watch.stop(documents)
	return mirrored, all, err
}

// startWatched calls start, and measures the daemon and the source from then on.
func (d *daemon) startWatched(ctx context.Context, start func(context.Context) error) (stopwatch, error) {
	source, err := d.database.watchSource(ctx)
	if err != nil {
		return stopwatch{}, err
	}
	began := time.Now()
	if err := start(ctx); err != nil {
		return stopwatch{}, err
	}
	return stopwatch{pid: d.process.PID(), began: began, source: source}, nil
}

// changeRandomItems commits a backlog while the daemon is stopped, and measures how the daemon drains it.
func (d *daemon) changeRandomItems(ctx context.Context) (out sample, err error) {
	mark, err := d.database.commitEach(ctx, changeRandomItem(d.options.orders), d.options.changes)
	if err != nil {
		return out, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	watch, err := d.startWatched(ctx, d.start)
	if err != nil {
		return out, err
	}
	p, s, err := d.drain(ctx, mark, d.options.changes)
	if err != nil {
		return out, err
	}
	if p.SourceCPUSeconds, err = watch.source.seconds(); err != nil {
		return out, err
	}
	out = p.detailed("random-keys changes", "a backlog of changes of random items")
	out.Documents, out.Also = s.Projectors[0].Documents, "raw random-keys query"
	return out, nil
}

// loadsAgain matches the log of a daemon that loads a table or builds a view.
var loadsAgain = regexp.MustCompile(`.*(load started|building a generation|generation created).*`)

// restartAndRead changes an item while the daemon is stopped. It measures from the daemon's start until a read with a
// token has the change. Loading a table or building the view is an error.
func (d *daemon) restartAndRead(ctx context.Context) (out sample, err error) {
	const mark = "after the restart"
	conn, err := pgx.Connect(ctx, d.database.url)
	if err != nil {
		return out, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	var id, token string
	if err := conn.QueryRow(ctx, randomOrders.Change+" RETURNING order_id::text", 1, mark).Scan(&id); err != nil {
		return out, fmt.Errorf("change an item: %w", err)
	}
	if err := conn.QueryRow(ctx, "SELECT pg_current_wal_flush_lsn()::text").Scan(&token); err != nil {
		return out, fmt.Errorf("read a token: %w", err)
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	watch, err := d.startWatched(ctx, d.start)
	if err != nil {
		return out, err
	}
	if err := d.awaitMark(ctx, randomOrders.Name+"/"+id, token, mark); err != nil {
		return out, err
	}
	p, err := watch.stop(1)
	if err != nil {
		return out, err
	}
	s, err := d.until(ctx, func(s status) bool { return s.Ready })
	if err != nil {
		return out, err
	}
	if line := loadsAgain.FindString(d.log.text()); line != "" {
		return out, fmt.Errorf("the daemon loads again after a restart: %s", line)
	}
	if n := s.Projectors[0].Generation; n != 1 {
		return out, fmt.Errorf("generation %d is live after a restart, want 1", n)
	}
	return p.detailed("random-keys restart", "from the daemon's start until a read with a token is answered"), nil
}

// awaitMark reads a document, given as view/id, with a token until the daemon returns it. A document without the mark
// is an error.
func (d *daemon) awaitMark(ctx context.Context, document, token, mark string) error {
	var failed error
	_, err := d.until(ctx, func(status) bool {
		answer, code, err := get(ctx, d.base+"/v1/views/"+document+"?wait=30s&after="+token+"&wait_for=sink")
		if err == nil && (code == http.StatusServiceUnavailable || code == http.StatusGatewayTimeout) {
			return false
		}
		if err != nil || code != http.StatusOK || !strings.Contains(string(answer), mark) {
			failed = refused(fmt.Sprintf("read %s with %q", document, mark), answer, code, err)
		}
		return true
	})
	return errors.Join(err, failed)
}
