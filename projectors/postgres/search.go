package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
)

// searchRow is one row of the answer.
type searchRow struct {
	part int
	n    int64 // a count; of a document its version
	// values are written by sendable. They are the sort values of a document, or those of summaryParts.
	values []*string

	// Of a document:
	body    []byte
	id      *string
	ignored []string
}

// Searcher answers searches, as package search does.
type Searcher struct{ store *Store }

// Searcher returns the reader that searches documents.
func (s *Store) Searcher() Searcher { return Searcher{s} }

// Get returns the document with the id. It returns false if no document has this id.
func (d Searcher) Get(ctx context.Context, id string) (hit query.Hit, ok bool, err error) {
	err = d.store.read(ctx, "read document", func(ctx context.Context, r *record) error {
		found, _, err := d.store.get(ctx, r, id)
		if err != nil {
			return err
		}
		ok = found.body != nil
		hit = query.Hit{ID: id, Version: event.Offset(found.version), Source: found.body, Ignored: found.ignored, Definition: r.Hash}
		return nil
	})
	return hit, ok, err
}

// layoutAgeMax is how long searches use a layout. Another process may have changed its indexes.
const layoutAgeMax = 5 * time.Second

// Search returns a page of the documents that match a query.
func (d Searcher) Search(ctx context.Context, asked query.Query) (result *query.Result, err error) {
	c := d.store.client
	err = c.searches.Run(ctx, func(ctx context.Context) error {
		return c.cfg.Circuit.Search(ctx, c.Ping, func() (err error) {
			result, err = d.search(ctx, asked)
			return err
		})
	})
	return result, err
}

func (d Searcher) search(ctx context.Context, asked query.Query) (result *query.Result, err error) {
	began := time.Now()
	if r := d.store.live.Load(); r != nil && began.Sub(r.readAt) > layoutAgeMax {
		d.store.live.CompareAndSwap(r, nil)
	}
	err = d.store.readLive(ctx, "search", func(ctx context.Context, r *record) error {
		q, err := r.plan(asked, &d.store.layout)
		if err != nil {
			return d.store.unlessMoved(ctx, r, err)
		}
		if result, err = q.answer(ctx, d.store.client, r); refusesData(err) {
			return q.refused(err)
		}
		if err == nil && asked.Nearest == nil && asked.Step() != typed.AnyWord { // these two return only ids and scores
			q.plan.DescribeFacets(result)
			err = q.keepMatching(ctx, d.store.client, r, result.Hits)
		}
		if errors.Is(err, context.DeadlineExceeded) || time.Since(began) >= d.store.client.slow && (err == nil || ctx.Err() != nil) {
			d.store.adviseIndex(ctx, r, q)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	result.Took = time.Since(began)
	return result, nil
}

// unlessMoved returns errMoved in place of the refusal of a query if the generation is no longer live. Another process may
// have promoted one that accepts the query.
func (s *Store) unlessMoved(ctx context.Context, r *record, refusal error) error {
	var live bool
	var args []any
	sql := `SELECT ` + s.client.stillLive(r, &args)
	if err := s.client.pool.QueryRow(ctx, sql, args...).Scan(&live); err == nil && !live {
		return errMoved
	}
	return refusal
}

// answer runs the statements of a query.
func (q *request) answer(ctx context.Context, c *Client, r *record) (*query.Result, error) {
	switch {
	case q.query.Nearest != nil:
		return q.nearest(ctx, c, r)
	case q.query.Step() == typed.Correct:
		found, err := q.query.Typed.Read(ctx, q.text.scope, visibleWords{c, r, q})
		return &query.Result{Reading: found, Corrections: found.Corrections(q.query.Typed)}, err
	}
	if err := q.loadStatistics(ctx, c, r); err != nil {
		return nil, err
	}
	if q.query.Step() == typed.AnyWord {
		return q.anyWord(ctx, c, r)
	}
	if err := q.completeCursor(ctx, c, r); err != nil {
		return nil, err
	}
	if q.mayEstimate(r) {
		return q.approximate(ctx, c, r)
	}
	return q.planAndFetch(ctx, c, r)
}

func (q *request) planAndFetch(ctx context.Context, c *Client, r *record) (*query.Result, error) {
	if err := q.choosePlan(ctx, c, r); err != nil {
		return nil, err
	}
	return q.fetch(ctx, c, r)
}

// fetch runs the statement of request.sql, and reads its answer.
func (q *request) fetch(ctx context.Context, c *Client, r *record) (*query.Result, error) {
	sql, args, err := q.sql(c, r)
	if err != nil {
		return nil, err
	}
	answer, err := q.run(ctx, c, sql, args)
	if err != nil {
		return nil, err
	}
	return q.result(answer)
}

// allowWorkers lets a transaction use as many processors as the server's own setting allows.
const allowWorkers = `SET LOCAL max_parallel_workers_per_gather TO DEFAULT; SET LOCAL enable_parallel_append = off`

// run runs the statement of a search. One that reads the whole table for its summaries may do so in parallel. Its page is
// ordered by one sort, so workers cannot mix it. Groups without a page may be computed in parallel, too.
func (q *request) run(ctx context.Context, c *Client, sql string, args []any) (answer []searchRow, err error) {
	if anyColumn(q.conditions, func(c *column) bool { return c.KeyRules == partsRules }) {
		// After some frequent values, a prepared statement would get a plan that reads the table for a rare one, too.
		args = slices.Insert(args, 0, any(pgx.QueryExecModeCacheDescribe))
	}
	dense := q.sample != nil && q.sample.dense && q.query.HasSummaries()
	if !dense && (q.grouping == nil || !q.query.NoHits) {
		return readSearchRows(ctx, c.pool, sql, args)
	}
	err = c.pool.transact(ctx, func(tx *pgx.Conn) (err error) {
		if _, err = tx.Exec(ctx, allowWorkers); err == nil {
			answer, err = readSearchRows(ctx, tx, sql, args)
		}
		return err
	})
	return answer, err
}

func readSearchRows(ctx context.Context, from querier, sql string, args []any) ([]searchRow, error) {
	rows, _ := from.Query(ctx, sql, args...) // CollectRows returns the error
	groupBytes := 0
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (one searchRow, err error) {
		if err = row.Scan(&one.part, &one.n, &one.body, &one.id, &one.ignored, &one.values); one.part == partGroups {
			groupBytes += len(row.RawValues()[5])
		}
		if groupBytes > groupBytesMax {
			return one, query.ErrTooManyGroups
		}
		return one, err
	})
}

// result reads the rows of an answer.
func (q *request) result(rows []searchRow) (*query.Result, error) {
	result := q.emptyResult()
	if q.estimate != nil {
		result = q.estimate
	}
	estimated := result.Approximate
	if q.from != nil {
		result.Total, result.Exact, estimated = q.from.Total, q.from.Exact, q.from.Estimated
		result.Approximate = result.Approximate || estimated
	}
	var last []*string
	var groups []query.GroupRow
	more := false
	for i := range rows {
		row := &rows[i]
		switch row.part {
		case partLive:
			if row.n == 0 {
				return nil, errMoved
			}
		case partPage:
			if len(result.Hits) == q.query.Size {
				more = true
				continue
			}
			hit, after, err := q.hit(row)
			if err != nil {
				return nil, err
			}
			result.Hits, last = append(result.Hits, hit), after
		case partTotal:
			result.Total, result.Exact = row.n, true
			if !q.countsAll && row.n > totalMax {
				result.Total, result.Exact = totalMax, false
			}
		case partGroups:
			group, err := q.grouping.read(row)
			if err != nil {
				return nil, err
			}
			groups = append(groups, group)
		default:
			if err := q.addSummary(result, row); err != nil {
				return nil, err
			}
		}
	}
	var err error
	if q.grouping != nil {
		if result.Grouped, err = q.grouping.Collect(groups, q.grouping.NeedsAll()); err != nil {
			return nil, err
		}
	}
	if more && last != nil && !q.query.SinglePage {
		next := cursor{
			After: last, Query: q.fingerprint(), Total: result.Total, Exact: result.Exact, Estimated: estimated,
			Orders: q.orderings(), Statistics: q.usedStatistics(),
		}
		result.Cursor, err = next.encode()
	}
	return result, err
}

// hit reads a document of the page, and its sort values as a cursor has them.
func (q *request) hit(row *searchRow) (hit query.Hit, after []*string, err error) {
	hit = query.Hit{ID: *row.id, Version: event.Offset(row.n), Source: row.body, Ignored: q.notIndexed(row)}
	after = make([]*string, len(row.values))
	for i, key := range q.keys() {
		if row.values[i] == nil {
			continue
		}
		value, err := receive(*row.values[i], key.sqlType())
		if err != nil {
			return hit, nil, fmt.Errorf("read sort value: %w", err)
		}
		if score, ok := value.(float64); ok && key.column == nil {
			hit.Score = &score
		}
		text := inputText(value)
		after[i] = &text
	}
	if q.query.Highlight && q.text != nil {
		hit.Highlight = q.highlights(row.body)
	}
	return hit, after, nil
}
