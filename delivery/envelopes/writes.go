package envelopes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
)

// ErrIncomplete means that the end of a transaction, which a rule needs, has not reached the journal yet. The same
// event can be translated later.
var ErrIncomplete = errors.New("transaction is not complete in the journal")

const (
	// maxWrites bounds what is kept of one transaction, in bytes of rows.
	maxWrites = 32 << 20
	// keptWrites is how many transactions are kept: about as many as there are readers at different places.
	keptWrites = 4
	// endWait is how long the end of a transaction is waited for. It follows at once, unless the source has gone away.
	endWait = 10 * time.Second
)

// writes has the rows that the last transactions wrote to the tables that rules use.
type writes struct {
	tables map[string]bool // that rules ask for
	mu     sync.Mutex
	recent []*transactionWrites
	forgot uint64 // how often Journal.Forget had been called when they were read
}

// transactionWrites is what one transaction wrote: the rows as it left them.
type transactionWrites struct {
	lsn pglogrepl.LSN

	mu     sync.Mutex
	read   bool
	err    error                   // why it never can be read
	tables map[uint32]*tableWrites // by OID
	joined map[*withRows]map[string][]writtenRow
}

type writtenRow struct {
	schema *row.Schema
	row    row.Row // nil: it was deleted
}

type tableWrites struct {
	rows  []writtenRow   // in the order in which they were written first
	place map[string]int // by primary key
}

// rows returns the rows of another table that belong to a row with the given key.
func (w *writes) rows(ctx context.Context, t *Translator, of *withRows, key string, ev *event.Event) ([]writtenRow, error) {
	tx := w.transaction(t.journal, ev.Transaction.CommitLSN)
	tx.mu.Lock()
	defer tx.mu.Unlock()
	if !tx.read {
		tx.tables, tx.joined = map[uint32]*tableWrites{}, map[*withRows]map[string][]writtenRow{}
		err := tx.gather(ctx, t, ev)
		if _, lasting := errors.AsType[*lastingError](err); err != nil && !lasting {
			return nil, &passingError{err}
		}
		tx.read, tx.err = true, err
	}
	if tx.err != nil {
		return nil, tx.err
	}
	if tx.joined[of] == nil {
		joined, err := tx.join(t, of)
		if err != nil {
			return nil, err
		}
		tx.joined[of] = joined
	}
	return tx.joined[of][key], nil
}

// lastingError means that a transaction can never be read.
type lastingError struct{ text string }

func (e *lastingError) Error() string { return e.text }

// transaction returns the cache entry of a transaction. A new entry is empty, and the caller fills it from the journal.
func (w *writes) transaction(j *journal.Journal, lsn pglogrepl.LSN) *transactionWrites {
	w.mu.Lock()
	defer w.mu.Unlock()
	if forgets, _ := j.Forgotten(); forgets != w.forgot { // something was erased, which may be in these rows
		w.recent, w.forgot = nil, forgets
	}
	at := slices.IndexFunc(w.recent, func(tx *transactionWrites) bool { return tx.lsn == lsn })
	if at >= 0 {
		return w.recent[at]
	}
	if len(w.recent) == keptWrites {
		w.recent = slices.Delete(w.recent, 0, 1)
	}
	tx := &transactionWrites{lsn: lsn}
	w.recent = append(w.recent, tx)
	return tx
}

// gather reads the transaction of an event from its beginning to its end.
func (tx *transactionWrites) gather(ctx context.Context, t *Translator, ev *event.Event) error {
	sequence := ev.Offset.Sequence()
	b, part, err := tx.part(ctx, t.journal, sequence)
	for err == nil && part.First > 0 {
		sequence--
		b, part, err = tx.part(ctx, t.journal, sequence)
	}
	if errors.Is(err, journal.ErrTrimmed) {
		return &lastingError{fmt.Sprintf("the journal no longer has the beginning of transaction %d", ev.Transaction.XID)}
	}
	size := 0
	for err == nil {
		for i := range part.Events {
			seen, err := t.seen(&part.Events[i])
			if err != nil {
				return err
			}
			size += tx.write(t, seen)
		}
		if size > maxWrites {
			tx.tables = nil
			return &lastingError{fmt.Sprintf("transaction %d wrote more than %d MiB of rows that rules read", ev.Transaction.XID, maxWrites>>20)}
		}
		if part.Complete {
			return nil
		}
		if err = awaitNext(ctx, t.journal, b); err == nil {
			b, part, err = tx.part(ctx, t.journal, b.Sequence+1)
		}
	}
	return fmt.Errorf("read transaction %d at %v: %w", ev.Transaction.XID, tx.lsn, err)
}

// part returns the transaction's part in a batch.
func (tx *transactionWrites) part(ctx context.Context, j *journal.Journal, sequence uint64) (*journal.Batch, *journal.Part, error) {
	b, err := j.Read(ctx, sequence)
	if err != nil {
		return nil, nil, err
	}
	for i := range b.Parts {
		if b.Parts[i].CommitLSN == tx.lsn {
			return b, &b.Parts[i], nil
		}
	}
	return nil, nil, fmt.Errorf("%w: batch %d has no part of it", journal.ErrMalformed, sequence)
}

// awaitNext waits until there is a batch after b.
func awaitNext(ctx context.Context, j *journal.Journal, b *journal.Batch) error {
	waiting, cancel := context.WithTimeout(ctx, endWait)
	defer cancel()
	_, err := j.Next(waiting, b.Last())
	if err != nil && waiting.Err() != nil && ctx.Err() == nil {
		return ErrIncomplete
	}
	return err
}

// write notes what a change did to its row, and returns how many bytes that takes.
func (tx *transactionWrites) write(t *Translator, ev *event.Event) int {
	if ev.Schema == nil || !t.meaning(ev.Schema).joined {
		return 0
	}
	of := tx.tables[ev.Schema.OID]
	if of == nil || ev.Op == event.Truncate {
		of = &tableWrites{place: map[string]int{}}
		tx.tables[ev.Schema.OID] = of
	}
	if ev.Before != nil {
		if key, ok := keyOf(ev.Schema, ev.Before); ok {
			if at, written := of.place[key]; written {
				of.rows[at].row = nil
			}
		}
	}
	if ev.After == nil {
		return 0
	}
	written := writtenRow{ev.Schema, bytes.Clone(ev.After)} // a copy, so that the batch is not kept in memory
	key, ok := keyOf(ev.Schema, ev.After)
	if at, again := of.place[key]; ok && again {
		of.rows[at] = written
		return len(ev.After)
	}
	if ok {
		of.place[key] = len(of.rows)
	}
	of.rows = append(of.rows, written)
	return len(ev.After)
}

// keyOf returns the primary key of a row.
func keyOf(s *row.Schema, r row.Row) (string, bool) {
	if len(s.Key) == 0 {
		return "", false
	}
	key, ok := s.AppendKey(nil, r)
	return string(key), ok
}

// join groups the rows of a rule's other table by the values that they are joined on.
func (tx *transactionWrites) join(t *Translator, of *withRows) (map[string][]writtenRow, error) {
	joined := map[string][]writtenRow{}
	for _, oid := range slices.Sorted(maps.Keys(tx.tables)) {
		if err := tx.tables[oid].join(t, of, joined); err != nil {
			return nil, err
		}
	}
	return joined, nil
}

// join adds the rows to joined, if the rule names their table.
func (written *tableWrites) join(t *Translator, of *withRows, joined map[string][]writtenRow) error {
	var columns []*placedColumn // of the version that the row before had
	var schema, named *row.Schema
rows:
	for _, w := range written.rows {
		if w.row == nil {
			continue
		}
		if w.schema != schema {
			bound, err := t.rowData(of, w.schema)
			if err != nil {
				return err
			} else if bound.data == nil {
				continue
			}
			schema, named, columns = w.schema, bound.table.then, nil
			for _, on := range of.on {
				column := bound.table.column(on.theirs)
				if column == nil {
					return fmt.Errorf("%s has no column %q", of.table, on.theirs)
				}
				columns = append(columns, column)
			}
		}
		r := &rowValue{schema: named, values: w.row.Values(nil), complete: true}
		var key []byte
		for i, column := range columns {
			if err := checkStored(r, of.on[i].theirs); err != nil {
				return err
			}
			value := column.value(r)
			if !value.IsText() {
				continue rows // null belongs to nothing
			}
			key = appendPart(key, value.Text)
		}
		joined[string(key)] = append(joined[string(key)], w)
	}
	return nil
}
