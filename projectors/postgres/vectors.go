package postgres

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views/embedding"
	"github.com/lanternist/lanternist/views/query"
)

// The vectors of a generation are in a table of their own, so that a change of a price does not write a vector and its
// index again. It has a row for each row of the documents, also for those without a vector. A write would not see the row
// that a concurrent write of the document inserts, so it could not delete it.

var _ sink.VectorHolder = (*generation)(nil)

func (c *Client) vectors(r *record) string { return c.table(sideTable(r.table, vectorsSuffix)) }

// vectorType returns the name of pgvector's type.
func (l *layout) vectorType() string { return quote(l.VectorSchema, "vector") }

// createVectors returns the statements that create the table of vectors.
func (c *Client) createVectors(r *record) string {
	name := sideTable(r.table, vectorsSuffix)
	return fmt.Sprintf(`CREATE TABLE %[1]s (_id text COLLATE "C" PRIMARY KEY, pending boolean NOT NULL, vector %[2]s(%[3]d));
CREATE INDEX %[4]s ON %[1]s (_id) WHERE pending;
CREATE INDEX %[5]s ON %[1]s USING hnsw (vector %[6]s);
`, c.vectors(r), r.vectorType(), r.Embedding.Dimensions, quote(indexName(name, 1)), quote(indexName(name, 2)), quote(r.VectorSchema, "vector_cosine_ops"))
}

// writeVectors returns the end of a write statement's part "written", and the part that writes the vectors of the written
// documents. first is the number of the parameter with the pending marks; the vectors follow.
func (g *generation) writeVectors(first int) string {
	if g.Embedding == nil {
		return ")"
	}
	return fmt.Sprintf(` RETURNING t._id),
vectors AS (INSERT INTO %s AS v (_id, pending, vector) SELECT e.id, e.pending IS NOT NULL, e.vector::%s
  FROM (SELECT pg_catalog.unnest($5::text[]), pg_catalog.unnest($%d::text[]), pg_catalog.unnest($%d::text[])) AS e (id, pending, vector)
  WHERE e.id IN (SELECT _id FROM written) ON CONFLICT (_id) DO UPDATE SET pending = excluded.pending, vector = excluded.vector
  WHERE v.pending <> excluded.pending OR v.vector::real[] IS DISTINCT FROM excluded.vector::real[])`,
		g.store.client.vectors(g.record), g.vectorType(), first, first+1)
}

// addVector adds the values of the two parameters of writeVectors.
func (e *encoder) addVector(v embedding.Vector) {
	e.list().addUnless(!v.Pending, "")
	if v.Values == nil {
		e.list().addNull()
		return
	}
	e.vector = embedding.AppendValues(e.vector[:0], v.Values)
	e.list().addBytes(e.vector)
}

// Pending implements sink.VectorHolder.
func (g *generation) Pending(ctx context.Context, after string, limit int) (ids []string, err error) {
	if g.Embedding == nil {
		return nil, nil
	}
	c := g.store.client
	ctx, cancel := c.bounded(ctx)
	defer cancel()
	follows := ">"
	if after == "" {
		follows = ">=" // an id can be empty
	}
	rows, err := c.pool.Query(ctx, `SELECT _id FROM `+c.vectors(g.record)+` WHERE pending AND _id `+follows+` $1 ORDER BY _id LIMIT $2`, after, limit)
	if err == nil {
		ids, err = pgx.CollectRows(rows, pgx.RowTo[string])
	}
	if err != nil {
		return nil, fmt.Errorf("list pending documents of %s: %w", g.store.view, g.readError(err))
	}
	return ids, nil
}

// ShowWrites implements sink.VectorHolder. Searches see a write when it has committed.
func (g *generation) ShowWrites(context.Context) error { return nil }

// describeVectors sets Result.Vectors and Hit.NoVector.
func (q *request) describeVectors(ctx context.Context, c *Client, r *record, result *query.Result) error {
	var st statement
	visible, err := q.visible(&st, c, r)
	if err != nil {
		return err
	}
	pending := c.vectors(r) + " AS v WHERE v.pending"
	if len(q.granted) > 0 {
		pending += " AND EXISTS (SELECT FROM " + visible.sql() + " AND t._id = v._id)"
	}
	ids := make([]string, len(result.Hits))
	for i, hit := range result.Hits {
		ids[i] = hit.ID
	}
	result.Vectors = &query.Vectors{Settings: r.Embedding, Text: r.Text}
	var having []string
	sql := fmt.Sprintf(`SELECT (SELECT count(*) FROM %s), ARRAY(SELECT _id FROM %s WHERE _id = ANY (%s) AND vector IS NOT NULL)`, pending, c.vectors(r), st.list(ids, sqlText))
	err = c.pool.QueryRow(ctx, sql, st.args...).Scan(&result.Vectors.Pending, &having)
	for i := range result.Hits {
		result.Hits[i].NoVector = !slices.Contains(having, result.Hits[i].ID)
	}
	return err
}

// nearest answers Query.Nearest. It compares all vectors that pass the filters if the index gives too few or mostly copies,
// and in a private search, which must not depend on the graph of all documents.
func (q *request) nearest(ctx context.Context, c *Client, r *record) (*query.Result, error) {
	var hits []query.Hit
	exact := q.text.scope.Private || q.query.List != nil
	q.text = nil
	err := c.pool.transact(ctx, func(tx *pgx.Conn) (err error) {
		if !exact {
			if hits, err = q.nearestByIndex(ctx, tx, c, r); err != nil || len(hits) == query.ListSize && !query.HasManyCopies(hits) {
				return err
			}
		}
		exact = true
		hits, err = q.nearestBy(ctx, tx, c, r, "%s + 0, t._id") // no index has this order
		return err
	})
	return &query.Result{Hits: bestOf(hits), Exact: exact}, err
}

// nearestByIndex returns no hits if the view is small enough to compare all its vectors.
func (q *request) nearestByIndex(ctx context.Context, tx *pgx.Conn, c *Client, r *record) ([]query.Hit, error) {
	var large bool
	err := tx.QueryRow(ctx, fmt.Sprintf(`SELECT EXISTS (SELECT FROM %s WHERE vector IS NOT NULL OFFSET %d)`, c.vectors(r), q.query.Nearest.ExactMax)).Scan(&large)
	if err != nil || !large {
		return nil, err
	}
	if _, err := tx.Exec(ctx, `SET LOCAL hnsw.iterative_scan = relaxed_order; SET LOCAL hnsw.ef_search = 200`); err != nil {
		return nil, err
	}
	return q.nearestBy(ctx, tx, c, r, "%s")
}

// nearestBy reads the list in an order, in which %s stands for the distance.
func (q *request) nearestBy(ctx context.Context, tx *pgx.Conn, c *Client, r *record, order string) ([]query.Hit, error) {
	var st statement
	base, err := q.matching(&st, c, r, false)
	if err != nil {
		return nil, err
	}
	vector := st.typed(string(embedding.AppendValues(nil, q.query.Nearest.Vector)), r.vectorType())
	distance := fmt.Sprintf("(v.vector OPERATOR(%s.<=>) %s)", quote(r.VectorSchema), once(vector))
	hits, _, err := c.readList(ctx, tx, r, &st, fmt.Sprintf(`SELECT t._id, 1 - %s AS score, 0 AS n FROM %s AS v, %s AND t._id = v._id AND v.vector IS NOT NULL
ORDER BY %s LIMIT %d`, distance, c.vectors(r), base.sql(), fmt.Sprintf(order, distance), query.ListSize))
	return hits, err
}
