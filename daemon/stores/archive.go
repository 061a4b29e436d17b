package stores

import (
	"context"
	"errors"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/archive"
)

// Archiving has the archive of the journal and the archiver that writes it. It is empty if the configuration has no
// archive.
type Archiving struct {
	Store    *blob.Lazy
	Archive  *archive.Archive
	Archiver *archive.Archiver
}

// archiveListing is how long the start waits for the list of the archive's files. After that it continues, and the list
// is read later.
const archiveListing = 10 * time.Second

// OpenArchiver connects the open journal to its archive, and makes sure that nothing leaves the journal before it is
// archived. An unreachable blob store is no error. version is that of the program, which the archive's files name.
func (s *Stores) OpenArchiver(ctx context.Context, version string) error {
	c := s.cfg.Archive
	if c == nil {
		return nil
	}
	id, err := journal.ParseID(s.Journal.Identity())
	if err != nil {
		return err
	}
	a := &s.Archiving
	a.Store = ArchiveStore(s.cfg, s.Journal.Identity(), s.log)
	s.OnClose(a.Store.Close)
	a.Archive = archive.New(a.Store.Bucket, id, s.log)
	settings := archive.Config{FileSize: int64(c.FileSize), Every: c.Every.D(), Program: "lanternist " + version}
	if s.Backend != nil {
		settings.Control = s.Control
	}
	a.Archiver = archive.NewArchiver(settings, a.Archive, s.Journal, s.Registry, s.log)
	s.Journal.Attach(a.Archive)
	ctx, cancel := context.WithTimeout(ctx, archiveListing)
	defer cancel()
	if err := a.Archive.Load(ctx); err != nil {
		s.log.Warn("archive not there; trying again, and nothing leaves the journal until then", "error", err)
	}
	return nil
}

// attachArchive makes the journal read from its archive what it has trimmed.
func attachArchive(ctx context.Context, s *Stores) error {
	if s.cfg.Archive == nil {
		return nil
	}
	id, err := journal.ParseID(s.Journal.Identity())
	if err != nil {
		return err
	}
	a := &s.Archiving
	if a.Archive, a.Store, err = OpenArchive(ctx, s.cfg, id); err != nil {
		return err
	}
	s.OnClose(a.Store.Close)
	s.Journal.Attach(a.Archive)
	return nil
}

// ErrNoArchive means that a command needs an archive.
var ErrNoArchive = diag.BadInput(errors.New("the configuration has no archive; see docs/reference/configuration.md"))

// OpenArchive opens the archive of any journal, and lists its files. The caller closes the store.
func OpenArchive(ctx context.Context, cfg *config.Config, id journal.ID) (*archive.Archive, *blob.Lazy, error) {
	store := ArchiveStore(cfg, id.String(), quiet)
	a := archive.New(store.Bucket, id, quiet)
	if err := a.Load(ctx); err != nil {
		return nil, nil, errors.Join(err, store.Close())
	}
	return a, store, nil
}
