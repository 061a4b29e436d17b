package pgstate

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/journal"
)

const (
	// segmentBytes is the size at which the next journal table begins.
	segmentBytes = 64 << 20
	// pieceBytes is the most that one row holds. A larger entry has several rows, in a table of its own.
	pieceBytes = 8 << 20
	// sizeTimeout is short, because status and metrics must answer while the database does not.
	sizeTimeout = time.Second
)

// Log is the journal's log. It implements journal.Log.
type Log struct {
	store
	segmentBytes int
	known        atomic.Pointer[segments] // may be outdated, but is never nil

	appending sync.Mutex // guards the following
	tail      tail
	broken    error // of an append whose outcome is unknown
}

// segments has the first sequences of the journal's tables, in order.
type segments []uint64

// find returns the table that has a sequence if any has, or 0.
func (s segments) find(sequence uint64) uint64 {
	i, found := slices.BinarySearch(s, sequence)
	if found {
		return sequence
	}
	return s[:i].newest()
}

// newest returns the last table, or 0.
func (s segments) newest() uint64 {
	if len(s) == 0 {
		return 0
	}
	return s[len(s)-1]
}

// Log implements cluster.Backend.
func (s *State) Log(_ context.Context, fence cluster.Fence) (journal.Log, error) {
	return s.newLog(fence), nil
}

func (s *State) newLog(fence cluster.Fence) *Log {
	l := &Log{store: s.newStore(fence), segmentBytes: segmentBytes}
	l.known.Store(&segments{})
	return l
}

// MaxEntry implements journal.Log.
func (l *Log) MaxEntry() int { return math.MaxInt32 }

// MaxInline implements journal.Log.
func (l *Log) MaxInline() int { return pieceBytes }

func (l *Log) readSegments(ctx context.Context, conn *connection) (segments, error) {
	var now segments
	if err := conn.QueryRow(ctx, l.sql.in(`SELECT ARRAY (SELECT first FROM @.segments ORDER BY first)`)).Scan((*[]uint64)(&now)); err != nil {
		return nil, err
	}
	l.known.Store(&now)
	return now, nil
}

// errOutdated means that a request has not found what it wants in the tables that it was given.
var errOutdated = errors.New("the journal's tables have changed")

// withSegments calls use with the known tables. While use returns errOutdated or meets a dropped table, it reads the list
// again and repeats the call. It returns the last error when the list has not changed.
func (l *Log) withSegments(ctx context.Context, conn *connection, use func(segments) error) error {
	for all := *l.known.Load(); ; {
		failure := use(all)
		if !errors.Is(failure, errOutdated) && !isMissing(failure) {
			return failure
		}
		now, err := l.readSegments(ctx, conn)
		if err != nil {
			return err
		}
		if slices.Equal(now, all) {
			return failure
		}
		all = now
	}
}

// extent has the bounds of the log. All fields are zero if it is empty.
type extent struct {
	first, last uint64
	table       uint64 // has the last entry
	pieces      int    // of the last entry
}

func (l *Log) readExtent(ctx context.Context, conn *connection) (e extent, err error) {
	err = l.withSegments(ctx, conn, func(all segments) error {
		if e = (extent{table: all.newest()}); e.table == 0 {
			return errOutdated
		}
		err := conn.QueryRow(ctx, l.sql.on(e.table, `SELECT (SELECT min(kept) FROM @.segments), sequence, pieces FROM @.journal_#
			WHERE (SELECT max(first) FROM @.segments) = # ORDER BY sequence DESC LIMIT 1`)).Scan(&e.first, &e.last, &e.pieces)
		if errors.Is(err, pgx.ErrNoRows) {
			return errOutdated
		}
		return err
	})
	switch {
	case !errors.Is(err, errOutdated):
		return e, err
	case e.table != 0:
		return e, fmt.Errorf("%w: table journal_%d is empty", journal.ErrCorrupt, e.table)
	}
	return extent{}, nil
}

// Bounds implements journal.Log.
func (l *Log) Bounds(ctx context.Context) (first, last uint64, err error) {
	var e extent
	err = l.repeat(ctx, l.reads, requestTimeout, func(ctx context.Context, conn *connection) (err error) {
		e, err = l.readExtent(ctx, conn)
		return err
	})
	if err != nil {
		return 0, 0, err
	}
	return e.first, e.last, nil
}

// Size implements journal.Log. Unlike the other methods, it does not wait for an unreachable database.
func (l *Log) Size(ctx context.Context) (size int64, err error) {
	ctx, done := within(ctx, l.Life)
	defer done()
	ctx, cancel := context.WithTimeout(ctx, sizeTimeout)
	defer cancel()
	err = l.once(ctx, l.reads, sizeTimeout, func(ctx context.Context, conn *connection) error {
		return conn.QueryRow(ctx, l.sql.in(`SELECT coalesce(sum(pg_total_relation_size(to_regclass($1::text || first))), 0)::bigint FROM @.segments`),
			l.sql.schema+".journal_").Scan(&size)
	})
	return size, err
}

// fenced runs a function in a transaction in which a duty keeps its term.
func (l *Log) fenced(ctx context.Context, conn *connection, d cluster.Duty, do func() error) error {
	return pgx.BeginFunc(ctx, conn, func(pgx.Tx) error {
		if err := l.checkTerm(ctx, conn, d); err != nil {
			return err
		}
		return do()
	})
}

func (l *Log) checkTerm(ctx context.Context, conn *connection, d cluster.Duty) error {
	held, err := conn.Exec(ctx, l.sql.held, d.Name, d.Term)
	if err == nil && held.RowsAffected() == 0 {
		return errFenced(d)
	}
	return err
}
