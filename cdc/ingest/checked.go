package ingest

import (
	"context"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/store/control"
)

// keyChecked is the key of checkedPosition.
const keyChecked = "ingest/checked"

// storeCheckedEvery is the least time between two writes of checkedPosition, unless WatchConfig.Followed is set.
const storeCheckedEvery = time.Minute

// checkedPosition is a position up to which every change without events has been noticed. The stored one may be older.
type checkedPosition struct {
	lsn, stored pglogrepl.LSN
	storedAt    time.Time
}

func (c *checkedPosition) read(ctx context.Context, store control.Store) error {
	text, ok, err := store.Get(ctx, keyChecked)
	if err == nil && ok {
		c.lsn, err = pglogrepl.ParseLSN(string(text))
	}
	c.stored = c.lsn
	return wrapped("read "+keyChecked, err)
}

// advance records the mirror's progress from before a check that has covered all tables.
func (c *checkedPosition) advance(ctx context.Context, store control.Store, lsn pglogrepl.LSN, atOnce bool) error {
	if c.lsn = max(c.lsn, lsn); c.lsn == c.stored || !atOnce && time.Since(c.storedAt) < storeCheckedEvery {
		return nil
	}
	c.stored, c.storedAt = c.lsn, time.Now()
	return wrapped("write "+keyChecked, store.Put(ctx, keyChecked, []byte(c.lsn.String())))
}
