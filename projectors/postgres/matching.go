package postgres

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/views/query"
)

// keepMatching implements query.Query.OnlyMatching. It sends the elements of the hits back to the server, because _packed
// does not have their positions, and the rows may have changed.
func (q *request) keepMatching(ctx context.Context, c *Client, r *record, hits []query.Hit) error {
	braces := q.plan.Selection(q.query.OnlyMatching)
	if braces == nil || len(hits) == 0 {
		return nil
	}
	e, lists := newExtractor(r), make([][]any, len(hits))
	e.words, e.fieldWords = nil, nil
	for i, hit := range hits {
		lists[i] = []any{}
		s := scanner{json: jsonscan.New(hit.Source), found: e.add, whole: e.addWhole, element: func(nest string) {
			if nest == braces.Field {
				lists[i] = append(lists[i], e.row.packed.open[nest].members())
			}
			delete(e.row.packed.open, nest)
		}}
		s.value(e.tree)
	}
	all, err := json.Marshal(lists)
	if err != nil {
		return fmt.Errorf("encode elements: %w", err)
	}
	var st statement
	holds, err := new(r.conditionOf(*braces)).inElement(&st, r, "n.v")
	if err != nil {
		return err
	}
	sql := fmt.Sprintf(`SELECT ARRAY(SELECT n.i - 1 FROM pg_catalog.jsonb_array_elements(h.v) WITH ORDINALITY AS n(v, i) WHERE %s)
FROM pg_catalog.jsonb_array_elements(%s) WITH ORDINALITY AS h(v, i) ORDER BY h.i`, holds, st.typed(string(all), "jsonb"))
	rows, _ := c.pool.Query(ctx, sql, st.args...) // CollectRows returns the error
	kept, err := pgx.CollectRows(rows, pgx.RowTo[[]int])
	for i, positions := range kept {
		hits[i].KeepElements(braces.Field, positions)
	}
	return err
}
