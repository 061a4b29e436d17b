package mirror

import (
	"bytes"
	"errors"
	"slices"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/keyvalue"
	"github.com/lanternist/lanternist/internal/row"
)

// Comparison finds the changes that turn the rows of one table into those of another. Both are complete, and have the
// same key. Columns are matched by name if the OIDs differ. Rows with equal texts count as equal, unless views cannot
// read the stored row with the new definition. A Comparison is not safe for concurrent use.
type Comparison struct {
	Old, New *Mirror
	// OldTable is nil if there are no old rows.
	OldTable, NewTable *row.Schema
	// Since is a position after NewTable was read. Differences use the definition NewTable. Rows that were written or
	// loaded from Since on keep their own definition, which may be newer.
	Since pglogrepl.LSN
	// Within reports whether a key is compared. If it is nil, all are.
	Within func(key []byte) bool

	mappings   map[[2]uint32]mapping // by the IDs of two definitions
	unreadable map[[2]uint32]bool    // likewise; see isUnreadable
}

// Pass reads both tables of a Comparison as they were when it was begun.
type Pass struct {
	c        *Comparison
	old, new keyvalue.Iterator
}

// Begin begins a pass over the keys that follow after, or over all keys if after is nil. Both mirrors must be at the
// same position during the call. The caller must call Keys or Close.
func (c *Comparison) Begin(after []byte) (*Pass, error) {
	old, err := c.Old.rowsAfter(c.oldOID(), after)
	if err != nil {
		return nil, err
	}
	now, err := c.New.rowsAfter(c.NewTable.OID, after)
	if err != nil {
		return nil, closeWith(old, err)
	}
	return &Pass{c: c, old: old, new: now}, nil
}

// oldOID returns the OID of OldTable, or 0, which no table has.
func (c *Comparison) oldOID() uint32 {
	if c.OldTable == nil {
		return 0
	}
	return c.OldTable.OID
}

func (m *Mirror) rowsAfter(oid uint32, after []byte) (keyvalue.Iterator, error) {
	lower, upper := bounds(spaceRow, oid)
	if after != nil {
		lower = slices.Concat(lower, after, []byte{0})
	}
	return m.db.Iterate(lower, upper)
}

// passRows limits the rows of a pass, because its iterators keep old files on the disk.
const passRows = 1 << 18

// Keys returns the first keys whose rows differ, in order, and ends the pass. It stops when it has found most keys, or
// when their rows reach maxBytes. last is the last key that was read, or nil at the end of both tables.
func (p *Pass) Keys(most, maxBytes int) (keys [][]byte, last []byte, err error) {
	defer func() { err = errors.Join(err, p.Close()) }()
	p.old.First()
	p.new.First()
	for rows := 1; p.old.Valid() || p.new.Valid(); rows++ {
		key, was, is := p.current()
		if _, differs, err := p.c.difference(key, was, is); err != nil {
			return nil, nil, err
		} else if differs {
			keys, maxBytes = append(keys, bytes.Clone(key)), maxBytes-len(was)-len(is)
		}
		if len(keys) >= most || maxBytes <= 0 || rows >= passRows {
			return keys, bytes.Clone(key), nil
		}
		if was != nil {
			p.old.Next()
		}
		if is != nil {
			p.new.Next()
		}
	}
	return keys, nil, nil
}

// current returns the lower key of the two iterators, and its records. A table that lacks the key has nil.
func (p *Pass) current() (key, was, is []byte) {
	order := 1
	if !p.new.Valid() {
		order = -1
	} else if p.old.Valid() {
		order = bytes.Compare(p.old.Key()[prefixLen:], p.new.Key()[prefixLen:])
	}
	if order <= 0 {
		key, was = p.old.Key()[prefixLen:], p.old.Value()
	}
	if order >= 0 {
		key, is = p.new.Key()[prefixLen:], p.new.Value()
	}
	return key, was, is
}

// Difference returns the change of one key, without a transaction, and reports whether there is one. It is fastest for
// ascending keys.
func (p *Pass) Difference(key []byte) (event.Event, bool, error) {
	was, errOld := seekValue(p.old, spaceKey(spaceRow, p.c.oldOID(), key))
	is, errNew := seekValue(p.new, spaceKey(spaceRow, p.c.NewTable.OID, key))
	if err := errors.Join(errOld, errNew); err != nil {
		return event.Event{}, false, err
	}
	return p.c.difference(key, was, is)
}

// seekValue returns a copy of the value of a key, or nil.
func seekValue(it keyvalue.Iterator, key []byte) ([]byte, error) {
	if !it.SeekGE(key) || !bytes.Equal(it.Key(), key) {
		return nil, it.Error()
	}
	value, err := it.ValueAndErr()
	return bytes.Clone(value), err
}

// Close ends the pass.
func (p *Pass) Close() error { return errors.Join(p.old.Close(), p.new.Close()) }

// difference compares two records. The event may share their memory.
func (c *Comparison) difference(key, was, is []byte) (ev event.Event, differs bool, err error) {
	if c.Within != nil && !c.Within(key) {
		return ev, false, nil
	}
	ev.Op, ev.Schema = event.Update, c.NewTable
	if is == nil {
		ev.Op = event.Delete
	} else if ev.Schema, ev.After, err = c.newRow(is); err != nil {
		return ev, false, err
	}
	if was == nil {
		ev.Op = event.Insert
		return ev, is != nil, nil
	}
	rec, err := decodeRecord(was)
	if err != nil {
		return ev, false, err
	}
	ev.BeforeComplete = true
	ev.Before, err = c.convert(rec, ev.Schema)
	return ev, !bytes.Equal(ev.Before, ev.After) || c.unreadable[[2]uint32{rec.schema, ev.Schema.ID}], err
}

// newRow returns a row of the new table, and the definition that its difference has.
func (c *Comparison) newRow(record []byte) (*row.Schema, row.Row, error) {
	rec, err := decodeRecord(record)
	if err != nil {
		return nil, nil, err
	}
	if rec.lsn >= c.Since {
		schema, err := c.New.schema(rec.schema)
		return schema, rec.row, err
	}
	r, err := c.convert(rec, c.NewTable)
	return c.NewTable, r, err
}

// convert returns a row of either table in the columns of a definition of the new one.
func (c *Comparison) convert(rec stored, to *row.Schema) (row.Row, error) {
	ids := [2]uint32{rec.schema, to.ID}
	mp, known := c.mappings[ids]
	if !known {
		from, err := c.Old.schema(rec.schema)
		if err != nil {
			return nil, err
		}
		if from.OID == to.OID {
			mp = newMapping(from, to)
		} else {
			mp = mappingByName(from, c.OldTable, to)
		}
		if c.mappings == nil {
			c.mappings, c.unreadable = map[[2]uint32]mapping{}, map[[2]uint32]bool{}
		}
		c.mappings[ids], c.unreadable[ids] = mp, from.OID == to.OID && isUnreadable(from, to)
	}
	if mp == nil {
		return rec.row, nil
	}
	return mp.convert(make([]byte, 0, mp.convertRoom(rec.row)), rec.row), nil
}

// isUnreadable reports whether rows of one version of a table cannot be read with another. That is the case if a column
// has another class, was not captured, or has no known number.
func isUnreadable(from, to *row.Schema) bool {
	return slices.ContainsFunc(to.Columns, func(c row.Column) bool {
		at, presence := from.Place(&c)
		if c.Unused() && from.Width != 0 {
			return at >= 0 && !from.Columns[at].Unused() // the value is to be removed
		}
		if presence != row.Present || from.Width == 0 && to.Width != 0 {
			return presence != row.NotYet
		}
		was := &from.Columns[at].Type
		return was.Class != c.Type.Class || was.Element().Class != c.Type.Element().Class
	})
}

// mappingByName returns the positions of to's columns in rows of from, which belongs to another table. It looks the
// names up in named, a version of from's table.
func mappingByName(from, named, to *row.Schema) mapping {
	mp := make(mapping, len(to.Columns))
	for i := range to.Columns {
		mp[i] = origin{at: -1, missing: row.Value{Kind: row.Null}}
		if at := named.Column(to.Columns[i].Name); at >= 0 && !to.Columns[i].Unused() {
			if mp[i] = originOf(&named.Columns[at], from); !from.Keeps(&named.Columns[at]) {
				mp[i] = origin{at: -1, missing: row.Value{Kind: row.Unchanged}}
			}
		}
	}
	return mp
}
