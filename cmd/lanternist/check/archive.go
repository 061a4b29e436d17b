package check

import (
	"context"
	"errors"
	"net/http"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/store/journal/archive"
)

// checkArchive tests that the archive can be listed, written and read. It leaves no file there.
func checkArchive(ctx context.Context, cfg *config.Config) (problems []kind.Problem) {
	if cfg.Archive == nil || blob.Validate(cfg.Archive.URL.Reveal()) != nil {
		return nil // the problems of the configuration name an invalid URL
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	isFolder, err := blob.ProbeFolder(cfg.Archive.URL.Reveal(), cfg.Dir)
	if !isFolder {
		problems, err = probeBucket(ctx, cfg)
	}
	switch {
	case errors.Is(err, blob.ErrNotDeleted):
		problems = append(problems, kind.Problem{
			Where: "archive", What: err.Error(), Fix: "allow deleting in the archive; otherwise old copies of the mirror stay", Warning: true,
		})
	case errors.Is(err, blob.ErrNotExclusive):
		problems = append(problems, kind.Problem{
			Where: "archive", What: err.Error(), Fix: "if the service refuses checksums, add request_checksum_calculation=when_required to archive.url",
		})
	case err != nil:
		problems = append(problems, kind.Problem{
			Where: "archive", What: err.Error(),
			Fix: "see that archive.url is right, and that this user may list, write, read and delete there; until then the journal only grows",
		})
	}
	return problems
}

// probeBucket probes the place in the bucket that the daemon would use.
func probeBucket(ctx context.Context, cfg *config.Config) (warnings []kind.Problem, err error) {
	address := cfg.Archive.URL.Reveal()
	var id string
	var folders []string
	if _, hasPath := blob.Root(address); hasPath {
		if id, err = ownJournal(ctx, cfg); err != nil {
			warnings = append(warnings, kind.Problem{
				Where: "archive", What: "the root of the bucket was not searched for an archive of an earlier release: " + err.Error(), Warning: true,
			})
		} else if id != "" {
			folders = stores.ArchiveFolders(id)
		}
	}
	b, atRoot, err := blob.Locate(ctx, address, cfg.Dir, folders)
	if err != nil {
		return warnings, err
	}
	if atRoot {
		what, fix := stores.ArchiveAtRoot(id)
		warnings = append(warnings, kind.Problem{Where: "archive", What: what, Fix: fix, Warning: true})
	}
	return warnings, errors.Join(blob.Probe(ctx, b, archive.Prefix), b.Close())
}

// ownJournal returns the identity of this deployment's journal, or "" if it has none yet.
func ownJournal(ctx context.Context, cfg *config.Config) (string, error) {
	if id := remote.LocalJournal(ctx, cfg); id != "" {
		return id, nil
	}
	client, err := remote.NewClient(cfg)
	if err != nil {
		return "", err
	}
	var it remote.DaemonIdentity
	if client.Send(ctx, http.MethodGet, "/v1/status", &it) == nil && client.Compare(ctx, it) == nil {
		return it.Journal.Identity, nil
	}
	return stores.RecordedJournal(ctx, cfg)
}
