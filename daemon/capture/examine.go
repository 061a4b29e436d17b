package capture

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/mirror"
)

// StoredIdentity has the stored record of identities, and what differs from it now.
type StoredIdentity struct {
	Record   *identity.Record  `json:"record"`
	Findings identity.Findings `json:"findings"`
	Pending  bool              `json:"pending_gap"`
	Begun    bool              `json:"-"` // a daemon has read from the source
	// Undelivered describes what the readers of events lose if the gap is accepted.
	Undelivered []string `json:"undelivered,omitempty"`
}

// Examine compares what is stored with the source while no daemon runs.
func Examine(ctx context.Context, cfg *config.Config) (report StoredIdentity, err error) {
	if !stores.AnyExist(cfg) {
		return report, diag.BadInput(fmt.Errorf("nothing has run with %s yet; start with: lanternist run --config %s", cfg.File, cfg.File))
	}
	var s *stores.Stores
	if stores.HasBackend(cfg) {
		err = stores.Locked(ctx, cfg)
	}
	if err == nil {
		s, err = stores.Open(ctx, cfg, stores.Options{Create: true, Fence: cluster.ReadOnly})
	}
	if errors.Is(err, control.ErrLocked) {
		return report, fmt.Errorf("a daemon is running, which compares at its start and at every connection; see: lanternist status --config %s: %w", cfg.File, err)
	}
	if err != nil {
		return report, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	facts, err := storedIdentity(ctx, cfg, s.Control)
	if err != nil {
		return report, err
	}
	pending, err := readPending(ctx, s.Control)
	report = StoredIdentity{Record: facts.Record, Findings: compareFor(cfg, facts), Pending: pending != nil, Begun: facts.Begun()}
	if _, anew := report.Findings.Gap(); anew && err == nil {
		report.Undelivered, err = undelivered(ctx, s.Control, newPending(facts, report.Findings).Before-1)
	}
	if report.Findings == nil {
		report.Findings = identity.Findings{}
	}
	return report, err
}

// noSchemas has no definitions. This is enough to open a mirror whose rows are not read.
type noSchemas struct{}

func (noSchemas) Schema(uint32) (*row.Schema, bool) { return nil, false }

// storedIdentity looks at what is stored and at the source while no daemon runs, without changing anything.
func storedIdentity(ctx context.Context, cfg *config.Config, store control.Store) (*identity.Facts, error) {
	facts := &identity.Facts{Slot: cfg.Source.Slot, Publication: cfg.Source.Publication}
	var err error
	if facts.Record, facts.Early, err = identity.Read(ctx, store); err != nil {
		return nil, err
	}
	engine, err := stores.ViewLog(ctx, cfg)
	if err != nil {
		return nil, err
	}
	facts.Journal.Where = stores.JournalPlace(cfg)
	if engine != nil {
		facts.Journal, err = journalFacts(ctx, cfg, engine)
		if err = errors.Join(err, engine.Close()); err != nil {
			return nil, err
		}
	}
	facts.Mirror.Where = cfg.Path(cfg.Mirror.Dir)
	if _, err := os.Stat(facts.Mirror.Where); err == nil {
		m, err := mirror.Open(mirror.Config{Dir: facts.Mirror.Where}, noSchemas{}, slog.New(slog.DiscardHandler))
		if err != nil {
			return nil, fmt.Errorf("open mirror: %w", err)
		}
		facts.Mirror, err = mirrorFacts(cfg, m)
		if err = errors.Join(err, m.Close()); err != nil {
			return nil, err
		}
	}
	if facts.Acknowledged, err = ingest.Acknowledged(ctx, store); err != nil {
		return nil, err
	}
	if facts.Rewind, err = identity.ReadRewind(ctx, store, facts.Journal.ID); err != nil {
		return nil, err
	}
	return facts, lookAtSource(ctx, cfg, store, facts)
}
