package capture

import (
	"context"
	"errors"
	"slices"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
)

// ofCopies has the findings of a copy of the source. A restored dump is another database, and a base backup has no slot.
var ofCopies = []identity.Code{identity.SourceOtherSystem, identity.SourceOtherDatabase, identity.SlotMissing}

// errSlotPending means that the source cannot be told from a copy until the leader has a new slot.
var errSlotPending = errors.New("the source has no slot yet")

// Recognize returns findings if the source is not the database that a shared state belongs to. It changes nothing, and a
// leader may run meanwhile. A promoted or upgraded source is the same one.
func Recognize(ctx context.Context, cfg *config.Config, store control.Store, log journal.Log) (identity.Findings, error) {
	record, _, err := identity.Read(ctx, store)
	if err != nil || record == nil {
		return nil, err
	}
	if pending, err := readPending(ctx, store); err != nil || pending != nil {
		return nil, err // a person has accepted the difference
	}
	facts := &identity.Facts{Record: record, Slot: record.Slot.Name}
	if facts.Journal, err = journalFacts(ctx, cfg, log); err != nil {
		return nil, err
	}
	if facts.Acknowledged, err = ingest.Acknowledged(ctx, store); err != nil {
		return nil, err
	}
	recorded := *cfg // another source.slot is a difference of settings, and is reported as one
	recorded.Source.Slot = record.Slot.Name
	if err := lookAtSource(ctx, &recorded, store, facts); err != nil {
		return nil, err
	}
	switch now, _, err := identity.Read(ctx, store); {
	case err != nil:
		return nil, err
	case now == nil || now.Source != record.Source:
		return nil, errors.New("the leader has recorded another source during the comparison")
	}
	// A follower cannot read all positions at one moment. Findings about them count only if there is no slot to lead with.
	findings := slices.DeleteFunc(identity.Compare(facts), func(f identity.Finding) bool {
		older := f.Code == identity.SourceWentBack || f.Code == identity.SourceDiverged
		return !slices.Contains(ofCopies, f.Code) && !(older && facts.Source.Slot == nil)
	})
	if len(findings) > 0 && !slices.ContainsFunc(ofOtherSources, findings.Has) {
		return nil, errSlotPending
	}
	return findings, nil
}
