package control

import (
	"context"

	"github.com/lanternist/lanternist/internal/disk"
)

// purger is a Store that can remove deleted data from the disk.
type purger interface {
	purge(ctx context.Context) error
}

// Purge removes deleted and replaced values from the disk. It reports false if the store cannot do that: the servers of
// a JetStream bucket overwrite such values in their own time.
func Purge(ctx context.Context, s Store) (bool, error) {
	p, ok := s.(purger)
	if !ok {
		return false, nil
	}
	return true, p.purge(ctx)
}

// purge implements purger.
func (s *pebbleStore) purge(ctx context.Context) error {
	db, done, err := s.open(ctx)
	if err != nil {
		return err
	}
	defer done()
	// Keys are UTF-8, in which there is no byte 0xff.
	return disk.Purge(ctx, db, s.files, s.dir, disk.Range{From: []byte{0}, To: []byte{0xff}})
}
