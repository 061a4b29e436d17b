package identity

import (
	"context"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
)

const (
	keyRewind    = "identity/rewind"
	rewindFormat = 1
)

// Rewind records the last time that journal and control store have gone back together, as in a failover of their
// database. Readers may have seen batches that are lost, so the journal skips their sequences.
type Rewind struct {
	Format  int    `json:"format"`
	Journal string `json:"journal"`
	// Writer is the mirror of the last daemon that has read the source. No reader has seen more than that mirror.
	Writer string `json:"writer,omitempty"`
	// Open is true until the journal has the gap.
	Open bool `json:"open,omitempty"`
	// From is the last batch that has survived, and To the last that is skipped.
	From uint64 `json:"from,omitempty"`
	To   uint64 `json:"to,omitempty"`
	// Reached is the highest position in the source that a reader is known to have seen.
	Reached pglogrepl.LSN `json:"reached,omitempty"`
}

// ReadRewind returns the record of a journal. It has only the journal's identity if none is stored.
func ReadRewind(ctx context.Context, store control.Store, journal string) (r Rewind, err error) {
	if _, err = jsonrecord.Read(ctx, store, keyRewind, rewindFormat, &r); err == nil && r.Journal != journal {
		r = Rewind{Journal: journal}
	}
	return r, err
}

// Write stores the record durably.
func (r Rewind) Write(ctx context.Context, store control.Store) error {
	r.Format = rewindFormat
	return jsonrecord.Write(ctx, store, keyRewind, r)
}
