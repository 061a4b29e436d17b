package ingest

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/row"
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
	if err := json.Unmarshal(text, &s); err != nil {
		return nil, err
	}
	if s.Format > shapeFormat {
		return nil, fmt.Errorf("format %d is newer than this program; run the version that wrote it", s.Format)
	}
	return &s.Shape, nil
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
	return storeShape(ctx, t.pump.control, oid, s)
}

func storeShape(ctx context.Context, store control.Store, oid uint32, s *cdc.Shape) error {
	text, err := json.Marshal(storedShape{shapeFormat, *s})
	if err == nil {
		err = store.Put(ctx, shapeKey(oid), text)
	}
	return wrapped("write the shape of "+s.Definition.QualifiedName(), err)
}

// storedShapes returns all stored shapes, by OID.
func storedShapes(ctx context.Context, store control.Store) (map[uint32]*cdc.Shape, error) {
	shapes := map[uint32]*cdc.Shape{}
	err := store.List(ctx, keyShape, func(key string, value []byte) error {
		oid, err := strconv.ParseUint(strings.TrimPrefix(key, keyShape), 10, 32)
		if err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
		shapes[uint32(oid)], err = decodeShape(value)
		return wrapped(key, err)
	})
	return shapes, wrapped("read the shapes of captured tables", err)
}

// outdateShapes marks all stored shapes, because their rows are dropped. Their definitions are still needed.
func outdateShapes(ctx context.Context, store control.Store) error {
	shapes, err := storedShapes(ctx, store)
	if err != nil {
		return err
	}
	for oid, s := range shapes {
		s.Kind = ""
		if err := storeShape(ctx, store, oid, s); err != nil {
			return err
		}
	}
	return nil
}

// isOutdated reports whether a stored shape is missing, or describes no rows of the mirror.
func isOutdated(s *cdc.Shape) bool { return s == nil || s.Kind == "" }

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
			}
		}
		if err := t.putShape(ctx, oid, s); err != nil {
			return err
		}
	}
	return nil
}
