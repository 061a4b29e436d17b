package cdc

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
)

// ShapeWatch repeats LoadCapturedShapes for one Config, and reads the catalog only after it has changed. The zero value
// is ready for use by one goroutine.
type ShapeWatch struct {
	stamp    catalogStamp
	oids     []uint32
	withheld []byte // the state of Config.Columns before the last read
	shapes   map[uint32]*Shape
	signs    map[uint32]*Sign
}

// Load returns what LoadCapturedShapes would return, and reports whether it has read the catalog. The caller may assign
// to the fields of the shapes, but must not change what these refer to.
func (w *ShapeWatch) Load(ctx context.Context, conn *pgx.Conn, cfg Config, oids []uint32) (shapes map[uint32]*Shape, read bool, err error) {
	var withheld []byte
	if cfg.memory().read(func(state *columnState) { withheld, err = json.Marshal(state) }); err != nil {
		return nil, false, fmt.Errorf("compare withheld columns: %w", err)
	}
	if !slices.Equal(oids, w.oids) || !bytes.Equal(withheld, w.withheld) {
		*w = ShapeWatch{oids: slices.Clone(oids), withheld: withheld}
	}
	unchanged, err := w.stamp.unchanged(ctx, conn, shapeRows)
	if err != nil {
		return nil, false, err
	}
	if !unchanged {
		if err := w.read(ctx, conn, cfg.withDefaults()); err != nil {
			return nil, false, err
		}
		w.stamp.reads++
	}
	shapes = make(map[uint32]*Shape, len(w.shapes))
	for oid, s := range w.shapes {
		now := *s
		now.Horizon = max(now.Horizon, w.stamp.moment.oldest)
		shapes[oid] = &now
	}
	return shapes, !unchanged, nil
}

// read reads the shapes and their signs from one snapshot.
func (w *ShapeWatch) read(ctx context.Context, conn *pgx.Conn, cfg Config) error {
	ctx, cancel := context.WithTimeout(ctx, catalogTimeout)
	defer cancel()
	return pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly}, func(pgx.Tx) (err error) {
		if w.shapes, err = loadShapes(ctx, conn, cfg, w.oids); err == nil {
			w.signs, err = loadSigns(ctx, conn, cfg.Publication, w.shapes)
		}
		return err
	})
}

// Signs returns the signs of the shapes that Load has just returned, by OID, and the moment at which it began.
func (w *ShapeWatch) Signs() (map[uint32]*Sign, Moment) { return w.signs, w.stamp.moment }

// WritableWatch repeats KeepWritable for one Config, and reads the catalog only after it has changed. The zero value is
// ready for use by one goroutine.
type WritableWatch struct {
	stamp catalogStamp
}

// Keep is like KeepWritable. As long as there are unwritable tables, each call reads the catalog.
func (w *WritableWatch) Keep(ctx context.Context, conn *pgx.Conn, cfg Config) ([]Unwritable, error) {
	if unchanged, err := w.stamp.unchanged(ctx, conn, identityRows); err != nil || unchanged {
		return nil, err
	}
	tables, err := KeepWritable(ctx, conn, cfg)
	if err == nil && len(tables) == 0 {
		w.stamp.reads++
	}
	return tables, err
}
