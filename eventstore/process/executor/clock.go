package executor

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"
)

const (
	// maxJump is how far the database's clock may jump without suspending timers.
	maxJump = time.Minute
	// suspension is how long timers wait after a jump, so that a wrong clock can be corrected.
	suspension = 5 * time.Minute
	// minPause keeps a loop from spinning on rows that are due and locked.
	minPause = 10 * time.Millisecond
)

// clock fires timers and grants locks.
type clock struct {
	x    *Executor
	wake signal
	read func(context.Context) (time.Time, error) // the database's time

	last      reading
	until     time.Time   // the end of a suspension, by the monotonic clock
	contended atomic.Bool // instances wait for locks
}

// reading is the database's time, with this program's monotonic time before and after the query.
type reading struct{ before, database, after time.Time }

// jump returns by how much the database's clock has at least jumped since an earlier reading. A slow query is no jump.
func (r reading) jump(earlier reading) time.Duration {
	passed := r.database.Sub(earlier.database)
	return passed - min(max(passed, r.before.Sub(earlier.after)), r.after.Sub(earlier.before))
}

func (x *Executor) databaseTime(ctx context.Context) (now time.Time, err error) {
	err = x.pool.QueryRow(ctx, "SELECT clock_timestamp()").Scan(&now)
	return now, err
}

// trusts reports whether timers may fire by a reading.
func (c *clock) trusts(now reading) bool {
	if jump := now.jump(c.last); !c.last.database.IsZero() && jump.Abs() > maxJump {
		c.until = now.after.Add(suspension)
		c.x.log.Error("timers suspended: the clock of the database has jumped", "by", jump.Round(time.Second), "for", suspension)
	}
	c.last = now
	suspended := now.after.Before(c.until)
	c.x.metrics.suspended.Store(suspended)
	return !suspended
}

// tick does the work that is due, and returns the time until there is more.
func (c *clock) tick(ctx context.Context) (pause time.Duration, err error) {
	names := c.x.now().names
	if len(names) == 0 {
		c.last = reading{} // the clocks drift apart until there is a process
		c.x.metrics.suspended.Store(false)
		return pollInterval, nil
	}
	now := reading{before: time.Now()}
	if now.database, err = c.read(ctx); err != nil {
		return 0, err
	}
	now.after = time.Now()
	trusted, contended := c.trusts(now), false
	pause = pollInterval
	for _, name := range names {
		var next *time.Time
		var waiting bool
		err := c.x.pool.QueryRow(ctx, `SELECT (SELECT due FROM lanternist.pending WHERE kind = 'timer' AND target = $1 ORDER BY due LIMIT 1),
			EXISTS (SELECT FROM lanternist.pending WHERE kind = 'lock' AND target = $1)`, name).Scan(&next, &waiting)
		if err == nil && waiting {
			contended = true
			_, err = c.x.pool.Exec(ctx, "SELECT lanternist.grant_locks($1, $2)", name, maxChanges)
		}
		if err == nil && trusted && next != nil {
			pause = min(pause, max(next.Sub(now.database), minPause))
			if !next.After(now.database) {
				_, err = c.x.pool.Exec(ctx, "SELECT lanternist.fire($1, $2, $3)", name, now.database, maxChanges)
			}
		}
		if err != nil {
			return 0, fmt.Errorf("process %s: %w", name, err)
		}
	}
	c.contended.Store(contended)
	return pause, nil
}

// unlocked wakes the clock if an instance may be waiting for a lock that was released.
func (c *clock) unlocked() {
	if c.contended.Load() {
		c.wake.raise()
	}
}

// expireLocks deletes expired locks. A database without their migration has none.
func (x *Executor) expireLocks(ctx context.Context) (time.Duration, error) {
	var installed bool
	err := x.pool.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_proc WHERE proname = 'expire_locks'
		AND pronamespace = to_regnamespace('lanternist') AND has_schema_privilege(pronamespace, 'USAGE'))`).Scan(&installed)
	if err != nil || !installed {
		return 10 * pollInterval, err
	}
	_, err = x.pool.Exec(ctx, "SELECT lanternist.expire_locks(10000)")
	return pollInterval, err
}
