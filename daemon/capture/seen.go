package capture

import (
	"context"
	"errors"
	"slices"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
)

const (
	keySeen    = "identity/catalog"
	seenFormat = 1
	maxMarks   = 256
)

// seenCatalog records where and when the registered definitions were read. A server whose log has the position of a
// mark also has the migrations before it.
type seenCatalog struct {
	Format int           `json:"format"`
	Server string        `json:"server"` // see identifyServer; "" in the state of an earlier release
	Marks  []catalogMark `json:"marks"`  // the oldest first
}

// catalogMark is a position before which all definitions up to an ID were read.
type catalogMark struct {
	ID  uint32        `json:"id"`
	LSN pglogrepl.LSN `json:"lsn"`
}

// identifyServer returns a name of the database that changes at each start of a server, and the end of the log. A
// catalog cannot go back while the name stays.
func identifyServer(ctx context.Context, conn *pgx.Conn) (server string, end pglogrepl.LSN, err error) {
	err = conn.QueryRow(ctx, `SELECT extract(epoch FROM pg_postmaster_start_time()) || '/' || oid, pg_current_wal_insert_lsn()::text
		FROM pg_database WHERE datname = current_database() AND NOT pg_is_in_recovery()`).Scan(&server, &end)
	if errors.Is(err, pgx.ErrNoRows) {
		err = cdc.ErrStandby
	}
	return server, end, wrapError("identify the primary server", err)
}

func readSeen(ctx context.Context, store control.Store) (seen seenCatalog, err error) {
	_, err = jsonrecord.Read(ctx, store, keySeen, seenFormat, &seen)
	return seen, err
}

func (c seenCatalog) write(ctx context.Context, store control.Store) error {
	c.Format = seenFormat
	return jsonrecord.Write(ctx, store, keySeen, c)
}

// until returns the record without the marks after a position.
func (c seenCatalog) until(lsn pglogrepl.LSN) seenCatalog {
	c.Marks = slices.DeleteFunc(slices.Clone(c.Marks), func(m catalogMark) bool { return m.LSN > lsn })
	return c
}

// with returns the record with another mark. The first mark always stays, because it covers most tables.
func (c seenCatalog) with(m catalogMark) seenCatalog {
	if c.Marks = append(slices.Clone(c.Marks), m); len(c.Marks) > maxMarks {
		c.Marks = slices.Delete(c.Marks, 1, 2)
	}
	return c
}

// marked returns the ID of the last mark, or 0.
func (c seenCatalog) marked() uint32 {
	if len(c.Marks) == 0 {
		return 0
	}
	return c.Marks[len(c.Marks)-1].ID
}

// newestID returns the highest ID in a registry, which is at least known.
func newestID(registry *schemas.Registry, known uint32) uint32 {
	for ; ; known++ {
		if _, ok := registry.Schema(known + 1); !ok {
			return known
		}
	}
}
