package archive

import (
	"context"
	"errors"
	"fmt"
)

// lostSuffix ends the name of a file with batches that the journal has lost.
const lostSuffix = ".lost"

// followAfterLoss is follow, but first renames the newest files if the journal has lost and skipped their batches. The
// journal still has the earlier batches of such a file, because it trims only what is archived.
func (r *Archiver) followAfterLoss(ctx context.Context) (next, end uint64, err error) {
	for {
		if next, end, err = r.follow(ctx); !errors.Is(err, ErrOther) {
			return next, end, err
		}
		files := r.archive.files.Load().files
		newest := files[len(files)-1]
		if newest.last > r.skipped.Load() {
			return 0, 0, err
		}
		if err := r.setAside(ctx, newest.name); err != nil {
			return 0, 0, fmt.Errorf("rename %s, whose batches the journal has lost: %w", newest.name, err)
		}
	}
}

// Skipped allows the archiver to rename files that differ from the journal, if they end at or before a sequence. See
// journal.Skip.
func (r *Archiver) Skipped(to uint64) { r.skipped.Store(to) }

func (r *Archiver) setAside(ctx context.Context, name string) error {
	bucket, err := r.archive.bucket(ctx)
	if err != nil {
		return err
	}
	if err := bucket.Copy(ctx, name+lostSuffix, name); err != nil {
		return err
	}
	if err := bucket.Delete(ctx, name); err != nil {
		return err
	}
	r.log.Warn("archive file renamed, because the journal has lost its batches", "file", name+lostSuffix)
	r.archive.clearCaches() // a new file may get the name
	return r.archive.Load(ctx)
}
