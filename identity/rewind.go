package identity

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/control"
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
	text, ok, err := store.Get(ctx, keyRewind)
	if err == nil && ok {
		err = json.Unmarshal(text, &r)
	}
	switch {
	case err != nil:
		return r, fmt.Errorf("read %s: %w", keyRewind, err)
	case r.Format > rewindFormat:
		return r, fmt.Errorf("read %s: format %d, this version reads %d: run the version that wrote it", keyRewind, r.Format, rewindFormat)
	case r.Journal != journal:
		return Rewind{Journal: journal}, nil
	}
	return r, nil
}

// Write stores the record durably.
func (r Rewind) Write(ctx context.Context, store control.Store) error {
	r.Format = rewindFormat
	text, err := json.Marshal(r)
	if err == nil {
		err = store.Put(ctx, keyRewind, text)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", keyRewind, err)
	}
	return nil
}
