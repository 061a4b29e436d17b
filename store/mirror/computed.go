package mirror

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/keyvalue"
	"github.com/lanternist/lanternist/internal/row"
)

// overflow replaces the values in the only entry of a row that exceeds the limits of keyform.Keys. No text has this
// encoding. Every lookup in the index reads these rows.
const overflow = "\x01\x00"

// check returns an error if the index cannot be built.
func (ix Index) check() error {
	several := 0
	for _, f := range ix.Forms {
		if f.Several() {
			several++
		}
	}
	switch {
	case len(ix.Columns) == 0:
		return fmt.Errorf("index of table %d has no columns", ix.OID)
	case len(ix.Forms) != 0 && len(ix.Forms) != len(ix.Columns):
		return fmt.Errorf("index %v has %d forms for %d columns", ix, len(ix.Forms), len(ix.Columns))
	case several > 1:
		return fmt.Errorf("index %v has more than one form with several values", ix)
	case several > 0 && ix.Nulls:
		return fmt.Errorf("index %v has both nulls and a form with several values", ix)
	}
	return nil
}

// rules returns the rules that the forms have in this process.
func (ix Index) rules() string {
	var all []string
	for _, f := range ix.Forms {
		if rules := f.Rules(); rules != "" {
			all = append(all, rules)
		}
	}
	return strings.Join(all, ", ")
}

// retireOutdated marks the indexes that were built under other rules as not ready, so that EnsureIndexes builds them
// again. It stores the mark before any batch skips them, because a later process may have the former rules again. d is
// not yet shared.
func (m *Mirror) retireOutdated(d *declarations) error {
	changed := false
	for _, ix := range d.Indexes {
		if now := ix.rules(); ix.Ready && ix.Rules != now {
			m.log.Info("mirror index outdated", "index", ix.String(), "rules", now, "former_rules", ix.Rules)
			ix.Ready, changed = false, true
		}
	}
	if !changed {
		return nil
	}
	kv := m.db.NewBatch()
	defer kv.Close()
	if err := setJSON(kv, metaKey(metaIndexes), d); err != nil {
		return err
	}
	return kv.Commit(pebble.Sync)
}

// indexedRow is a row with the places of an index's columns in it. Without a key, there is no row.
type indexedRow struct {
	columns []origin
	row     row.Row
	key     []byte
}

// appendValues appends the values of the index's columns.
func (r indexedRow) appendValues(dst []row.Value) []row.Value {
	for _, o := range r.columns {
		dst = append(dst, o.value(r.row))
	}
	return dst
}

// entrySet has the encoded values of the entries of one row in a computed index, in ascending order.
type entrySet struct {
	values []row.Value
	keys   keyform.Keys
	only   []byte // in place of keys, if it is not empty
}

// read takes the values of a row, and empties the set.
func (e *entrySet) read(r indexedRow) {
	e.values, e.only = e.values[:0], e.only[:0]
	e.keys.Reset()
	if r.key != nil {
		e.values = r.appendValues(e.values)
	}
}

// compute fills the set from the values.
func (e *entrySet) compute(ix *index) {
	switch {
	case len(e.values) == 0:
	case ix.Nulls:
		for i, v := range e.values {
			var known bool
			if e.only, known = ix.Form(i).AppendNullable(e.only, v); !known {
				e.only = e.only[:0]
				return
			}
		}
	case !e.keys.Set(ix.Forms, e.values):
		e.only = append(e.only, overflow...)
	}
}

// at returns the encoded values of entry i, or nil after the last.
func (e *entrySet) at(i int) []byte {
	switch {
	case i == 0 && len(e.only) > 0:
		return e.only
	case i < e.keys.Len():
		return e.keys.At(i)
	}
	return nil
}

// entryChange is the memory of changedEntries.
type entryChange struct {
	old, new entrySet
	entry    []byte
}

var entryChanges = sync.Pool{New: func() any { return new(entryChange) }}

// changedEntries yields the entries of a computed index that only one of two rows has. The flag is true for an entry of
// to, and false for one of from. An entry is valid until the next one.
func changedEntries(ix *index, from, to indexedRow) iter.Seq2[[]byte, bool] {
	return func(yield func(entry []byte, added bool) bool) {
		c := entryChanges.Get().(*entryChange)
		defer c.release()
		c.old.read(from)
		c.new.read(to)
		sameKey := bytes.Equal(from.key, to.key)
		if sameKey && slices.EqualFunc(c.old.values, c.new.values, sameValue) {
			return
		}
		c.old.compute(ix)
		c.new.compute(ix)
		for i, j, more := 0, 0, true; more; {
			had, has := c.old.at(i), c.new.at(j)
			switch order := bytes.Compare(had, has); {
			case had == nil && has == nil:
				return
			case order == 0 && sameKey:
				i, j = i+1, j+1
			case has == nil || had != nil && order <= 0:
				i, more = i+1, yield(c.entryOf(ix, had, from.key), false)
			default:
				j, more = j+1, yield(c.entryOf(ix, has, to.key), true)
			}
		}
	}
}

func sameValue(a, b row.Value) bool { return a.Kind == b.Kind && bytes.Equal(a.Text, b.Text) }

func (c *entryChange) entryOf(ix *index, values, key []byte) []byte {
	c.entry = append(append(appendPrefix(c.entry[:0], spaceIndex, ix.ID), values...), key...)
	return c.entry
}

func (c *entryChange) release() {
	clear(c.old.values)
	clear(c.new.values)
	entryChanges.Put(c)
}

// stageEntries stages the entries of the row to in a computed index, in place of those of the row from.
func stageEntries(kv keyvalue.Batch, ix *index, from, to indexedRow) (err error) {
	for entry, added := range changedEntries(ix, from, to) {
		if added {
			err = kv.Set(entry, nil, nil)
		} else {
			err = kv.Delete(entry, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// lookupSeveral is LookupKeys for an index in which rows can overflow. It merges those rows into the key order.
func (s *Snapshot) lookupSeveral(ix *index, values []byte, visit func(key []byte) error) error {
	extra, err := s.overflowing(ix, values)
	if err != nil {
		return err
	}
	visitExtra := func(before []byte) error {
		for ; len(extra) > 0 && (before == nil || bytes.Compare(extra[0], before) < 0); extra = extra[1:] {
			if err := visit(extra[0]); err != nil {
				return err
			}
		}
		return nil
	}
	var last error // of the visitor; visitEntries does not return ErrStop
	err = s.visitEntries(ix, values, func(key []byte) error {
		if last = visitExtra(key); last == nil {
			last = visit(key)
		}
		return last
	})
	if err == nil && last == nil {
		err = visitExtra(nil)
	}
	if errors.Is(err, ErrStop) {
		return nil
	}
	return err
}

// overflowing returns the keys of the overflowed rows that have these values, in ascending order.
func (s *Snapshot) overflowing(ix *index, values []byte) (keys [][]byte, err error) {
	err = s.visitEntries(ix, []byte(overflow), func(key []byte) error {
		_, err := s.Visit(ix.OID, key, func(key []byte, rec Record) error {
			r := indexedRow{columns: ix.origins(rec.Schema), row: rec.Row}
			if keyform.Has(ix.Forms, r.appendValues(nil), values) {
				keys = append(keys, bytes.Clone(key))
			}
			return nil
		})
		return err
	})
	return keys, err
}
