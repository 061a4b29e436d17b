package capture

import (
	"context"
	"slices"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
)

// detachAfter is how long a start waits for the source before it continues without it.
const detachAfter = 10 * time.Second

// AllowOutage lets a daemon outlast outages, and is called before SetUp. If the source is away or has a gap, the start
// is detached: it uses what is stored, and reads nothing from the source. again reports that this process has used the
// right source before, so that another database or a refused login is an outage, too.
func (s *Source) AllowOutage(ctx context.Context, again bool) error {
	s.waits = true
	if err := s.renewForeignMirror(ctx); err != nil {
		return err
	}
	facts, err := s.readIdentity(ctx)
	if err != nil || facts.Record == nil || facts.Record.Journal.ID == "" {
		return err
	}
	if again && s.cfg.Cluster != nil { // the node has recognized the source as a follower, which stores nothing
		if err := (addressBook{s}).recordAddresses(ctx); err != nil {
			return err
		}
	}
	limited, cancel := context.WithTimeout(ctx, detachAfter)
	defer cancel()
	away := s.lookAtIdleSource(limited, facts)
	if away != nil {
		facts.Source = nil
	}
	if !again && (away != nil && !cdc.Retryable(away) || slices.ContainsFunc(ofOtherSources, identity.Compare(facts).Has)) {
		return nil // the configuration may be wrong, also that of the sinks; SetUp explains it
	}
	if err := (rewinder{s}).notice(ctx, facts); err != nil {
		return err
	}
	findings := compareFor(s.cfg, facts)
	if away == nil {
		s.system.Store(&facts.Source.SystemID)
		pending, err := pendingFor(ctx, s.stores.Control, facts, findings)
		if err != nil || pending.isReady(facts) || !findings.Stops() {
			s.facts = facts
			return err
		}
		if s.cfg.Source.Exits() {
			return nil // SetUp returns the findings, unless their gap was accepted
		}
	}
	if slices.ContainsFunc(ofOtherReaders, findings.Has) || !areUsable(*facts) {
		return nil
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

// ofOtherReaders has the findings that another daemon can cause. Its documents must not be replaced by older ones.
var ofOtherReaders = []identity.Code{identity.SlotInUse, identity.SlotAhead}

// areUsable reports whether the stores belong together.
func areUsable(facts identity.Facts) bool {
	facts.Source = nil
	return onlyLostChanges(identity.Compare(&facts))
}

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

// RequestKeepalive implements reads.Source.
func (c *Capture) RequestKeepalive() { c.Reader.RequestKeepalive() }

// Stats implements reads.Source. After a detached start, documents are as old as the journal's last transaction.
func (c *Capture) Stats() cdc.Stats {
	stats := c.Reader.Stats()
	if c.source.isDetached() {
		stats.Keepalive.Time = c.current
	}
	return stats
}
