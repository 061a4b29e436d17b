package capture

import (
	"context"
	"slices"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/identity"
	"github.com/lanternist/lanternist/ingest"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/row"
)

// detachAfter is how long a start waits for the source before it continues without it.
const detachAfter = 10 * time.Second

// AllowOutage puts source.on_gap in force, and is called before SetUp. If the source is away or has a gap, the start is
// detached: it uses what is stored, and reads nothing from the source.
func (s *Source) AllowOutage(ctx context.Context) error {
	if s.waits = s.cfg.Source.Waits(); !s.waits {
		return nil
	}
	if err := s.renewForeignMirror(ctx); err != nil {
		return err
	}
	facts, err := s.readIdentity(ctx)
	if err != nil || facts.Record == nil || facts.Record.Journal.ID == "" || identity.Compare(facts).Stops() {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, detachAfter)
	defer cancel()
	away := s.lookAtIdleSource(limited, facts)
	if away != nil && !cdc.Retryable(away) {
		return nil // SetUp explains it
	}
	var findings identity.Findings
	if away == nil {
		findings = compareFor(s.cfg, facts)
		pending, err := pendingFor(ctx, s.stores.Control, findings)
		if err != nil || pending.isReady(facts) || !findings.Stops() || slices.ContainsFunc(refusedAtStart, findings.Has) {
			return err
		}
	}
	if s.stored, err = storedTables(ctx, s.stores); err != nil || !s.isDetached() {
		return err
	}
	was := facts.Record.Source
	s.identity = facts.Record
	s.source = &cdc.Source{SystemID: was.SystemID, Timeline: was.Timeline, Database: was.Database, DatabaseOID: was.DatabaseOID}
	s.setOutage(findings, away, nextRetry)
	return nil
}

var (
	// ofOtherReaders has the findings that another daemon can cause. Its documents must not be replaced by older ones.
	ofOtherReaders = []identity.Code{identity.SlotInUse, identity.SlotAhead}
	// refusedAtStart also has those of a wrong configuration, whose sinks may be wrong, too.
	refusedAtStart = append([]identity.Code{identity.SourceOtherSystem, identity.SourceOtherDatabase}, ofOtherReaders...)
)

func (s *Source) isDetached() bool { return len(s.stored) > 0 }

// storedTables returns the last definitions of the captured tables.
func storedTables(ctx context.Context, open *stores.Stores) ([]*row.Schema, error) {
	captured, err := ingest.CapturedSince(ctx, open.Control)
	return newestByName(open.Registry.Tables(), func(t *row.Schema) bool {
		_, ok := captured[t.OID]
		return ok
	}), err
}

// newestByName returns the wanted ones of tables that are sorted by name. A table that was dropped and created again is
// stored twice for a while; only the newer one is returned.
func newestByName(sorted []*row.Schema, wanted func(*row.Schema) bool) (tables []*row.Schema) {
	for _, s := range sorted {
		switch last := len(tables) - 1; {
		case !wanted(s):
		case last < 0 || tables[last].QualifiedName() != s.QualifiedName():
			tables = append(tables, s)
		case tables[last].ID < s.ID:
			tables[last] = s
		}
	}
	return tables
}

// lastCurrent returns a time at which the open journal had all changes.
func lastCurrent(ctx context.Context, j *journal.Journal) (time.Time, error) {
	head := j.Head()
	last, err := j.Read(ctx, head.Offset.Sequence())
	if err != nil || len(last.Parts) == 0 {
		return head.Time, wrapError("read the journal's last transaction", err)
	}
	return last.Parts[len(last.Parts)-1].CommitTime, nil
}

// RequestKeepalive implements httpapi.Source.
func (c *Capture) RequestKeepalive() { c.Reader.RequestKeepalive() }

// Stats implements httpapi.Source. After a detached start, documents are as old as the journal's last transaction.
func (c *Capture) Stats() cdc.Stats {
	stats := c.Reader.Stats()
	if c.source.isDetached() {
		stats.Keepalive.Time = c.current
	}
	return stats
}
