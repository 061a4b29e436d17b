package postgres

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/views/query"
)

// keepMatching implements query.Query.OnlyMatching.
func (q *request) keepMatching(ctx context.Context, c *Client, r *record, hits []query.Hit) error {
	matching := q.plan.Matching()
	if len(matching) == 0 || len(hits) == 0 {
		return nil
	}
	sets := make([][][]int, len(hits))
	for _, braces := range matching {
		positions, err := q.matchingPositions(ctx, c, r, braces, hits)
		if err != nil {
			return err
		}
		for i := range positions {
			sets[i] = append(sets[i], positions[i])
		}
	}
	for i := range hits {
		hits[i].KeepElements(q.query.OnlyMatching, sets[i])
	}
	return nil
}

// matchingPositions returns for each hit the positions of the outer elements in which braces are met. It sends the
// elements back to the server, because _packed does not have their positions, and the rows may have changed.
func (q *request) matchingPositions(ctx context.Context, c *Client, r *record, braces query.PlannedFilter, hits []query.Hit) ([][]int, error) {
	e, lists := newExtractor(r), make([][]any, len(hits))
	e.words, e.fieldWords = nil, nil
	for i, hit := range hits {
		lists[i] = []any{}
		position := 0
		s := scanner{json: jsonscan.New(hit.Source), found: e.add, whole: e.addWhole, element: func(nest string) {
			if nest == braces.Field {
				lists[i] = append(lists[i], []any{position, e.row.packed.open[nest].members()})
			}
			if nest == q.query.OnlyMatching {
				position++
			}
			delete(e.row.packed.open, nest)
		}}
		s.value(e.tree)
	}
	all, err := json.Marshal(lists)
	if err != nil {
		return nil, fmt.Errorf("encode elements: %w", err)
	}
	var st statement
	holds, err := new(r.conditionOf(braces)).inElement(&st, r, "(n.v -> 1)")
	if err != nil {
		return nil, err
	}
	sql := fmt.Sprintf(`SELECT ARRAY(SELECT (n.v ->> 0)::int FROM pg_catalog.jsonb_array_elements(h.v) AS n(v) WHERE %s)
FROM pg_catalog.jsonb_array_elements(%s) WITH ORDINALITY AS h(v, i) ORDER BY h.i`, holds, st.typed(string(all), "jsonb"))
	rows, _ := c.pool.Query(ctx, sql, st.args...) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowTo[[]int])
}
