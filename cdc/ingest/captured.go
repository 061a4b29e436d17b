package ingest

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/store/control"
)

// The keys of the captured tables. keyCaptured and an OID are the key of the position since which the table is
// captured. keyCapturedKnown exists if these positions are stored; an older version did not store them.
const (
	keyCaptured      = "ingest/captured/"
	keyCapturedKnown = "ingest/captured-known"
)

// capturedTables stores since which position each table is captured. Transactions that were committed before it are not
// captured, even if they arrive again after a crash. The source may have sent only some of their changes.
type capturedTables struct {
	store control.Store
	since map[uint32]pglogrepl.LSN // by OID; as stored
}

// openCaptured reads the captured tables. known is false if they were never stored.
func openCaptured(ctx context.Context, store control.Store) (c *capturedTables, known bool, err error) {
	c = &capturedTables{store: store, since: map[uint32]pglogrepl.LSN{}}
	err = store.List(ctx, keyCaptured, func(key string, value []byte) error {
		oid, err := strconv.ParseUint(strings.TrimPrefix(key, keyCaptured), 10, 32)
		if err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
		lsn, err := pglogrepl.ParseLSN(string(value))
		if err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
		c.since[uint32(oid)] = lsn
		return nil
	})
	if err == nil {
		_, known, err = store.Get(ctx, keyCapturedKnown)
	}
	if err != nil {
		return nil, false, fmt.Errorf("read captured tables: %w", err)
	}
	return c, known, nil
}

// setKnown stores that a table without an entry is not captured.
func (c *capturedTables) setKnown(ctx context.Context) error {
	return wrapped("write captured tables", c.store.Put(ctx, keyCapturedKnown, []byte("1")))
}

// put durably stores since which position a table is captured.
func (c *capturedTables) put(ctx context.Context, oid uint32, since pglogrepl.LSN) error {
	if err := c.store.Put(ctx, capturedKey(oid), []byte(since.String())); err != nil {
		return fmt.Errorf("write captured tables: %w", err)
	}
	c.since[oid] = since
	return nil
}

// remove durably stores that a table is not captured.
func (c *capturedTables) remove(ctx context.Context, oid uint32) error {
	if _, ok := c.since[oid]; !ok {
		return nil
	}
	if err := c.store.Delete(ctx, capturedKey(oid)); err != nil {
		return fmt.Errorf("write captured tables: %w", err)
	}
	delete(c.since, oid)
	return nil
}

func capturedKey(oid uint32) string { return keyCaptured + strconv.FormatUint(uint64(oid), 10) }

// CapturedSince returns, by OID, the position since which each captured table has been captured without a gap.
func CapturedSince(ctx context.Context, store control.Store) (map[uint32]pglogrepl.LSN, error) {
	c, _, err := openCaptured(ctx, store)
	if err != nil {
		return nil, err
	}
	return c.since, nil
}
