package stores

import (
	"errors"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// ExplainDamage adds what the user can do to an error about stored files that are damaged, missing or too old.
func ExplainDamage(cfg *config.Config, err error) error {
	data := func(dirs ...string) string {
		for i := range dirs {
			dirs[i] = cfg.Path(dirs[i])
		}
		return strings.Join(dirs, " ")
	}
	var remove, before string
	switch {
	case errors.Is(err, journal.ErrNewer):
		return fmt.Errorf("%w\nNothing is damaged: start the version that wrote it, or a later one", err)
	case errors.Is(err, ingest.ErrJournalBehind) && cfg.Cluster != nil:
		return fmt.Errorf("%w\nIf the state was restored from a backup, stop all nodes, run rm -r %s on each, and then on one of them: lanternist source accept-gap",
			err, data(cfg.Mirror.Dir))
	case errors.Is(err, mirror.ErrDamaged), errors.Is(err, ingest.ErrJournalBehind), errors.Is(err, ingest.ErrMirrorBehind):
		remove = data(cfg.Mirror.Dir)
		before = "Load the tables again from the source"
	case errors.Is(err, journal.ErrCorrupt) && cfg.Journal.InPostgres():
		return fmt.Errorf("%w\nRestore the database of journal.url from a backup. Or stop all daemons, drop schema %s, remove %s, and load everything again from the source; "+
			"dead letters and positions of streams are then gone", err, cfg.Journal.Schema, data(cfg.Mirror.Dir))
	case errors.Is(err, control.ErrDamaged), errors.Is(err, journal.ErrCorrupt):
		remove = data(cfg.Journal.Dir, cfg.Mirror.Dir, cfg.Control.Dir)
		before = "Put the folder back from a copy, or load everything again from the source; dead letters and positions of streams are then gone"
		if cfg.Archive != nil && errors.Is(err, journal.ErrCorrupt) {
			before = "Move the journal's folder away and have it back from the archive (lanternist journal restore), or load everything again from the source"
		}
	default:
		return err
	}
	return fmt.Errorf("%w\n%s (the sinks go on serving what they have until then):\n  rm -r %s\n  lanternist run --config %s", err, before, remove, cfg.File)
}
