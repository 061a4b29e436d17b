package ingest

import (
	"context"
	"strconv"

	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/mirror"
)

// endedHolder stands for an ended table as the holder of a name. Its own OID may be that of its successor, and no table
// has this one.
const endedHolder = firstUserOID - 1

// ReleaseEnded ends the capture of the tables whose eras have ended. A table with such a name or OID is then a new one.
// Call it before a start registers definitions. A call may be repeated after a crash.
func ReleaseEnded(ctx context.Context, store control.Store, registry *schemas.Registry) error {
	captured, _, err := openCaptured(ctx, store)
	if err != nil {
		return err
	}
	for oid := range captured.since {
		if latest, ok := registry.Latest(oid); !ok || !registry.Ended(latest) {
			continue
		}
		for _, s := range registry.Versions(oid) {
			holder, _, err := store.Get(ctx, holderKey(s))
			if err == nil && string(holder) == strconv.FormatUint(uint64(oid), 10) {
				err = store.Put(ctx, holderKey(s), strconv.AppendUint(nil, endedHolder, 10))
			}
			if err != nil {
				return wrapped("release the name of "+s.QualifiedName(), err)
			}
		}
		for _, key := range []string{shapeKey(oid), recoveryKey(oid)} {
			if err := store.Delete(ctx, key); err != nil {
				return wrapped("delete "+key, err)
			}
		}
		if err := captured.remove(ctx, oid); err != nil {
			return err
		}
	}
	return nil
}

// DropEnded drops the rows of the tables that ReleaseEnded has released. The mirror has caught up with the journal.
func DropEnded(ctx context.Context, store control.Store, registry *schemas.Registry, m *mirror.Mirror) error {
	since, err := CapturedSince(ctx, store)
	if err != nil {
		return err
	}
	for _, t := range m.Tables() {
		_, captured := since[t.OID]
		if versions := registry.Versions(t.OID); captured || len(versions) == 0 || !registry.Ended(versions[0]) {
			continue
		}
		if err := m.DropTable(t.OID); err != nil {
			return err
		}
	}
	return nil
}
