package views

import (
	"context"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// Finder visits the rows that an index of the mirror would have for some encoded values, in the order of their encoded
// keys. The records must stay valid. visit may call the Finder again.
type Finder func(ix mirror.Index, values []byte, visit func(key []byte, rec mirror.Record) error) error

// Direct composes documents from the rows of a Finder, without a mirror. It is not safe for concurrent use.
type Direct struct{ composer *Composer }

// Direct returns a Direct that evaluates expressions until ctx ends.
func (v *View) Direct(ctx context.Context, find Finder) *Direct {
	c := v.Composer()
	c.ctx, c.find, c.scans = ctx, find, true
	return &Direct{c}
}

// Compose returns the body of a document, which is valid until the next call. If the key has no document, the error is
// a *MissingError. Other errors are as for Composer.Compose.
func (d *Direct) Compose(key []byte) ([]byte, error) {
	c := d.composer
	c.Reset()
	c.ready()
	doc := c.newDocument(key)
	defer c.leave(c.view)
	key, ok := c.enter(key)
	if !ok {
		return nil, &MissingError{NoRow, "the view has no such branch"}
	}
	rec, found, err := d.root(key)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, c.view.noRow(key)
	}
	in, err := c.newInstance(c.view.root, rec, true)
	if err != nil {
		return nil, err
	}
	if kept, err := c.document(in, &doc); kept || err != nil {
		return doc.Body, err
	}
	return nil, c.view.filteredOut(in)
}

// root returns the root row of a key in the composer's branch, or the virtual row of a group.
func (d *Direct) root(key []byte) (root mirror.Record, found bool, err error) {
	v := d.composer.view
	err = d.composer.find(v.rootIndex(), key, func(_ []byte, rec mirror.Record) error {
		root, found = rec, true
		return nil
	})
	if v.group != nil {
		root = v.group.record(key)
	}
	return root, found, err
}

// RootIndex describes keys of a view: each is Prefix, followed by the values that a row has in Index.
type RootIndex struct {
	Prefix []byte
	Index  mirror.Index
}

// RootIndexes returns one RootIndex, or one for each branch of a union.
func (v *View) RootIndexes() (list []RootIndex) {
	if v.union == nil {
		return []RootIndex{{Index: v.rootIndex()}}
	}
	for _, b := range v.branches {
		list = append(list, RootIndex{b.prefix, b.view.rootIndex()})
	}
	return list
}

func (v *View) rootIndex() mirror.Index {
	if v.group != nil {
		return v.group.index()
	}
	return primaryIndex(v.root.schema)
}

func primaryIndex(s *row.Schema) mirror.Index {
	return mirror.Index{OID: s.OID, Columns: s.KeyNames()}
}
