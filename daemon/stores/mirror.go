package stores

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/lanternist/lanternist/projectors/vectors"
	"github.com/lanternist/lanternist/store/mirror"
)

func openMirror(ctx context.Context, s *Stores) error {
	s.OnClose(func() error {
		if s.Mirror == nil {
			return nil
		}
		return s.Mirror.Close()
	})
	s.Vectors = vectors.NewStore(filepath.Clean(s.cfg.Path(s.cfg.Mirror.Dir))+"-vectors", s.disks.mirror, s.log)
	s.OnClose(s.Vectors.Close)
	return whenUnlocked(ctx, s, mirror.ErrLocked, func() error { return openMirrorFolder(s) })
}

func openMirrorFolder(s *Stores) (err error) {
	c := s.cfg
	erasable := c.Privacy != nil || len(c.Source.ExcludeColumns) > 0 // values may have to be removed from the files
	s.Mirror, err = mirror.Open(mirror.Config{
		Dir: c.Path(c.Mirror.Dir), CacheSize: int64(c.Mirror.Cache), Disk: s.disks.mirror, Erasable: erasable, PlainIndexes: !*c.Mirror.IndexColumns,
	}, s.Registry, s.log)
	if err != nil {
		return fmt.Errorf("open mirror: %w", err)
	}
	return nil
}

// RenewMirror replaces the mirror by an empty one.
func (s *Stores) RenewMirror() error {
	was := s.Mirror
	s.Mirror = nil
	if err := was.Close(); err != nil {
		return err
	}
	if err := os.RemoveAll(s.cfg.Path(s.cfg.Mirror.Dir)); err != nil {
		return fmt.Errorf("remove mirror: %w", err)
	}
	return openMirrorFolder(s)
}
