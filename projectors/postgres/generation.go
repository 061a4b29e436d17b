package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/projectors/sink"
)

// generation is one complete copy of a view's documents, as this process writes it. It implements
// sink.Generation.
type generation struct {
	store *Store
	*record
	number int
	table  string // as SQL
	*session

	written  *writtenLayout
	encoders sync.Pool
	// filling is set from the creation until the first checkpoint, or until an id is written twice.
	filling atomic.Bool

	tombstones tombstones

	// changed is how many documents this process has written since the dictionary was filled. uncounted is set unless the
	// dictionary is known to have all writes.
	changed   atomic.Int64
	uncounted atomic.Bool

	unmerged    atomic.Int64 // documents written since mergePending was last due
	mergeFailed atomic.Bool  // mergePending has logged a failure
}

var _ sink.Generation = (*generation)(nil)

// opened returns the generation that this process writes from now on, instead of an earlier one with the same identity.
// writes has the numbers that the server has in _writers.
func (c *Client) opened(s *Store, r *record, term uint64, writes []int64) *generation {
	g := &generation{store: s, record: r, number: r.Number, table: c.table(r.table)}
	g.session = s.sessions.Open(r.Info, r.identity, term, newCounts(writes), func(last counts) bool { return last.within(writes) })
	g.uncounted.Store(true)
	g.written = &writtenLayout{}
	g.written.record.Store(r)
	c.mu.Lock()
	defer c.mu.Unlock()
	if before := c.open[r.identity]; before != nil {
		g.written = before.written // the earlier one may still be in use
	}
	for identity, other := range c.open { // one that was retired, or replaced by another of its number
		if other.store.view == s.view && other.number == r.Number && identity != r.identity {
			delete(c.open, identity)
		}
	}
	c.open[r.identity] = g
	return g
}

// closed forgets a generation that was removed; number 0 stands for all of the view.
func (c *Client) closed(view string, number int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.open, func(_ string, g *generation) bool { return g.store.view == view && (number == 0 || g.number == number) })
}

// writing returns the generation that this process writes; nil when another process does, or none.
func (c *Client) writing(identity string) *generation {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.open[identity]
}

// Checkpoint implements sink.Generation.
func (g *generation) Checkpoint(ctx context.Context) (cp sink.Checkpoint, ok bool, err error) {
	ctx, cancel := g.store.client.bounded(ctx)
	defer cancel()
	var text []byte
	args := []any{g.identity, g.store.view, g.table}
	marks := g.store.client.hasMarks(g.session, 1, &args)
	err = g.store.client.pool.QueryRow(ctx, `SELECT checkpoint FROM `+g.store.client.table(generationsTable)+` WHERE identity = $1 AND view = $2
		AND to_regclass($3) IS NOT NULL`+marks, args...).Scan(&text)
	if errors.Is(err, pgx.ErrNoRows) || lacksMarks(err) {
		return cp, false, classify(g.refusal(ctx))
	}
	if err != nil {
		return cp, false, fmt.Errorf("read checkpoint of %s: %w", g.store.view, classify(err))
	}
	if g.Err() != nil {
		return cp, false, g.lose()
	}
	if text == nil {
		return cp, false, nil
	}
	if err := jsonrecord.Decode(text, jsonrecord.First, &cp); err != nil {
		return cp, false, sink.Fatalf(hintRebuild, "checkpoint of generation %d of %s cannot be read: %.200s", g.number, g.store.view, text)
	}
	g.Reach(cp)
	return cp, true, nil
}

// SaveCheckpoint implements sink.Generation. It also removes old deletions, and merges pending lists.
func (g *generation) SaveCheckpoint(ctx context.Context, cp sink.Checkpoint) error {
	if g.Err() != nil {
		return g.lose()
	}
	g.filling.Store(false)
	text, err := json.Marshal(cp)
	if err != nil {
		return fmt.Errorf("save checkpoint of %s: %w", g.store.view, err)
	}
	ctx, cancel := g.store.client.bounded(ctx)
	defer cancel()
	g.Sending(cp.Offset)
	c, args := g.store.client, []any{string(text), g.identity, g.store.view}
	marks := c.hasMarks(g.session, 2, &args)
	done, err := c.pool.Exec(ctx, `UPDATE `+c.table(generationsTable)+` SET checkpoint = `+withHome("$1")+` WHERE identity = $2 AND view = $3`+
		marks+g.whileTermHolds(), args...)
	if lacksMarks(err) || err == nil && done.RowsAffected() == 0 {
		return fmt.Errorf("save checkpoint of %s: %w", g.store.view, classify(g.refusal(ctx)))
	}
	if err != nil {
		return fmt.Errorf("save checkpoint of %s: %w", g.store.view, classifyWrite(err))
	}
	g.Reach(cp)
	g.tombstones.reach(cp.Offset, time.Now(), g.store.client.cfg.Tombstones)
	if err := g.forget(ctx); err != nil {
		return fmt.Errorf("remove old deletions of %s: %w", g.store.view, classifyWrite(err))
	}
	g.mergePending(ctx)
	return nil
}

// forgetMax is how many deletions are removed with one checkpoint, so that neither the statement nor its transaction
// gets long.
const forgetMax = 10_000

// forget removes deletions that are old enough. It leaves out rows that a write has locked, and so waits for none.
func (g *generation) forget(ctx context.Context) error {
	if g.tombstones.before == 0 {
		return nil
	}
	sql := `DELETE FROM ` + g.table + ` WHERE _id = ANY (ARRAY(SELECT _id FROM ` + g.table +
		` WHERE _deleted < $1 ORDER BY _deleted LIMIT $2 FOR UPDATE SKIP LOCKED))` + g.whileTermHolds()
	if g.Embedding != nil {
		sql = `WITH gone AS (` + sql + ` RETURNING _id) DELETE FROM ` + g.store.client.vectors(g.record) + ` WHERE _id IN (SELECT _id FROM gone)`
	}
	done, err := g.store.client.pool.Exec(ctx, sql, int64(g.tombstones.before), forgetMax)
	if err == nil && done.RowsAffected() < forgetMax {
		g.tombstones.before = 0
	}
	return err
}

// tombstones finds the offset before which deletions can be removed: the one that was reached the given time ago.
type tombstones struct {
	offset event.Offset // that was reached at since
	since  time.Time
	before event.Offset // older deletions are being removed; 0 when none are left
}

// reach notes an offset that a checkpoint has.
func (t *tombstones) reach(offset event.Offset, at time.Time, remember time.Duration) {
	switch {
	case t.since.IsZero():
		t.offset, t.since = offset, at
	case at.Sub(t.since) >= remember:
		t.before, t.offset, t.since = t.offset, offset, at
	}
}

// idsPage is how many ids are read at once.
const idsPage = 10_000

// IDs implements sink.Generation.
func (g *generation) IDs(ctx context.Context, visit func(id string) error) error {
	return g.IDsWithPrefix(ctx, "", visit)
}

// IDsWithPrefix implements sink.PrefixLister. Ids are ordered by their bytes.
func (g *generation) IDsWithPrefix(ctx context.Context, prefix string, visit func(id string) error) error {
	from := prefix
	for {
		ids, err := g.idsFrom(ctx, from)
		if err != nil {
			return fmt.Errorf("list documents of %s: %w", g.store.view, g.readError(err))
		}
		for _, id := range ids {
			if !strings.HasPrefix(id, prefix) {
				return nil
			}
			if err := visit(id); err != nil {
				return err
			}
		}
		if len(ids) < idsPage {
			return nil
		}
		from = ids[len(ids)-1] + "\x01" // the next possible id, because text has no zero byte
	}
}

func (g *generation) idsFrom(ctx context.Context, from string) ([]string, error) {
	ctx, cancel := g.store.client.bounded(ctx)
	defer cancel()
	rows, _ := g.store.client.pool.Query(ctx, `SELECT _id FROM `+g.table+` WHERE _deleted IS NULL AND _id >= $1 ORDER BY _id LIMIT $2`, from, idsPage) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// readError classifies the error of a read. It returns sink.ErrLost if the table no longer exists.
func (g *generation) readError(err error) error {
	if isMissing(err) {
		return g.lose()
	}
	return classify(err)
}

// Documents implements sink.Generation.
func (g *generation) Documents(ctx context.Context, ids []string) ([]sink.Held, error) {
	ctx, cancel := g.store.client.bounded(ctx)
	defer cancel()
	lookups := make([]string, len(g.Lookups))
	for i := range lookups {
		lookups[i] = "coalesce(t." + lookupColumn(i) + ", '')"
	}
	rows, err := g.store.client.pool.Query(ctx, `SELECT t._doc, ARRAY[`+strings.Join(lookups, ", ")+`]::text[]
		FROM unnest($1::text[]) WITH ORDINALITY AS wanted (id, n) LEFT JOIN `+g.table+` AS t ON t._id = wanted.id ORDER BY wanted.n`, ids)
	var held []sink.Held
	if err == nil {
		held, err = pgx.CollectRows(rows, func(row pgx.CollectableRow) (h sink.Held, err error) {
			h.LookupNames, err = g.Lookups, row.Scan(&h.Body, &h.Lookups)
			return h, err
		})
	}
	if err != nil {
		return nil, fmt.Errorf("read %d documents of %s: %w", len(ids), g.store.view, g.readError(err))
	}
	return held, nil
}

// Count implements sink.Generation.
func (g *generation) Count(ctx context.Context) (n int64, ok bool, err error) {
	err = g.store.client.pool.QueryRow(ctx, `SELECT count(*) FROM `+g.table+` WHERE _deleted IS NULL`).Scan(&n)
	if err != nil {
		return 0, false, fmt.Errorf("count documents of %s: %w", g.store.view, g.readError(err))
	}
	return n, true, nil
}
