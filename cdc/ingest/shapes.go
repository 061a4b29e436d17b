package ingest

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/control"
)

// keyShape and an OID are the key of the shape (cdc.Shape) that a table's rows in the mirror have.
const keyShape = "ingest/shape/"

// shapeFormat is the format of stored shapes. Format 1 has no number, and lacks Filtered, Attachments and Unlogged.
// Format 2 lacks Written, OptionsWritten, LabelsWritten, Composites, PartitionColumn and Bounds.
const shapeFormat = 3

type storedShape struct {
	Format int `json:"format"`
	cdc.Shape
}

func decodeShape(text []byte) (*cdc.Shape, error) {
	var s storedShape
	err := jsonrecord.Decode(text, shapeFormat, &s)
	return &s.Shape, err
}

func shapeKey(oid uint32) string { return keyShape + strconv.FormatUint(uint64(oid), 10) }

// shape returns the shape that the table's rows in the mirror have, or nil if none is stored. The caller has the turn,
// and must not change the shape.
func (t *Tables) shape(ctx context.Context, oid uint32) (*cdc.Shape, error) {
	if s := t.shapes[oid]; s != nil {
		return s, nil
	}
	text, ok, err := t.pump.control.Get(ctx, shapeKey(oid))
	if err != nil || !ok {
		return nil, err
	}
	s, err := decodeShape(text)
	if err != nil {
		return nil, &fatal{fmt.Errorf("%s: %w", shapeKey(oid), err)}
	}
	t.shapes[oid] = s
	return s, nil
}

func (t *Tables) putShape(ctx context.Context, oid uint32, s *cdc.Shape) error {
	delete(t.shapes, oid)
	t.mirror.SetStored(s.Definition)
	return storeShape(ctx, t.pump.control, oid, s)
}

func storeShape(ctx context.Context, store control.Store, oid uint32, s *cdc.Shape) error {
	err := jsonrecord.Write(ctx, store, shapeKey(oid), storedShape{shapeFormat, *s})
	return wrapped("write the shape of "+s.Definition.QualifiedName(), err)
}

// storedShapes returns all stored shapes, by OID.
func storedShapes(ctx context.Context, store control.Store) (map[uint32]*cdc.Shape, error) {
	shapes := map[uint32]*cdc.Shape{}
	err := jsonrecord.Each(ctx, store, keyShape, shapeFormat, func(name string, s *storedShape) error {
		oid, err := strconv.ParseUint(name, 10, 32)
		shapes[uint32(oid)] = &s.Shape
		return wrapped(keyShape+name, err)
	})
	return shapes, wrapped("read the shapes of captured tables", err)
}

// LastChecked returns the definitions that tables had at the last check of the catalog. A table without a stored shape
// keeps its definition.
func LastChecked(ctx context.Context, store control.Store, tables []*row.Schema) ([]*row.Schema, error) {
	tables = slices.Clone(tables)
	for i, now := range tables {
		var was storedShape
		if _, err := jsonrecord.Read(ctx, store, shapeKey(now.OID), shapeFormat, &was); err != nil {
			return nil, err
		}
		tables[i] = cmp.Or(was.Definition, now)
	}
	return tables, nil
}

// kindOutdated is stored as the kind of a shape whose rows were dropped. No shape of the source equals such a one.
const kindOutdated = ""

// outdateShapes marks all stored shapes, because their rows are dropped. Their definitions are still needed.
func outdateShapes(ctx context.Context, store control.Store) error {
	shapes, err := storedShapes(ctx, store)
	if err != nil {
		return err
	}
	for oid, s := range shapes {
		s.Kind = kindOutdated
		if err := storeShape(ctx, store, oid, s); err != nil {
			return err
		}
	}
	return nil
}

// isOutdated reports whether a stored shape is missing, or describes no rows of the mirror.
func isOutdated(s *cdc.Shape) bool { return s == nil || s.Kind == kindOutdated }

// noteShapes stores the shapes of tables that are about to be loaded, unless they are stored already.
func (t *Tables) noteShapes(ctx context.Context, tables []*row.Schema) error {
	var oids []uint32
	for _, s := range tables {
		if known, err := t.shape(ctx, s.OID); err != nil {
			return err
		} else if isOutdated(known) {
			oids = append(oids, s.OID)
		}
	}
	if len(oids) == 0 {
		return nil
	}
	conn, err := cdc.Connect(ctx, t.source)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	shapes, err := cdc.LoadCapturedShapes(ctx, conn, t.source, oids)
	if err != nil {
		return err
	}
	for oid, s := range shapes {
		for _, loaded := range tables {
			if loaded.OID == oid && !slices.EqualFunc(loaded.Columns, s.Definition.Columns, func(a, b row.Column) bool { return a.Number == b.Number && a.Name == b.Name }) {
				s.Definition, s.File, s.Attributes, s.Written = loaded, 0, "", nil // it has just been changed, and its rows may have been, too
			} else if loaded.OID == oid {
				s.Definition = withSwitchesOf(s.Definition, loaded)
			}
		}
		if err := t.putShape(ctx, oid, s); err != nil {
			return err
		}
	}
	return nil
}
