package stores

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/archive"
)

// ArchiveFolders returns the folders of the blob store that have the files of a journal and the copies of its mirror.
func ArchiveFolders(journalID string) []string {
	return []string{archive.Prefix + journalID + "/", "mirror/" + journalID + "/"}
}

// ArchiveAtRoot returns the warning about an archive that is not below the path of its URL, and its fix.
func ArchiveAtRoot(journalID string) (what, fix string) {
	folders := ArchiveFolders(journalID)
	return "the archive continues at the root of its bucket, because an earlier release ignored the path of archive.url",
		fmt.Sprintf("remove the path from archive.url; or stop the daemon, and move %s and %s below the path", folders[0], folders[1])
}

// ArchiveStore returns the blob store with the archive of a journal. It connects when it is first used.
func ArchiveStore(cfg *config.Config, journalID string, log *slog.Logger) *blob.Lazy {
	address, dir := cfg.Archive.URL.Reveal(), cfg.Dir
	return blob.NewLazy(func(ctx context.Context) (*blob.Bucket, error) {
		b, atRoot, err := blob.Locate(ctx, address, dir, ArchiveFolders(journalID))
		if atRoot {
			what, fix := ArchiveAtRoot(journalID)
			log.Warn(what, "hint", fix)
		}
		return b, err
	})
}

// ArchivedID returns the identity of the journal with the given name. Without a name, the archive must have exactly one
// journal.
func ArchivedID(ctx context.Context, cfg *config.Config, named string) (id journal.ID, err error) {
	if named != "" {
		if id, err = journal.ParseID(named); err != nil {
			return id, diag.BadInput(fmt.Errorf("--journal: %w", err))
		}
		return id, nil
	}
	ids, err := archivedJournals(ctx, cfg.Archive.URL.Reveal(), cfg.Dir)
	switch {
	case err != nil:
		return id, err
	case len(ids) == 0:
		return archivedAtRoot(ctx, cfg)
	case len(ids) > 1:
		return id, diag.BadInput(fmt.Errorf("the archive has several journals; name one with --journal: %v", ids))
	}
	return ids[0], nil
}

// archivedAtRoot returns this deployment's journal if an earlier release has archived it at the root of the bucket.
// Deployments with different paths shared the root, so only the control store shows which journal is the right one.
func archivedAtRoot(ctx context.Context, cfg *config.Config) (id journal.ID, err error) {
	var ids []journal.ID
	if root, hasPath := blob.Root(cfg.Archive.URL.Reveal()); hasPath {
		if ids, err = archivedJournals(ctx, root, cfg.Dir); err != nil && !errors.Is(err, blob.ErrForbidden) {
			return id, err
		}
	}
	if len(ids) == 0 {
		return id, diag.BadInput(errors.New("the archive has no journal"))
	}
	own, err := RecordedJournal(ctx, cfg)
	if err != nil && !errors.Is(err, control.ErrLocked) {
		return id, err
	}
	if i := slices.IndexFunc(ids, func(id journal.ID) bool { return id.String() == own }); i >= 0 {
		return ids[i], nil
	}
	return id, diag.BadInput(fmt.Errorf("the archive has no journal below its path. The root of the bucket, where earlier releases wrote, has %v; "+
		"if one belongs to this deployment, name it with --journal", ids))
}

func archivedJournals(ctx context.Context, address, dir string) ([]journal.ID, error) {
	b, err := blob.Open(ctx, address, dir)
	if err != nil {
		return nil, err
	}
	ids, err := archive.Journals(ctx, b)
	return ids, errors.Join(err, b.Close())
}

// RecordedJournal returns the identity of the journal that the control store names, or "" if nothing has run yet. The
// error is control.ErrLocked while a daemon has the store open.
func RecordedJournal(ctx context.Context, cfg *config.Config) (id string, err error) {
	if !Exist(cfg) {
		return "", nil
	}
	err = With(ctx, cfg, ControlOnly, func(s *Stores) error {
		record, _, err := identity.Read(ctx, s.Control)
		if record != nil {
			id = record.Journal.ID
		}
		return err
	})
	return id, err
}
