package views

import (
	"context"
	"errors"
	"slices"

	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/store/mirror"
)

// Preview composes documents of a view that is not deployed. Where the mirror lacks an index for a join, it scans the
// table once and keeps an index in memory. It changes nothing in the mirror, and is not safe for concurrent use.
type Preview struct {
	composer *Composer
	snapshot *mirror.Snapshot
	stopped  func() error
	rowsLeft int
	indexes  map[*object]map[string][]string // encoded keys by the encoded values of a join
	partial  []string
}

// Preview returns a Preview that reads a snapshot and evaluates expressions until ctx ends. It indexes up to maxRows
// rows in all, and composes documents of up to maxBytes.
func (v *View) Preview(ctx context.Context, s *mirror.Snapshot, maxRows, maxBytes int) *Preview {
	p := &Preview{composer: v.Composer(), snapshot: s, stopped: ctx.Err, rowsLeft: maxRows, indexes: map[*object]map[string][]string{}}
	p.composer.preview = p
	p.composer.SetContext(ctx)
	p.composer.max, p.composer.spare = maxBytes, spareRows
	return p
}

// Compose returns the document of a root row, as Composer.Compose does.
func (p *Preview) Compose(rootKey []byte) (Document, error) {
	if err := p.stopped(); err != nil {
		return Document{}, err
	}
	return p.composer.Compose(p.snapshot, rootKey)
}

// Check returns the error that Compose would return. It keeps no memory for the document.
func (p *Preview) Check(rootKey []byte) error {
	c := p.composer
	bodies, lookups := len(c.bodies), len(c.lookups)
	_, err := p.Compose(rootKey)
	c.bodies, c.lookups = c.bodies[:bodies], c.lookups[:lookups]
	return err
}

// Partial returns the tables that had too many rows or values to be indexed. Documents may lack rows of them.
func (p *Preview) Partial() []string { return slices.Compact(slices.Sorted(slices.Values(p.partial))) }

// read visits the rows of o that have the encoded values.
func (p *Preview) read(o *object, values []byte, visit func([]byte, mirror.Record) error) error {
	if p.indexes[o] == nil {
		if err := readAccess(p.snapshot, &o.down, values, visit); !errors.Is(err, mirror.ErrNoIndex) {
			return err
		}
		if err := p.index(o); err != nil {
			return err
		}
	}
	for _, key := range p.indexes[o][string(values)] {
		if _, err := p.snapshot.Visit(o.schema.OID, []byte(key), visit); err != nil {
			return err
		}
	}
	return nil
}

// index scans the table of o. Each further value of a row counts as another row.
func (p *Preview) index(o *object) error {
	keys, ix := map[string][]string{}, &o.down.index
	p.indexes[o] = keys
	var several keyform.Keys
	return p.snapshot.Scan(o.schema.OID, nil, func(key []byte, rec mirror.Record) error {
		values := o.appendSlots(nil, rec.Row, rec.Schema)
		if ix.Several() && !setKeys(&several, values, o.own, ix.Forms) {
			p.partial = append(p.partial, o.schema.QualifiedName())
		}
		if p.rowsLeft -= max(1, several.Len()); p.rowsLeft < 0 {
			p.partial = append(p.partial, o.schema.QualifiedName())
			return mirror.ErrStop
		}
		add := func(sought []byte) { keys[string(sought)] = append(keys[string(sought)], string(key)) }
		if ix.Several() {
			for i := range several.Len() {
				add(several.At(i))
			}
		} else if sought, ok := appendForms(nil, values, o.own, ix.Forms, ix.Nulls); ok {
			add(sought)
		}
		return p.stopped()
	})
}
