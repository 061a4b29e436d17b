package ingest

import (
	"context"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/store/control"
)

// HasFiles reports whether most captured tables have the same OIDs, names and files in the source as before. pg_upgrade
// keeps these. A database that was restored from a dump has others.
func HasFiles(ctx context.Context, source cdc.Config, store control.Store) (bool, error) {
	was, now, err := compareShapes(ctx, source, store)
	if err != nil {
		return false, err
	}
	same := 0
	for oid, s := range was {
		is := now[oid]
		if is != nil && is.Definition.QualifiedName() == s.Definition.QualifiedName() && is.File == s.File {
			same++
		}
	}
	return 2*same > len(was), nil
}

// KeepPublished stores the captured tables' new entries in a publication that was created again while nothing was
// committed, as pg_upgrade does. It also attaches the partitions again. Otherwise the tables would be loaded again.
func KeepPublished(ctx context.Context, source cdc.Config, store control.Store) error {
	was, now, err := compareShapes(ctx, source, store)
	if err != nil {
		return err
	}
	for oid, s := range was {
		if is := now[oid]; is == nil || !is.Sends() || !s.Sends() {
			continue
		}
		s.Published, s.Attachments, s.OptionsWritten = now[oid].Published, now[oid].Attachments, now[oid].OptionsWritten
		if err := storeShape(ctx, store, oid, s); err != nil {
			return err
		}
	}
	return nil
}

// compareShapes reads the shapes of the captured tables, by OID: as they are stored, and as they are in the source.
func compareShapes(ctx context.Context, source cdc.Config, store control.Store) (was, now map[uint32]*cdc.Shape, err error) {
	if was, err = storedShapes(ctx, store); err != nil || len(was) == 0 {
		return was, nil, err
	}
	conn, err := cdc.Connect(ctx, source)
	if err != nil {
		return nil, nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	now, err = cdc.LoadShapes(ctx, conn, source.Publication, slices.Collect(maps.Keys(was)))
	return was, now, err
}
