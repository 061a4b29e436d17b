package engine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/httpapi"
	_ "github.com/lanternist/lanternist/internal/cloud/blob/azure" // the stores that package bloburl opens
	_ "github.com/lanternist/lanternist/internal/cloud/blob/gcs"
	_ "github.com/lanternist/lanternist/internal/cloud/blob/s3"
	"github.com/lanternist/lanternist/internal/cloud/bloburl"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/journal/archive"
)

// Archiving has the archive of the journal and the archiver that writes it. It is empty if the configuration has no
// archive.
type Archiving struct {
	Store    *bloburl.Lazy
	archive  *archive.Archive
	Archiver *archive.Archiver
}

// archiveListing is how long the start waits for the list of the archive's files. After that it continues, and the list
// is read later.
const archiveListing = 10 * time.Second

// OpenArchive connects the journal to its archive, and makes sure that nothing leaves the journal before it is
// archived. An unreachable blob store does not stop the daemon.
func OpenArchive(ctx context.Context, cfg *config.Config, j *journal.Journal, schemas journal.Schemas, version string, log *slog.Logger) (Archiving, error) {
	if cfg.Archive == nil {
		return Archiving{}, nil
	}
	id, err := journal.ParseID(j.Identity())
	if err != nil {
		return Archiving{}, err
	}
	p := Archiving{Store: ArchiveStore(cfg, j.Identity(), log)}
	p.archive = archive.New(p.Store.Bucket, id, log)
	p.Archiver = archive.NewArchiver(archive.Config{
		FileSize: int64(cfg.Archive.FileSize), Every: cfg.Archive.Every.D(), Program: "lanternist " + version,
	}, p.archive, j, schemas, log)
	j.Attach(p.archive)
	ctx, cancel := context.WithTimeout(ctx, archiveListing)
	defer cancel()
	if err := p.archive.Load(ctx); err != nil {
		log.Warn("archive not there; trying again, and nothing leaves the journal until then", "error", err)
	}
	return p, nil
}

// runArchive archives until ctx ends.
func (n *Daemon) runArchive(ctx context.Context) error {
	if n.archiving.Archiver == nil {
		<-ctx.Done()
		return context.Cause(ctx)
	}
	return n.archiving.Archiver.Run(ctx)
}

// apiArchiver returns the archiver for the API, or nil without an archive section.
func (n *Daemon) apiArchiver() httpapi.Archiver {
	if n.archiving.Archiver == nil {
		return nil
	}
	return n.archiving.Archiver
}

// ErrNoArchive means that a command needs an archive.
var ErrNoArchive = BadInput(errors.New("the configuration has no archive; see docs/configuration.md"))

// StoredArchive opens the archive of a journal for commands, and lists its files. The caller closes the store.
func StoredArchive(ctx context.Context, cfg *config.Config, id journal.ID) (*archive.Archive, *bloburl.Lazy, error) {
	store := ArchiveStore(cfg, id.String(), Quiet)
	a := archive.New(store.Bucket, id, Quiet)
	if err := a.Load(ctx); err != nil {
		return nil, nil, errors.Join(err, store.Close())
	}
	return a, store, nil
}

// JournalID returns the identity of a journal. It reports false if the journal is empty.
func JournalID(ctx context.Context, engine journal.Log) (journal.ID, bool, error) {
	_, last, err := engine.Bounds(ctx)
	if err != nil || last == 0 {
		return journal.ID{}, false, err
	}
	entry, err := engine.Read(ctx, last)
	if err != nil {
		return journal.ID{}, false, fmt.Errorf("read batch %d: %w", last, err)
	}
	e, err := journal.ReadEntry(entry)
	if err != nil {
		return journal.ID{}, false, fmt.Errorf("read batch %d: %w", last, err)
	}
	return e.Journal(), true, nil
}
