package reads

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/backoff"
)

const (
	// clockInterval is the time between two marks.
	clockInterval = time.Second
	// clockWarmUp is how long after the start a read waits for its view to reach the first mark.
	clockWarmUp = 5 * time.Second
	// clockPoll is the interval of such waits.
	clockPoll = 20 * time.Millisecond
	// clockPrecision is the minimum ratio of a mark's age to the interval since the previous mark.
	clockPrecision = 16
)

// sourceClock records where the source's log ended at earlier times. This gives the age of any position, regardless of
// why a view lags. A position from before the start of the process has no known age. It is safe for concurrent use.
type sourceClock struct {
	wait *waiter
	// logEnd asks the source for the end of its log. Keepalives name only what the source has sent so far.
	logEnd func(context.Context) (pglogrepl.LSN, error)

	marks atomic.Pointer[[]logMark] // the oldest first
	began atomic.Pointer[time.Time] // nil while the clock does not run
	keep  func([]logMark)           // set by inherit; may be nil
}

// Ages passes the ages of positions from one Server of a process to the next. Restricted callers can then read while the
// daemon recovers, up to the bound on staleness. The zero value is ready, and safe for concurrent use.
type Ages struct{ last atomic.Pointer[journalMarks] }

// journalMarks has marks, and the journal within which their positions never go back.
type journalMarks struct {
	journal string
	marks   []logMark
}

// inherit begins with the marks of earlier servers of a journal, and keeps new ones for later servers.
func (c *sourceClock) inherit(ages *Ages, journal string) {
	if last := ages.last.Load(); last != nil && last.journal == journal {
		c.marks.Store(&last.marks)
	}
	c.keep = func(marks []logMark) { ages.last.Store(&journalMarks{journal, marks}) }
}

// logMark records that the source had committed nothing after a position at a time.
type logMark struct {
	end pglogrepl.LSN
	at  time.Time
}

// run adds marks while staleness is bounded, until ctx ends.
func (c *sourceClock) run(ctx context.Context) {
	var floor pglogrepl.LSN
	known, logged := false, false
	for pause := time.Duration(0); backoff.Sleep(ctx, pause) == nil; {
		if pause = clockInterval; maxStaleness(c.wait.cfg) == 0 {
			c.began.Store(nil)
			continue
		}
		c.began.CompareAndSwap(nil, new(time.Now()))
		if !known {
			var err error
			if floor, err = c.logEnd(ctx); err != nil {
				if !logged && ctx.Err() == nil {
					c.wait.log.Warn("end of the source's log not read; restricted reads are refused until it is", "error", err)
				}
				logged = true
				continue
			}
			known = true
		}
		at, end := c.wait.lastHeard()
		usable := end != 0 && end >= floor
		if usable {
			c.add(logMark{end, at})
		}
		// Retry soon, so that reads are accepted as soon as an outage ends.
		if !usable && c.warming() || time.Since(at) > 2*clockInterval {
			pause = clockPoll
		}
	}
}

// add appends a mark, and thins out the older ones. After a year, fewer than 600 marks remain.
func (c *sourceClock) add(newest logMark) {
	all := c.list()
	if len(all) > 0 && !newest.at.After(all[len(all)-1].at) {
		return
	}
	kept := make([]logMark, 0, len(all)+1)
	for i, m := range all {
		if i == 0 || i == len(all)-1 || all[i+1].at.Sub(kept[len(kept)-1].at) > newest.at.Sub(all[i+1].at)/clockPrecision {
			kept = append(kept, m)
		}
	}
	if c.marks.Store(new(append(kept, newest))); c.keep != nil {
		c.keep(c.list())
	}
}

func (c *sourceClock) list() []logMark {
	if all := c.marks.Load(); all != nil {
		return *all
	}
	return nil
}

// currentAt returns the last time at which a position is known to have covered all commits, or the zero time.
func (c *sourceClock) currentAt(lsn pglogrepl.LSN) time.Time {
	for _, m := range slices.Backward(c.list()) {
		if m.end <= lsn {
			return m.at
		}
	}
	return time.Time{}
}

func (c *sourceClock) warming() bool {
	began := c.began.Load()
	return maxStaleness(c.wait.cfg) != 0 && (began == nil || time.Since(*began) < clockWarmUp)
}

// within reports whether a position is at most as old as bound. During clockWarmUp, it waits for this to hold.
func (c *sourceClock) within(ctx context.Context, bound time.Duration, lsn func() pglogrepl.LSN) bool {
	for time.Since(c.currentAt(lsn())) > bound {
		if !c.warming() || backoff.Sleep(ctx, clockPoll) != nil {
			return false
		}
	}
	return true
}

// logEnd returns the end of the source's log, or 0 if there is no source to ask. It leaves no session open.
func logEnd(ctx context.Context, c *route.Config) (end pglogrepl.LSN, err error) {
	if c.SourceURL == "" {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	conn, err := cdc.Connect(ctx, cdc.Config{URL: c.SourceURL, RenewableURL: c.RenewableSourceURL})
	if err != nil {
		return 0, err
	}
	err = conn.QueryRow(ctx, `SELECT pg_current_wal_flush_lsn()::text`).Scan(&end)
	return end, errors.Join(err, conn.Close(ctx))
}
