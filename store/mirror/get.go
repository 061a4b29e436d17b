package mirror

import (
	"strings"
)

// Get returns the row with this key (row.Schema.AppendKey) as the batch has left it so far, and reports whether there
// is one. Like the values that Apply puts into events, it stays valid after the batch. While a table is being loaded, a
// row may still be missing.
func (b *Batch) Get(oid uint32, key []byte) (Record, bool, error) {
	if b.over || b.failed != nil {
		return Record{}, false, b.refuse()
	}
	old, found, err := b.stage(oid).get(key)
	if !found || err != nil {
		return Record{}, false, err
	}
	schema, err := b.m.schema(old.schema)
	return Record{Schema: schema, Row: old.row, LSN: old.lsn}, err == nil, err
}

// Keys visits the keys of all rows that begin with these values (row.AppendColumns) and that Get finds, in no order. A
// key is valid only during the visit. Keys reads everything that the batch has staged of the table.
func (b *Batch) Keys(oid uint32, values []byte, visit func(key []byte) error) error {
	if b.over || b.failed != nil {
		return b.refuse()
	}
	s := b.stage(oid)
	for key, i := range s.at {
		if s.rows[i].live && strings.HasPrefix(key, string(values)) {
			if err := visit([]byte(key)); err != nil {
				return err
			}
		}
	}
	if s.cleared {
		return nil
	}
	it, err := b.m.db.Iterate(nil, nil)
	if err != nil {
		return err
	}
	c, lower := &cursor{it: it}, spaceKey(spaceRow, oid, values)
	c.begin(lower, appendAfter(nil, lower), false)
	err = c.forward(nil, func(key, _ []byte) error {
		if _, staged := s.at[string(key[prefixLen:])]; staged {
			return nil
		}
		return visit(key[prefixLen:])
	})
	if failed := c.end(); failed != nil {
		err = failed
	}
	return closeWith(it, err)
}
