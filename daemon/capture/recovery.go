package capture

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/jsonrecord"
)

// maxPadding is how far the source's log may have gone back if the journal is to continue. The daemon writes that much
// to the log, so that no position is used twice.
const maxPadding = 1 << 30

// ofLostChanges lists the findings in which the source is the same database, but cannot send the missed changes.
var ofLostChanges = []identity.Code{
	identity.SlotMissing, identity.SlotLost, identity.SlotRecreated, identity.SourceWentBack, identity.SourceDiverged,
	identity.StateWentBack,
}

// onlyLostChanges reports whether all findings that stop the daemon are among ofLostChanges, and keep the journal.
func onlyLostChanges(findings identity.Findings) bool {
	return !slices.ContainsFunc(findings, func(f identity.Finding) bool {
		return !f.Heals && (f.Anew || !slices.Contains(ofLostChanges, f.Code))
	})
}

// ofOtherSources lists the findings in which source.url leads to another database.
var ofOtherSources = []identity.Code{identity.SourceOtherSystem, identity.SourceOtherDatabase}

// reached returns the highest position in the source that the journal has, or had before a rewind.
func reached(facts *identity.Facts) pglogrepl.LSN { return max(facts.Durable(), facts.Rewind.Reached) }

// compareFor is identity.Compare with the remedies that keep the journal, where the source's log can be padded.
func compareFor(cfg *config.Config, facts *identity.Facts) identity.Findings {
	findings := identity.Compare(facts)
	if facts.Source == nil || facts.Record == nil {
		return findings
	}
	const continues = identity.AcceptCommand + "   (creates a new slot, records the gap in the journal and reads all tables)"
	canPad := reached(facts) <= facts.Source.Flush+maxPadding
	for i := range findings {
		switch f := &findings[i]; {
		case f.Code == identity.MirrorAhead && cfg.Journal.InPostgres():
			f.Next = "restore the newer copy, or: " + continues
		case f.Code == identity.StateWentBack && !canPad:
			f.Anew, f.Next = true, identity.AcceptCommand+"   (begins a new journal and loads all tables)"
		case !canPad:
		case f.Anew && slices.Contains(ofLostChanges, f.Code):
			f.Anew, f.Next = false, continues
		case slices.Contains(ofOtherSources, f.Code):
			f.Anew, f.Next = false, facts.OtherSourceAdvice(continues)
		}
	}
	return findings
}

// A person may have dropped the slot to save the source's disk, so recoveries on one timeline are limited.
const (
	maxRecoveries  = 5
	recoveryWindow = 24 * time.Hour
	recoveryPause  = 10 * time.Second // after the first; it doubles with each
)

// keyRecoveries is the key of recoveries.
const keyRecoveries = "identity/recoveries"

// recoveries has the times at which a running daemon has accepted gaps.
type recoveries struct {
	Format   int         `json:"format"`
	Timeline int32       `json:"timeline"`
	Times    []time.Time `json:"times"`
}

// recent returns the recoveries on a timeline within the last recoveryWindow.
func (r recoveries) recent(timeline int32, now time.Time) recoveries {
	times := slices.DeleteFunc(slices.Clone(r.Times), func(at time.Time) bool { return r.Timeline != timeline || now.Sub(at) >= recoveryWindow })
	return recoveries{Format: jsonrecord.First, Timeline: timeline, Times: times}
}

// obstacle returns what must happen before the next recovery, or the zero remedy.
func (r recoveries) obstacle(now time.Time) remedy {
	n := len(r.Times)
	if n >= maxRecoveries {
		return remedy{text: fmt.Sprintf("find out why the slot was lost %d times in a day, and then run: %s", n+1, identity.AcceptCommand)}
	}
	if n == 0 {
		return remedy{}
	}
	if due := r.Times[n-1].Add(recoveryPause << (n - 1)); now.Before(due) {
		return selfHealing("the daemon creates a new slot at " + due.UTC().Format(time.RFC3339))
	}
	return remedy{}
}

func (w *outageWatch) readRecoveries(ctx context.Context, facts *identity.Facts) (r recoveries, err error) {
	_, err = jsonrecord.Read(ctx, w.source.stores.Control, keyRecoveries, jsonrecord.First, &r)
	return r.recent(facts.Source.Timeline, time.Now()), err
}

func (w *outageWatch) countRecovery(ctx context.Context, facts *identity.Facts) error {
	r, err := w.readRecoveries(ctx, facts)
	if err != nil {
		return err
	}
	r.Times = append(r.Times, time.Now().UTC())
	return jsonrecord.Write(ctx, w.source.stores.Control, keyRecoveries, r)
}

// mayRecover returns the zero remedy if the daemon may accept a gap by itself now. Otherwise it returns what must happen first.
func (w *outageWatch) mayRecover(ctx context.Context, e examination) (remedy, error) {
	for _, f := range e.findings {
		if !f.Heals && (!config.HealingOf(w.source.cfg).AcceptsGaps || !onlyLostChanges(identity.Findings{f})) {
			return remedy{text: f.Next}, nil
		}
	}
	if e.facts.Record.Slot.Name != e.facts.Slot {
		return remedy{text: fmt.Sprintf("set source.slot to %s again, or run: %s", e.facts.Record.Slot.Name, identity.AcceptCommand)}, nil
	}
	if next, err := (addressBook{w.source}).suspectCopy(ctx, e.facts); err != nil || next != "" {
		return remedy{text: next}, err
	}
	r, err := w.readRecoveries(ctx, e.facts)
	return r.obstacle(time.Now()), err
}
