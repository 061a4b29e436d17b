package cdc

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// Sieve finds the updates of one table that the receiver does not need, while their transaction is spooled and still
// open. These updates are delivered without rows. A Sieve is called between deliveries, after all earlier commits.
type Sieve interface {
	// Sift examines the next changes, and sets After to nil in the updates that are not needed.
	Sift(ctx context.Context, changes []Change) error
	// Holds reports whether the results of Sift are still valid after the commit, when the table's definition is known.
	Holds(ctx context.Context, table *row.Schema) (bool, error)
}

// SetSieves sets the function that returns a new Sieve and its definition of a table, or nil. It must be called before Run.
func (r *Reader) SetSieves(open func(ctx context.Context, oid uint32) (Sieve, *row.Schema, error)) {
	r.openSieve = open
}

const (
	kindSifted = 'u'     // marks a spooled update without rows; the table's OID follows
	siftBytes  = 4 << 20 // how much is sifted at a time
)

// siftedTable is a table of a streamed transaction.
type siftedTable struct {
	sieve      Sieve // nil after Holds
	schema     *row.Schema
	hidden     hiddenColumns
	definition []byte // of the first Relation message; nil if no more changes are sifted
}

// unsifted has consecutive records of one table that are not spooled yet.
type unsifted struct {
	table   *siftedTable
	records []byte
}

// siftedTableOf returns the table of a change that is to be sifted, or nil. body follows the kind and the XID.
func (s *streamed) siftedTableOf(ctx context.Context, kind byte, body []byte) (_ *siftedTable, err error) {
	tables, oid := s.block.sifted, (&cursor{rest: body}).uint32()
	switch t := tables[oid]; {
	case kind == kindTruncate:
		for _, t := range tables {
			t.definition = nil
		}
	case kind == kindRelation && t == nil && s.openSieve != nil:
		tables[oid], err = s.newSiftedTable(ctx, body)
	case t == nil || t.definition == nil:
	case kind != kindRelation:
		return t, nil
	case !bytes.Equal(t.definition, body):
		t.definition = nil
	}
	return nil, err
}

// newSiftedTable finds the sieve's columns by name, because the catalog does not show an open transaction.
func (s *streamed) newSiftedTable(ctx context.Context, definition []byte) (*siftedTable, error) {
	rel, err := decodeRelation(definition)
	if err != nil {
		return nil, fallBack{err}
	}
	t := &siftedTable{}
	if t.sieve, t.schema, err = s.openSieve(ctx, rel.oid); t.sieve == nil {
		return t, err
	}
	for _, c := range rel.columns {
		t.hidden = append(t.hidden, t.schema.Column(c.name) < 0)
	}
	if slices.EqualFunc(t.hidden.relation(rel).columns, t.schema.Columns, func(a relationColumn, b row.Column) bool {
		return a.name == b.Name && a.typ == b.Type.OID
	}) {
		t.definition = bytes.Clone(definition)
	}
	return t, nil
}

// hold adds a record to the spool of the block. A record that is to be sifted is buffered until the next sift.
func (s *streamed) hold(ctx context.Context, header, kind, body []byte) error {
	t, err := s.siftedTableOf(ctx, kind[0], body)
	if err == nil && (t != s.unsifted.table || len(s.unsifted.records) >= siftBytes) {
		err = s.sift(ctx)
	}
	if err != nil {
		return err
	}
	if t != nil {
		s.unsifted = unsifted{t, append(append(append(s.unsifted.records, header...), kind...), body...)}
	} else if err := s.block.spool.add(header, kind, body); err != nil {
		return fallBack{err}
	}
	return nil
}

// sift spools the unsifted records.
func (s *streamed) sift(ctx context.Context) error {
	t, rest := s.unsifted.table, s.unsifted.records
	if s.unsifted = (unsifted{records: rest[:0]}); t == nil {
		return nil
	}
	var records [][]byte
	var changes []Change
	for len(rest) > 0 {
		size := recordHeader + binary.BigEndian.Uint32(rest[recordHeader-4:])
		c, err := t.change(rest[recordHeader:size], &s.to.values)
		if err != nil {
			return fallBack{err}
		}
		records, changes, rest = append(records, rest[:size]), append(changes, c), rest[size:]
	}
	if err := t.sieve.Sift(ctx, changes); err != nil {
		return fatal{err}
	}
	for i, record := range records {
		if changes[i].Op == event.Update && changes[i].After == nil {
			record = binary.BigEndian.AppendUint32(record[:recordHeader-4], 1+4)
			record = binary.BigEndian.AppendUint32(append(record, kindSifted), t.schema.OID)
		}
		if err := s.block.spool.add(record); err != nil {
			return fallBack{err}
		}
	}
	return nil
}

// change decodes a message of the table. values is scratch space.
func (t *siftedTable) change(b []byte, values *[]row.Value) (Change, error) {
	var m message
	if err := decodeMessage(b, &m); err != nil {
		return Change{}, err
	}
	if m.before != nil && m.before.Len() != len(t.hidden) || m.after != nil && m.after.Len() != len(t.hidden) {
		return Change{}, fmt.Errorf("a row of %s has other columns than its description", t.schema.QualifiedName())
	}
	if len(t.hidden) > len(t.schema.Columns) {
		m.before, m.after = t.hidden.row(m.before, values), t.hidden.row(m.after, values)
	}
	return Change{Op: event.Op(m.kind), Schema: t.schema, Before: m.before, After: m.after}, nil
}

// decodeSpooled is decodeMessage for a record of a committed transaction.
func (s *streamed) decodeSpooled(ctx context.Context, tx *streamedTransaction, b []byte, m *message) error {
	if b[0] != kindSifted {
		return decodeMessage(b, m)
	}
	*m = message{kind: kindUpdate, relation: binary.BigEndian.Uint32(b[1:])}
	t := tx.sifted[m.relation]
	if t.sieve == nil {
		return nil
	}
	table, err := s.to.table(ctx, m.relation)
	if err != nil {
		return err
	}
	holds, err := t.sieve.Holds(ctx, table.schema)
	if t.sieve = nil; err == nil && !holds {
		err = fmt.Errorf("%s was altered, loaded or compared during transaction %d", t.schema.QualifiedName(), tx.xid)
	}
	return err
}
