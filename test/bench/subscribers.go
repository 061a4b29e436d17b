package main

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"
)

// lineLive is the name of the workload, and the sample.Sink that connects its latencies.
const lineLive = "live"

const (
	noteChanges  = 1000 // per second
	stalledEvery = 10   // one of this many subscribers never reads
	subscribing  = 32   // users that subscribe at once
	clogRewrites = 3    // how often the notes of stalled subscribers are rewritten, to fill their sockets
	watchedEvery = 20   // with one subscriber, one of this many changes is to its notes
)

func isStalled(user int) bool { return user%stalledEvery == stalledEvery-1 }

// checkOpenFiles fails early if the daemon could not accept all subscribers. The daemon keeps 4,096 files for
// itself, and a quarter of its connections for other requests.
func checkOpenFiles(_ context.Context, r *round) error {
	files, err := openFilesMax()
	if need := uint64(r.options.users)*4/3 + 1 + 4096; err == nil && files < need {
		return fmt.Errorf("-users %d needs %d open files, but the limit is %d: raise it with ulimit -Hn, or lower -users", r.options.users, need, files)
	}
	return err
}

// measureSubscribers measures the time from COMMIT until a subscriber has the batch with the change, while every user
// has a live query. Its limit is the same time with one subscriber.
func measureSubscribers(ctx context.Context, r *round) (_ []sample, err error) {
	provider := r.users.serveKeys()
	defer provider.Close()
	d, err := r.startNotes(ctx, followedView, provider.URL)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	a, ctx := newAudience(ctx, d)
	defer func() { err = errors.Join(err, a.leave()) }()

	if err := a.subscribe(ctx, 0); err != nil {
		return nil, err
	}
	notes, count := r.options.users*notesOfUser, r.options.transactions(noteChanges)
	stride := strideFor(notes)
	one, err := a.change(ctx, count, 1, func(n int) int {
		if n%watchedEvery == 0 {
			return n / watchedEvery % notesOfUser
		}
		return n * stride % notes
	})
	if err != nil {
		return nil, err
	}
	subscribed, err := a.subscribeOthers(ctx)
	if err != nil {
		return nil, err
	}
	if err := a.clog(ctx); err != nil {
		return nil, err
	}
	// A collection of this process scans all subscribers, and would count as latency of the daemon.
	runtime.GC()
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	all, err := a.change(ctx, count, r.options.users, func(n int) int { return n * stride % notes })
	if err != nil {
		return nil, err
	}
	samples := []sample{
		one.sample("one subscriber", "from COMMIT until the subscriber has the batch"),
		subscribed.sample("subscribe", fmt.Sprintf("%d at once, until the first result; all in %.1f s", subscribing, subscribed.Seconds)),
		all.sample("all subscribers", fmt.Sprintf("as the first line, with %s subscribers; a tenth is stalled", thousands(float64(r.options.users)))),
	}
	for i := range samples {
		samples[i].Apart = true
	}
	samples[0].Sink, samples[0].Limit, samples[2].Sink = lineLive, "one subscriber", lineLive
	return samples, nil
}

// subscribeOthers subscribes all users but the first. The stalled ones come last, because the daemon keeps them only
// for 30 seconds.
func (a *audience) subscribeOthers(ctx context.Context) (phase, error) {
	watch, err := a.watch()
	if err != nil {
		return phase{}, err
	}
	took := make([]time.Duration, a.options.users-1)
	g, failed := errgroup.WithContext(ctx)
	g.SetLimit(subscribing)
	for _, stalled := range []bool{false, true} {
		for i := 0; i < len(took) && failed.Err() == nil; i++ {
			if isStalled(i+1) != stalled {
				continue
			}
			g.Go(func() (err error) {
				took[i], err = timed(func() error { return a.subscribe(ctx, i+1) })
				return err
			})
		}
	}
	if err := g.Wait(); err != nil {
		return phase{}, err
	}
	p, err := watch.stop(len(took))
	p.Latency = latencyOf(took)
	return p, err
}

// clog sends the stalled subscribers more than their sockets hold. Otherwise the kernel would buffer all their changes,
// and the daemon would not notice that they are stalled.
func (a *audience) clog(ctx context.Context) error {
	rewrite := fmt.Sprintf("UPDATE bench_notes SET mark = mark + 1 WHERE id / %d %% %d = %d", notesOfUser, stalledEvery, stalledEvery-1)
	for range clogRewrites {
		if err := execAll(ctx, a.database.url, rewrite); err != nil {
			return err
		}
		// When the first user has a later change, the daemon has passed on the rewrite.
		if _, err := a.change(ctx, 1, 1, func(int) int { return 0 }); err != nil {
			return err
		}
	}
	return nil
}

// change commits count changes at a steady rate, each to the note that pick returns. It measures those that the first
// users must get, unless they are stalled.
func (a *audience) change(ctx context.Context, count, users int, pick func(n int) int) (phase, error) {
	watch, err := a.watch()
	if err != nil {
		return phase{}, err
	}
	first, committed := a.marks+1, make([]noteEvent, count)
	a.marks += count
	t := traffic{rate: noteChanges, count: count, commit: func(ctx context.Context, conn *pgx.Conn, n int) error {
		id := pick(n)
		_, err := conn.Exec(ctx, "UPDATE bench_notes SET mark = greatest(mark, $2) WHERE id = $1", id, first+n)
		committed[n] = noteEvent{id, first + n, time.Now()}
		return err
	}}
	_, seconds, err := t.run(ctx, a.database.url)
	if err != nil {
		return phase{}, err
	}
	var took []time.Duration
	for _, c := range committed {
		if user := c.id / notesOfUser; user < users && !isStalled(user) {
			at, err := a.delivery(ctx, c)
			if err != nil {
				return phase{}, err
			}
			took = append(took, at.Sub(c.at))
		}
	}
	p, err := watch.stop(count)
	p.Seconds, p.Latency = seconds, latencyOf(took)
	return p, err
}
