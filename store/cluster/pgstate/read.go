package pgstate

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/store/journal"
)

// Read implements journal.Log. Each piece of a large entry is a request with its own timeout.
func (l *Log) Read(ctx context.Context, sequence uint64) ([]byte, error) {
	return l.assemble(sequence, func(do request) error { return l.repeat(ctx, l.reads, timeoutFor(pieceBytes), do) })
}

// assemble reads an entry with the requests that it passes to run.
func (l *Log) assemble(sequence uint64, run func(request) error) ([]byte, error) {
	var entry []byte
	for index, count := 0, 1; index < count; index++ {
		var piece []byte
		err := run(func(ctx context.Context, conn *connection) (err error) {
			piece, count, err = l.readPiece(ctx, conn, sequence, index)
			return err
		})
		switch {
		case err != nil:
			return nil, err
		case count == 1:
			return piece, nil
		case count > math.MaxInt32/pieceBytes+1:
			return nil, fmt.Errorf("%w: entry %d claims to have %d pieces", journal.ErrCorrupt, sequence, count)
		case index == 0:
			entry = make([]byte, 0, count*pieceBytes)
		}
		entry = append(entry, piece...)
	}
	return entry, nil
}

// readPiece returns a piece of an entry, and the number of its pieces.
func (l *Log) readPiece(ctx context.Context, conn *connection, sequence uint64, index int) (piece []byte, count int, err error) {
	read := func(all segments) error {
		table := all.find(sequence)
		if table == 0 || sequence > math.MaxInt64 {
			return errOutdated
		}
		err := conn.QueryRow(ctx, l.sql.on(table, `SELECT entry, pieces FROM @.journal_#
			WHERE sequence = $1 AND piece = $2 AND sequence >= (SELECT kept FROM @.segments WHERE first = #)`), sequence, index).Scan(&piece, &count)
		if errors.Is(err, pgx.ErrNoRows) {
			return errOutdated
		}
		return err
	}
	// An entry that is within the bounds after the first attempt may have been appended since.
	for range 2 {
		if err = l.withSegments(ctx, conn, read); !errors.Is(err, errOutdated) && !isMissing(err) {
			return piece, count, err
		}
		e, err := l.readExtent(ctx, conn)
		if err != nil {
			return nil, 0, err
		}
		if sequence == 0 || sequence < e.first || sequence > e.last {
			return nil, 0, journal.ErrNotFound
		}
	}
	return nil, 0, fmt.Errorf("%w: piece %d of entry %d is not in schema %s", journal.ErrCorrupt, index, sequence, l.schema)
}

// ReadMany returns the entry of a sequence and some that follow it, for a caller that reads the whole log.
func (l *Log) ReadMany(ctx context.Context, from uint64) (entries [][]byte, err error) {
	if table := l.known.Load().find(from); table != 0 {
		err = l.repeat(ctx, l.reads, timeoutFor(pageBytes+pieceBytes), func(ctx context.Context, conn *connection) (err error) {
			rows, _ := conn.Query(ctx, l.sql.on(table, `SELECT entry FROM
				(SELECT sequence, entry, row_number() OVER w AS number, sum(octet_length(entry)) OVER w - octet_length(entry) AS before FROM
					(SELECT sequence, entry FROM @.journal_# WHERE sequence >= $1 AND pieces = 1 ORDER BY sequence LIMIT $2) AS page
					WINDOW w AS (ORDER BY sequence)) AS sized
				WHERE before < $3 AND sequence = $1 + number - 1 AND $1 >= (SELECT kept FROM @.segments WHERE first = #) ORDER BY sequence`),
				from, pageKeys, pageBytes) // CollectRows returns the error
			entries, err = pgx.CollectRows(rows, pgx.RowTo[[]byte])
			return err
		})
	}
	if len(entries) > 0 || err != nil && !isMissing(err) {
		return entries, err
	}
	entry, err := l.Read(ctx, from)
	if err != nil {
		return nil, err
	}
	return [][]byte{entry}, nil
}
