package postgres

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// writtenLayout is the layout by which a generation is written. Its indexes can change while the generation is open.
type writtenLayout struct {
	inUse  sync.RWMutex
	record atomic.Pointer[record]
}

// set returns when no write uses other indexes than those of r.
func (w *writtenLayout) set(r *record) {
	if was := w.record.Load(); was.HasLong != r.HasLong || !slices.EqualFunc(was.Indexes, r.Indexes, slices.Equal) {
		w.inUse.Lock()
		defer w.inUse.Unlock()
		w.record.Store(r)
	}
}

// writeStatements returns two statements that write many documents at once and count the write in the same
// transaction. insert fails if the table has one of the ids; upsert replaces older versions. Their parameters are the
// generation's identity, the slot of _writers, the number of writes that the slot must have at least, the version, and
// an array for each column.
//
// If the server has fewer writes than that, or the slot has another term, the statements insert nothing and return
// no row. deleted is the value of _deleted for a document without a body.
func (g *generation) writeStatements(r *record, deleted string) (insert, upsert string) {
	names, types := r.writtenColumns()
	var values, arrays, updates []string
	for i, name := range names {
		sent := "text"
		if types[i] == "tsvector" {
			sent = types[i]
		}
		values = append(values, fmt.Sprintf("d.v%d::%s", i, types[i]))
		arrays = append(arrays, fmt.Sprintf("pg_catalog.unnest($%d::%s[]) AS v%d", i+5, sent, i))
		if i > 0 {
			updates = append(updates, name+" = excluded."+name)
		}
	}
	// In FROM, unnest would copy each array into a temporary store first.
	begin := fmt.Sprintf(`WITH counted AS (UPDATE %s SET writes = writes + 1 WHERE identity = $1 AND slot = $2 AND writes >= $3%s RETURNING writes),
written AS (INSERT INTO %s AS t (_version, _deleted, %s) SELECT $4::bigint, CASE WHEN d.v1 IS NULL THEN %s END, %s FROM (SELECT %s) AS d WHERE EXISTS (SELECT FROM counted)`,
		g.store.client.table(writersTable), slotHasTerm(g.Term), g.table, strings.Join(names, ", "), deleted, strings.Join(values, ", "), strings.Join(arrays, ", "))
	end := g.writeVectors(len(names)+5) + ` SELECT writes FROM counted`
	return begin + end, begin + `
ON CONFLICT (_id) DO UPDATE SET _version = excluded._version, _deleted = excluded._deleted, ` + strings.Join(updates, ", ") + ` WHERE t._version <= excluded._version` + end
}

// Write implements sink.Generation.
func (g *generation) Write(ctx context.Context, version event.Offset, docs []views.Document) ([]sink.Failure, error) {
	return g.writeBatch(ctx, &batch{version: version, docs: docs})
}

// withdrawn is the value of _deleted for a document that is a dead letter. No offset is larger, so its row stays.
const withdrawn = "9223372036854775807"

// Withdraw implements sink.Withdrawer.
func (g *generation) Withdraw(ctx context.Context, version event.Offset, deletions []views.Document) ([]sink.Failure, error) {
	if err := g.store.client.Ledger(g.store.view).updateFunction(ctx); err != nil {
		return nil, err
	}
	return g.writeBatch(ctx, &batch{version: version, docs: deletions, withdraws: true})
}

func (g *generation) writeBatch(ctx context.Context, b *batch) ([]sink.Failure, error) {
	g.Sending(b.version)
	order, err := g.order(b.docs)
	if err != nil || len(order) == 0 {
		return nil, err
	}
	slot, err := g.store.client.takeSlot(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { g.store.client.writers <- slot }()
	b.slot = slot
	if err := g.write(ctx, b, order); err != nil {
		return nil, fmt.Errorf("write %d documents of %s: %w", len(order), g.store.view, classifyWrite(err))
	}
	g.changed.Add(int64(len(order)))
	g.unmerged.Add(int64(len(order)))
	g.uncounted.Store(true)
	return b.failures, nil
}

// batch is the work of one call of Write or Withdraw.
type batch struct {
	slot      int
	version   event.Offset
	docs      []views.Document
	withdraws bool
	failures  []sink.Failure
}

// takeSlot waits for a slot of _writers that no other write uses: the rows of two writes at once would wait for each
// other.
func (c *Client) takeSlot(ctx context.Context) (int, error) {
	select {
	case slot := <-c.writers:
		return slot, nil
	case <-ctx.Done():
		return 0, context.Cause(ctx)
	}
}

// order returns the indexes of the documents in the order of their ids, each id once. Two writes that lock the same
// rows in another order could wait for each other, and Postgres refuses an id that comes twice.
func (g *generation) order(docs []views.Document) ([]int, error) {
	order := make([]int, len(docs))
	for i := range docs {
		order[i] = i
		if docs[i].Body != nil && len(docs[i].Lookups) != len(g.Lookups) {
			return nil, sink.Fatalf(hintRebuild, "document %s has %d lookups, generation %d of %s was created with %d",
				docs[i].ID, len(docs[i].Lookups), g.number, g.store.view, len(g.Lookups))
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return strings.Compare(docs[a].ID, docs[b].ID) })
	return slices.CompactFunc(order, func(a, b int) bool { return docs[a].ID == docs[b].ID }), nil
}

// write sends the documents with the given indexes. When the server refuses a value, it sends each half alone, until it
// has found the document. That one is then stored without columns, and if necessary without words, so that it can at
// least be read by its id.
func (g *generation) write(ctx context.Context, b *batch, order []int) error {
	err := g.send(ctx, b, order, withAll)
	if !refusesData(err) {
		return err
	}
	if len(order) == 1 {
		for _, less := range []extent{withoutColumns, withoutWords} {
			if g.Searched && refusesData(err) {
				err = g.send(ctx, b, order, less)
			}
		}
		if refusesData(err) {
			b.failures = append(b.failures, sink.Failure{Index: order[0], Err: sink.Permanentf("%w", err)})
			return nil
		}
		return err
	}
	half := len(order) / 2
	if err := g.write(ctx, b, order[:half]); err != nil {
		return err
	}
	return g.write(ctx, b, order[half:])
}

// send writes documents with one statement.
func (g *generation) send(ctx context.Context, b *batch, order []int, stored extent) error {
	if g.Err() != nil {
		return g.lose()
	}
	ctx, cancel := g.store.client.bounded(ctx)
	defer cancel()
	g.written.inUse.RLock()
	defer g.written.inUse.RUnlock()
	encoder, _ := g.encoders.Get().(*encoder)
	if r := g.written.record.Load(); encoder == nil || encoder.record != r {
		encoder = newEncoder(r)
		encoder.insert, encoder.upsert = g.writeStatements(r, "$4::bigint")
	}
	defer g.encoders.Put(encoder)
	arrays, err := encoder.arrays(b.docs, order, stored)
	if err != nil {
		return err
	}
	arguments := append([]any{g.identity, b.slot, g.Writes[b.slot].Load(), int64(b.version)}, arrays...)
	var writes int64
	if b.withdraws {
		_, upsert := g.writeStatements(encoder.record, withdrawn)
		err = g.store.client.pool.QueryRow(ctx, upsert, arguments...).Scan(&writes)
	} else {
		writes, err = g.execute(ctx, encoder, arguments)
	}
	switch {
	case errors.Is(err, pgx.ErrNoRows), isMissing(err), g.Term != 0 && code(err) == codeUndefinedColumn && g.lacksTerms(ctx):
		return g.refusal(ctx)
	case code(err) == codeUndefinedColumn && encoder.long && !g.marksLong(): // a failover has undone addLongColumn
		return g.refusal(ctx)
	case err != nil:
		if !refusesData(err) {
			g.store.client.pushbacks.Add(1)
		}
		return err
	}
	broadcast.Raise(&g.Writes[b.slot], writes)
	return nil
}

// execute runs a write statement and returns the number of writes of the slot. While a generation is filled, its ids
// are new unless a write is repeated. A plain insert then saves a search of the index and a record of WAL for each
// document.
func (g *generation) execute(ctx context.Context, e *encoder, arguments []any) (writes int64, err error) {
	if g.filling.Load() {
		err = g.store.client.pool.QueryRow(ctx, e.insert, arguments...).Scan(&writes)
		if code(err) != codeUniqueViolation {
			return writes, err
		}
		g.filling.Store(false)
	}
	err = g.store.client.pool.QueryRow(ctx, e.upsert, arguments...).Scan(&writes)
	return writes, err
}

// lookupBytesMax is the size of a lookup value that is stored as it is. A B-tree refuses rows with about 2,700 bytes.
const lookupBytesMax = 1000

// lookupKey returns what the table stores for a lookup value: the value, or its beginning and a hash.
func lookupKey(value string) string {
	if !isStorable(value) { // longer than any other key, so that it is equal to none
		sum := sha256.Sum256([]byte(value))
		return strings.Repeat("-", lookupBytesMax) + hex.EncodeToString(sum[:])
	}
	if len(value) <= lookupBytesMax {
		return value
	}
	sum := sha256.Sum256([]byte(value))
	return cut(value, lookupBytesMax-2*len(sum)) + hex.EncodeToString(sum[:])
}
