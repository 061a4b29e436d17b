package pgstate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/journal"
)

// rowBytes is about what a row takes beside its entry, with the index.
const rowBytes = 72

// tail is the end of the log as its writer knows it.
type tail struct {
	term  uint64 // in which it was read; 0 if it must be read
	last  uint64
	table uint64
	bytes int // of the table

	insertOne, insertMany string
}

// follows is the condition of an insert from sequence $3 into table #: the log ends directly before it.
const follows = ` WHERE (SELECT max(first) FROM @.segments) = # AND ($3::bigint = # OR EXISTS (SELECT FROM @.journal_# WHERE sequence = $3 - 1))`

func (l *Log) newTail(term, table uint64) tail {
	held := `WITH held AS (` + l.sql.held + `) `
	return tail{
		term: term, table: table,
		insertOne: held + l.sql.on(table, `INSERT INTO @.journal_# SELECT $3::bigint, $4, $5, $6 FROM held`+follows),
		insertMany: held + l.sql.on(table, `INSERT INTO @.journal_# SELECT $3::bigint + number - 1, 0, 1, entry
			FROM held, unnest($4::bytea[]) WITH ORDINALITY AS given (entry, number)`+follows),
	}
}

// appendix has consecutive entries that are stored in one transaction. A large entry is alone.
type appendix struct {
	duty    cluster.Duty
	first   uint64
	entries [][]byte
	bytes   int
}

func (a *appendix) last() uint64 { return a.first + uint64(len(a.entries)) - 1 }

func (a *appendix) isLarge() bool { return len(a.entries[0]) > pieceBytes }

// Append implements journal.Log. It waits while the database is unreachable.
func (l *Log) Append(ctx context.Context, sequence uint64, entry []byte) error {
	return l.AppendMany(ctx, sequence, [][]byte{entry})
}

// AppendMany appends consecutive entries with few commits. After an error, the first ones may be stored.
func (l *Log) AppendMany(ctx context.Context, first uint64, entries [][]byte) error {
	l.appending.Lock()
	defer l.appending.Unlock()
	d, err := l.JournalWriter()
	if err != nil {
		return err
	}
	if l.broken != nil {
		return fmt.Errorf("%w: %w", journal.ErrBroken, l.broken)
	}
	for len(entries) > 0 {
		n, size := 1, len(entries[0])
		if size > l.MaxEntry() {
			return fmt.Errorf("%w: %d bytes, at most %d", journal.ErrTooLarge, size, l.MaxEntry())
		}
		for ; n < len(entries) && size+len(entries[n]) <= pieceBytes; n++ {
			size += len(entries[n])
		}
		if err := l.append(ctx, &appendix{duty: d, first: first, entries: entries[:n], bytes: size}); err != nil {
			return err
		}
		first, entries = first+uint64(n), entries[n:]
	}
	return nil
}

func (l *Log) append(ctx context.Context, a *appendix) error {
	if a.first == 0 || a.first > math.MaxInt64 {
		return fmt.Errorf("%w: no entry has sequence %d", journal.ErrFenced, a.first)
	}
	sent := false
	err := l.repeat(ctx, l.writer(cluster.Source), timeoutFor(a.bytes), func(ctx context.Context, conn *connection) error {
		if sent {
			if stored, err := l.wasStored(ctx, conn, a); stored || err != nil {
				return err
			}
		}
		if err := l.checkNext(ctx, conn, a); err != nil {
			return err
		}
		sent = true
		return l.insert(ctx, conn, a)
	})
	if err != nil && sent && !errors.Is(err, journal.ErrFenced) {
		l.broken = err
	}
	return err
}

// checkNext returns ErrFenced unless the entries follow the last one. It reads the tail once in each term.
func (l *Log) checkNext(ctx context.Context, conn *connection, a *appendix) (err error) {
	if l.tail.term != a.duty.Term {
		if l.tail, err = l.readTail(ctx, conn, a.duty.Term); err != nil {
			return err
		}
	}
	if l.tail.last != 0 && a.first != l.tail.last+1 {
		return fmt.Errorf("%w: the last entry is %d, cannot append %d", journal.ErrFenced, l.tail.last, a.first)
	}
	return nil
}

func (l *Log) readTail(ctx context.Context, conn *connection, term uint64) (tail, error) {
	e, err := l.readExtent(ctx, conn)
	if err != nil {
		return tail{}, err
	}
	t := l.newTail(term, e.table)
	t.last, t.bytes = e.last, l.segmentBytes
	if e.pieces == 1 {
		err = conn.QueryRow(ctx, `SELECT coalesce(pg_total_relation_size(to_regclass($1)), 0)`, l.sql.on(e.table, "@.journal_#")).Scan(&t.bytes)
	}
	if err != nil {
		return tail{}, err
	}
	return t, nil
}

// wasStored reports whether an attempt without an answer has stored the entries. The session of that attempt has ended.
func (l *Log) wasStored(ctx context.Context, conn *connection, a *appendix) (bool, error) {
	now, err := l.readTail(ctx, conn, a.duty.Term)
	if err != nil || now.last < a.first {
		return false, err
	}
	entry, err := l.assemble(a.last(), func(do request) error { return do(ctx, conn) })
	if errors.Is(err, journal.ErrNotFound) || err == nil && !bytes.Equal(entry, a.entries[len(a.entries)-1]) {
		return false, fmt.Errorf("%w: it has appended up to entry %d", journal.ErrFenced, now.last)
	}
	if err != nil {
		return false, err
	}
	// The first commit may have been interrupted while it waited for a synchronous standby. A later one waits for both.
	if _, err := conn.Exec(ctx, l.sql.in(`SELECT FROM @.duties WHERE name = $1 FOR SHARE`), a.duty.Name); err != nil {
		return false, err
	}
	l.tail, l.tail.last = now, a.last()
	return true, nil
}

// insert stores the entries. That is one prepared statement, unless they begin a table.
func (l *Log) insert(ctx context.Context, conn *connection, a *appendix) (err error) {
	t := l.tail
	if t.last != 0 && t.bytes < l.segmentBytes && !a.isLarge() {
		err = insertRows(ctx, conn, &t, a)
	} else {
		t = l.newTail(t.term, a.first)
		err = l.fenced(ctx, conn, a.duty, func() error {
			if err := l.createTable(ctx, conn, a); err != nil {
				return err
			}
			return insertRows(ctx, conn, &t, a)
		})
	}
	if errors.Is(err, errOutdated) || isMissing(err) || code(err) == codeUniqueViolation || code(err) == codeDuplicateTable {
		return l.whyRefused(ctx, conn, a)
	}
	if err != nil {
		return err
	}
	t.last, t.bytes = a.last(), t.bytes+a.bytes+rowBytes*len(a.entries)
	if a.isLarge() {
		t.bytes = l.segmentBytes
	}
	l.tail = t
	return nil
}

// insertRows returns errOutdated if the term has ended, or the entries do not follow the last one.
func insertRows(ctx context.Context, conn *connection, t *tail, a *appendix) error {
	run := func(sql string, values ...any) error {
		done, err := conn.Exec(ctx, sql, append([]any{a.duty.Name, a.duty.Term, a.first}, values...)...)
		if err == nil && done.RowsAffected() == 0 {
			return errOutdated
		}
		return err
	}
	if len(a.entries) > 1 {
		return run(t.insertMany, a.entries)
	}
	rest := a.entries[0]
	if rest == nil {
		rest = []byte{} // nil would be NULL
	}
	count := max(1, (len(rest)+pieceBytes-1)/pieceBytes)
	for index := range count {
		n := min(len(rest), pieceBytes)
		if err := run(t.insertOne, index, count, rest[:n]); err != nil {
			return err
		}
		rest = rest[n:]
	}
	return nil
}

// createTable creates the table that begins with the entries, in the open transaction. Autovacuum is off, because no
// row is ever changed. Without lz4 nothing is compressed, because pglz is slower than the disk.
func (l *Log) createTable(ctx context.Context, conn *connection, a *appendix) error {
	e, err := l.readExtent(ctx, conn)
	if err != nil {
		return err
	}
	if e.last != l.tail.last {
		return errOutdated
	}
	var compress bool
	if err := conn.QueryRow(ctx, `SELECT `+hasLZ4).Scan(&compress); err != nil {
		return err
	}
	sql := `CREATE TABLE @.journal_# (sequence bigint, piece int, pieces int NOT NULL, entry bytea NOT NULL, PRIMARY KEY (sequence, piece))
		WITH (autovacuum_enabled = false, toast.autovacuum_enabled = false);
		INSERT INTO @.segments VALUES (#, #);`
	if !compress || a.isLarge() {
		sql += `ALTER TABLE @.journal_# ALTER entry SET STORAGE EXTERNAL`
	}
	_, err = conn.Exec(ctx, l.sql.on(a.first, sql))
	return err
}

// whyRefused returns the error of an insert that has stored nothing.
func (l *Log) whyRefused(ctx context.Context, conn *connection, a *appendix) error {
	if err := l.checkTerm(ctx, conn, a.duty); err != nil {
		return err
	}
	e, err := l.readExtent(ctx, conn)
	switch {
	case err != nil:
		return err
	case e.last < l.tail.last:
		return fmt.Errorf("%w: it ends with entry %d, but the database has committed entry %d before; it was restored, or failed over to an asynchronous standby",
			journal.ErrBehind, e.last, l.tail.last)
	case e.last == l.tail.last:
		return fmt.Errorf("%w: the tables in schema %s do not match its table segments, at entry %d", journal.ErrCorrupt, l.schema, a.first)
	}
	return fmt.Errorf("%w: it has appended up to entry %d", journal.ErrFenced, e.last)
}
