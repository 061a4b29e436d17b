package views

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// keySets has the memory for the values of forms that give several.
var keySets = sync.Pool{New: func() any { return new(keyform.Keys) }}

// eachSought calls visit with the encoded values by which o is sought for a parent row, in the order of the row and
// each once. They are valid only during the call.
func eachSought(o *object, parent []row.Value, visit func(values []byte) error) error {
	if !o.down.several {
		if values, ok := o.down.appendValues(nil, parent); ok {
			return visit(values)
		}
		return nil
	}
	keys := keySets.Get().(*keyform.Keys)
	defer keySets.Put(keys)
	if !o.down.setKeys(keys, parent) {
		form := o.down.forms[slices.IndexFunc(o.down.forms, keyform.Form.Several)]
		return fmt.Errorf("%w: a row of %s has more than %d values, or more than %d bytes of them, for the join %s",
			ErrTooLarge, o.parent.schema.QualifiedName(), form.MaxValues(), keyform.MaxBytes, o.path)
	}
	keys.SortByPosition()
	for i := range keys.Len() {
		if err := visit(keys.At(i)); err != nil {
			return err
		}
	}
	return nil
}

// readSeveral reads the rows of o for a parent row that has several values. If the join keeps the order of the values,
// the rows of one value are in the order of their primary key.
func (c *Composer) readSeveral(j *join, o *object, parent []row.Value) error {
	return eachSought(o, parent, func(values []byte) error {
		if j.ownOrder && o.down.kind != byKey {
			return c.fetchDistinct(o, [][]byte{values})
		}
		return c.fetch(o, values)
	})
}

// wantSeveral notes which rows of target a row of a link table leads to, if that has several values.
func (c *Composer) wantSeveral(target *object, link []row.Value) error {
	return eachSought(target, link, func(values []byte) error {
		at := len(c.arena)
		c.arena = append(c.arena, values...)
		c.wanted = append(c.wanted, c.arena[at:len(c.arena):len(c.arena)])
		if c.rowBytes() > c.maxRowBytes() {
			return c.tooManyRows()
		}
		return nil
	})
}

// fetchDistinct reads the rows of o that any of the encoded values find, each once and in the order of the primary key.
func (c *Composer) fetchDistinct(o *object, sought [][]byte) error {
	found, size := map[string]bool{}, 0
	var keys [][]byte
	note := func(key []byte, _ mirror.Record) error {
		if found[string(key)] {
			return nil
		}
		found[string(key)], keys = true, append(keys, bytes.Clone(key))
		if size += 2 * (len(key) + valueBytes); size > c.maxRowBytes() {
			return c.tooManyRows()
		}
		return nil
	}
	for i, values := range sought {
		if i > 0 && bytes.Equal(values, sought[i-1]) {
			continue
		}
		if err := c.seekRows(o, values, note); err != nil {
			return err
		}
	}
	order := c.current.join.keyOrder()
	slices.SortFunc(keys, func(a, b []byte) int { return compareKeys(order, a, b) })
	for _, key := range keys {
		if err := c.fetchByKey(o, key); err != nil {
			return err
		}
	}
	return nil
}

// fetchByKey passes the row of o with an encoded primary key to onRow.
func (c *Composer) fetchByKey(o *object, key []byte) error {
	c.reading = o
	if c.find != nil {
		return c.find(primaryIndex(o.schema), key, c.visit)
	}
	_, err := c.snapshot.Visit(o.schema.OID, key, c.visit)
	return err
}

// compareKeys orders two encoded primary keys by their values.
func compareKeys(order []orderColumn, a, b []byte) int {
	for i := range order {
		var x, y []byte
		x, a, _ = row.CutPart(a)
		y, b, _ = row.CutPart(b)
		if c := order[i].order.Compare(x, y); c != 0 {
			return c
		}
	}
	return 0
}

// seekRows visits the rows of o that have the encoded values.
func (c *Composer) seekRows(o *object, values []byte, visit func([]byte, mirror.Record) error) error {
	if err := c.ctx.Err(); err != nil {
		return err
	}
	if c.reads != nil {
		c.reads.add(o, values)
	}
	var err error
	switch {
	case c.find != nil:
		err = c.find(o.down.index, values, visit)
	case c.preview != nil:
		err = c.preview.read(o, values, visit)
	default:
		err = readAccess(c.snapshot, &o.down, values, visit)
	}
	if err != nil && !errors.Is(err, ErrEvaluate) && !errors.Is(err, ErrTooLarge) {
		return fmt.Errorf("read %s: %w", o.schema.QualifiedName(), err)
	}
	return err
}
