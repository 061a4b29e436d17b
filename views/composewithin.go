package views

import (
	"fmt"

	"github.com/lanternist/lanternist/store/mirror"
)

// ComposeWithin composes the documents of ids from one snapshot, in their order. rows and bytes limit their total size.
// If they exceed a limit, the error wraps ErrTooLarge. An id without a document gets no Body. The
// other errors are those of Compose.
func (c *Composer) ComposeWithin(s *mirror.Snapshot, ids []string, rows, bytes int) ([]Document, error) {
	defer func(limit int) { c.max, c.spare, c.onRead = limit, 0, nil }(c.max)
	c.max, c.spare = bytes, spareRows
	rowsLeft := rows
	take := func() error {
		if rowsLeft--; rowsLeft < 0 {
			return fmt.Errorf("%w: more than %d rows are read", ErrTooLarge, rows)
		}
		return nil
	}
	c.onRead = take
	docs := make([]Document, len(ids))
	for i, id := range ids {
		docs[i].ID = id
		key, err := c.view.Key(id)
		if err != nil || c.view.ID(key) != id { // no document of the view has this id
			continue
		}
		if err := take(); err != nil {
			return nil, err
		}
		if docs[i], err = c.Compose(s, key); err != nil {
			if rowsLeft < 0 { // an expression may have read the rows, and reported its own failure
				return nil, take()
			}
			return nil, err
		}
		c.max -= len(docs[i].Body)
	}
	return docs, nil
}
