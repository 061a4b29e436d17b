package engine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/base/badinput"
	_ "github.com/lanternist/lanternist/internal/cloud/blob/azure" // the stores that package bloburl opens
	_ "github.com/lanternist/lanternist/internal/cloud/blob/gcs"
	_ "github.com/lanternist/lanternist/internal/cloud/blob/s3"
	"github.com/lanternist/lanternist/internal/cloud/bloburl"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/journal/archive"
)

// archiveListing is how long the start waits for the list of the archive's files. After that it continues, and the list
// is read later.
const archiveListing = 10 * time.Second

// OpenArchive connects the journal to its archive, and makes sure that nothing leaves the journal before it is
// archived. An unreachable blob store does not stop the daemon.
func OpenArchive(ctx context.Context, cfg *config.Config, j *journal.Journal, schemas journal.Schemas, version string, log *slog.Logger) (stores.Archiving, error) {
	if cfg.Archive == nil {
		return stores.Archiving{}, nil
	}
	id, err := journal.ParseID(j.Identity())
	if err != nil {
		return stores.Archiving{}, err
	}
	p := stores.Archiving{Store: ArchiveStore(cfg, j.Identity(), log)}
	p.Archive = archive.New(p.Store.Bucket, id, log)
	p.Archiver = archive.NewArchiver(archive.Config{
		FileSize: int64(cfg.Archive.FileSize), Every: cfg.Archive.Every.D(), Program: "lanternist " + version,
	}, p.Archive, j, schemas, log)
	j.Attach(p.Archive)
	ctx, cancel := context.WithTimeout(ctx, archiveListing)
	defer cancel()
	if err := p.Archive.Load(ctx); err != nil {
		log.Warn("archive not there; trying again, and nothing leaves the journal until then", "error", err)
	}
	return p, nil
}

// ErrNoArchive means that a command needs an archive.
var ErrNoArchive = badinput.Mark(errors.New("the configuration has no archive; see docs/configuration.md"))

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

// archiveKind is the archiver, which copies the journal to the archive.
func archiveKind() kind { return kind{open: openArchiver} }

func openArchiver(_ context.Context, h *host) (service, error) {
	a := h.Archiving.Archiver
	if a == nil {
		return service{}, nil
	}
	return service{jobs: []func(context.Context) error{a.Run}, expose: func(parts *httpapi.Parts) error {
		parts.Archive = a
		return archive.Register(parts.Metrics, a)
	}}, nil
}
