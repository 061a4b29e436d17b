package executor

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgtype"
)

const batchQuery = `SELECT lanternist.advance_batch($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17,
	$18, $19, $20, $21, $22, $23, $24, $25)`

// advanceBatch is advance for several changes that emit to no other stream. It is cheaper, and it rejects some changes
// that lanternist.advance accepts: two of one stream, and repeated ones. So a rejected change must be stored alone.
func (x *Executor) advanceBatch(ctx context.Context, changes []*change) ([]string, error) {
	var b batch
	for _, c := range slices.SortedFunc(slices.Values(changes), func(a, b *change) int { return strings.Compare(a.Stream, b.Stream) }) {
		if err := b.add(c); err != nil {
			return nil, fmt.Errorf("%w: %w", errUnstorable, err)
		}
	}
	return x.querySkipped(ctx, batchQuery,
		b.streams, b.expected, b.totals, b.ended,
		b.instanceOf, b.states, b.statuses, b.deadlines, b.definitions,
		b.eventOf, b.numbers, b.ids, b.types, b.payloads, b.metadatas, b.correlations, b.causations,
		b.dropOf, b.dropped,
		b.setOf, b.names, b.kinds, b.targets, b.dues, b.contents)
}

// batch has the arguments of lanternist.advance_batch, which describes them.
type batch struct {
	streams  []string
	expected []int64
	totals   []int32
	ended    []bool

	instanceOf                    []int32
	states, statuses, definitions []string
	deadlines                     []pgtype.Timestamptz

	eventOf, numbers                                     []int32
	ids                                                  []pgtype.UUID
	types, payloads, metadatas, correlations, causations []string

	dropOf  []int32
	dropped []string

	setOf                           []int32
	names, kinds, targets, contents []string
	dues                            []pgtype.Timestamptz

	size int // of payloads and contents, in bytes
}

// add adds a change. Changes must be added in the order of their streams.
func (b *batch) add(c *change) error {
	if len(b.streams) > 0 && b.streams[len(b.streams)-1] == c.Stream {
		return fmt.Errorf("%s has two changes", c.Stream)
	}
	expected := int64(-1)
	if c.Expected != nil {
		expected = *c.Expected
	}
	b.streams, b.expected, b.ended = append(b.streams, c.Stream), append(b.expected, expected), append(b.ended, c.Ended)
	of := int32(len(b.streams))
	if row := c.Instance; row != nil {
		var deadline time.Time
		if row.Due != nil {
			deadline = *row.Due
		}
		b.instanceOf, b.deadlines = append(b.instanceOf, of), append(b.deadlines, timestamp(deadline))
		b.states, b.statuses = append(b.states, row.State), append(b.statuses, string(row.Status))
		b.definitions = append(b.definitions, row.Definition)
	}
	b.addEvents(of, c)
	for _, name := range c.Drop {
		b.dropOf, b.dropped = append(b.dropOf, of), append(b.dropped, name)
	}
	for n := range c.Set {
		if err := b.addPending(of, &c.Set[n]); err != nil {
			return err
		}
	}
	if b.size > maxChangeBytes {
		return fmt.Errorf("they have more than %d bytes", maxChangeBytes)
	}
	return nil
}

func (b *batch) addEvents(of int32, c *change) {
	b.totals = append(b.totals, int32(len(c.Events)))
	for n := range c.Events {
		e := &c.Events[n]
		b.eventOf, b.numbers = append(b.eventOf, of), append(b.numbers, int32(n+1))
		b.ids, b.types = append(b.ids, pgtype.UUID{Bytes: e.ID, Valid: true}), append(b.types, e.Type)
		b.payloads, b.metadatas = append(b.payloads, string(e.Data)), append(b.metadatas, string(e.Metadata))
		b.correlations, b.causations = append(b.correlations, e.CorrelationID), append(b.causations, e.CausationID)
		b.size += len(e.Data) + len(e.Metadata) + len(e.CorrelationID) + len(e.CausationID)
	}
}

func (b *batch) addPending(of int32, row *pendingRow) (err error) {
	var content []byte
	if row.Content != nil {
		if content, err = json.Marshal(row.Content); err != nil {
			return err
		}
	}
	b.setOf, b.names, b.kinds = append(b.setOf, of), append(b.names, row.Name), append(b.kinds, row.Kind)
	b.targets, b.dues = append(b.targets, row.Target), append(b.dues, timestamp(row.Due))
	b.contents = append(b.contents, string(content))
	b.size += len(content)
	return nil
}

// timestamp returns null for the zero time. It rounds to microseconds, as Postgres does when it parses a time.
func timestamp(t time.Time) pgtype.Timestamptz {
	return pgtype.Timestamptz{Time: t.Round(time.Microsecond), Valid: !t.IsZero()}
}
