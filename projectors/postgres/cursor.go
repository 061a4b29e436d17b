package postgres

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views/query"
)

// cursor is where a page ended. Readers get it as opaque text. It holds nothing on the server.
type cursor struct {
	After []*string `json:"pg"` // sort values of the last document
	// Long has the positions in After of values that are too long for a URL. After has their hashes.
	Long  []int  `json:"l,omitempty"`
	Query []byte `json:"q"` // fingerprint of what was asked
	Total int64  `json:"t"`
	Exact bool   `json:"e"`
	// Estimated reports that Total is an estimate.
	Estimated bool `json:"a,omitempty"`
	// Orders has the ordering of each sort key.
	Orders []string `json:"o,omitempty"`
	// Statistics are those of the first page; nil if its order needs none.
	Statistics *statistics `json:"s,omitempty"`
}

// cursorValueBytesMax is the size of the longest sort value that a cursor contains, as JSON.
const cursorValueBytesMax = 2048

func valueHash(value string) string {
	sum := sha256.Sum256([]byte(value))
	return base64.RawURLEncoding.EncodeToString(sum[:16])
}

func (c cursor) encode() (string, error) {
	c.After = slices.Clone(c.After)
	for i, value := range c.After[:len(c.After)-1] {
		text, err := json.Marshal(value)
		if err != nil {
			return "", fmt.Errorf("encode cursor: %w", err)
		}
		if len(text) > cursorValueBytesMax {
			hash := valueHash(*value)
			c.After[i], c.Long = &hash, append(c.Long, i)
		}
	}
	text, err := json.Marshal(c)
	if err != nil {
		return "", fmt.Errorf("encode cursor: %w", err)
	}
	return base64.RawURLEncoding.EncodeToString(text), nil
}

// decodeCursor reads a cursor and checks that it belongs to the query.
func (q *request) decodeCursor(text string) error {
	raw, err := base64.RawURLEncoding.Strict().DecodeString(text)
	var c cursor
	if err == nil {
		err = json.Unmarshal(raw, &c)
	}
	switch {
	case err != nil:
		return fmt.Errorf("%w: cursor is not one that was returned here", query.ErrBadQuery)
	case c.After == nil: // of Elasticsearch, which served the view before
		return fmt.Errorf("%w: the view is served by another sink now", query.ErrCursorExpired)
	case string(c.Query) == string(q.fingerprint()) && !slices.Equal(c.Orders, q.orderings()):
		return fmt.Errorf("%w: the type or the order of a sort field, or the format of the words, has changed", query.ErrCursorExpired)
	case string(c.Query) != string(q.fingerprint()) || len(c.After) != len(q.keys()) || c.After[len(c.After)-1] == nil:
		return fmt.Errorf("%w: cursor belongs to another query: repeat q, text, filter, zone, near and sort of the first page; if your rights have changed, begin with the first page", query.ErrBadQuery)
	}
	if len(c.Long) >= len(c.After) || slices.ContainsFunc(c.Long, func(i int) bool { return i < 0 || i >= len(q.sorts) || c.After[i] == nil || q.sorts[i].column == nil }) {
		return fmt.Errorf("%w: cursor is not one that was returned here", query.ErrBadQuery)
	}
	q.from = &c
	return nil
}

// orderings returns the ordering of each sort key.
func (q *request) orderings() []string {
	list := make([]string, len(q.sorts))
	for i, key := range q.sorts {
		if list[i] = key.ordering(); key.column == nil && q.ranksNames() {
			list[i] += " of names" // such scores have another scale
		}
	}
	if q.text != nil && q.text.scope.Settings != nil {
		list = append(list, fmt.Sprint("words ", q.text.scope.Settings.Format))
	}
	return list
}

// completeCursor reads the long sort values of the cursor from the document at which the last page ended. A
// reader can edit the id, so a forbidden document must count as a missing one.
func (q *request) completeCursor(ctx context.Context, c *Client, r *record) error {
	if q.from == nil {
		return nil
	}
	after := q.from.After
	for _, i := range q.from.Long {
		var st statement
		where, err := q.conditionsSQL(&st, r, q.granted)
		if err != nil {
			return err
		}
		where = append(where, "t._id = "+st.arg(*after[len(after)-1]))
		sql := fmt.Sprintf("SELECT (SELECT %s::text FROM %s AS t WHERE %s)", q.sorts[i].expression(&st), c.table(r.table), strings.Join(where, " AND "))
		var value *string
		if err := c.pool.QueryRow(ctx, sql, st.args...).Scan(&value); err != nil {
			return err
		}
		if value == nil || valueHash(*value) != *after[i] {
			return fmt.Errorf("%w: the last document of the page has changed its value of %s", query.ErrCursorExpired, q.sorts[i].column.Path)
		}
		after[i] = value
	}
	return nil
}

// fingerprint returns a hash of everything in the query that determines the matching documents and their order.
func (q *request) fingerprint() []byte {
	sum := sha256.Sum256([]byte(q.query.Fingerprint()))
	return sum[:12]
}
