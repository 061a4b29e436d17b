package capture

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
)

// keyPending is the key of an accepted gap that is not in the journal yet.
const keyPending = "identity/gap"

// pendingFormat is the format of a PendingGap. Format 1 has no number, and lacks Database, Bridged and Current.
const pendingFormat = 2

// PendingGap is a gap that was accepted. Each step of its handling looks at the present state, so the next
// process finishes what a crash interrupted.
type PendingGap struct {
	Format int           `json:"format"`
	Info   event.GapInfo `json:"info"`
	// Database is the one for which the gap was accepted: "<system>/<OID>".
	Database string `json:"database,omitempty"`
	// Anew means that a new journal is created. Journal is then the ID of the old one; "" if there was none.
	Anew    bool   `json:"anew"`
	Journal string `json:"journal"`
	// Before is the lowest sequence that a new journal may begin with.
	Before uint64 `json:"before"`
	// Undelivered describes what the readers of events have lost with the old journal. OpenJournal sets it.
	Undelivered []string `json:"-"`
	// SameDatabase means that the OIDs of tables are still valid, except for catalogLosses.
	SameDatabase bool `json:"same_database"`
	// Point is where the new slot begins; 0 until it exists.
	Point pglogrepl.LSN `json:"point"`
	// Bridged means that the mirror keeps its tables: see ingest.Bridge. Current may be zero.
	Bridged bool      `json:"bridged,omitempty"`
	Current time.Time `json:"current,omitzero"`
}

// hasSlot reports whether the slot that was created for the gap can still be used.
func (p *PendingGap) hasSlot(facts *identity.Facts) bool {
	slot := facts.Source.Slot
	return p.Point != 0 && slot != nil && !slot.Lost() && slot.ConfirmedFlush == p.Point
}

// isReady reports whether the rest of the gap's handling is left to a start. p may be nil.
func (p *PendingGap) isReady(facts *identity.Facts) bool {
	return p != nil && (p.Anew || p.hasSlot(facts))
}

// pendingFor returns the accepted gap, or nil. Consent to a gap in the journal is no consent to a new journal, or to
// another database.
func pendingFor(ctx context.Context, store control.Store, facts *identity.Facts, findings identity.Findings) (*PendingGap, error) {
	p, err := readPending(ctx, store)
	if err != nil || p == nil {
		return nil, err
	}
	_, anew := findings.Gap()
	switch {
	case anew && !p.Anew,
		p.Database == "" && !p.Anew && slices.ContainsFunc(ofOtherSources, findings.Has),
		p.Database != "" && facts.Source != nil && p.Database != databaseOf(facts.Source):
		return nil, nil
	}
	return p, nil
}

func databaseOf(s *cdc.State) string { return fmt.Sprintf("%s/%d", s.SystemID, s.DatabaseOID) }

// describeFindings returns the codes and the sentences of the findings that stop the daemon.
func describeFindings(findings identity.Findings) (reasons, what []string) {
	for _, f := range findings {
		if !f.Heals {
			reasons, what = append(reasons, string(f.Code)), append(what, f.What)
		}
	}
	return reasons, what
}

// checkAcceptable returns the findings unless accepting a gap resolves all of them.
func checkAcceptable(findings identity.Findings) error {
	if slices.ContainsFunc(findings, func(f identity.Finding) bool { return !f.Heals && !f.Gap }) {
		return findings
	}
	return nil
}

func readPending(ctx context.Context, store control.Store) (*PendingGap, error) {
	var p *PendingGap
	_, err := jsonrecord.Read(ctx, store, keyPending, pendingFormat, &p)
	return p, err
}

func (p *PendingGap) write(ctx context.Context, store control.Store) error {
	p.Format = pendingFormat
	return jsonrecord.Write(ctx, store, keyPending, p)
}

// newPending returns the gap that resolves findings.
func newPending(facts *identity.Facts, findings identity.Findings) *PendingGap {
	p := &PendingGap{Journal: facts.Journal.ID, SameDatabase: true, Database: databaseOf(facts.Source)}
	_, p.Anew = findings.Gap()
	p.Info = event.GapInfo{Accepted: time.Now().UTC().Truncate(time.Second), From: pglogrepl.LSN(0).String()}
	p.Info.Reasons, p.Info.What = describeFindings(findings)
	if len(p.Info.Reasons) == 0 {
		p.Info.Reasons, p.Info.What = []string{string(identity.SlotLost)}, []string{"the slot was lost before anything was read from it"}
	}
	if known := facts.Durable(); known != 0 {
		p.Info.From = known.String()
	}
	if r := facts.Record; r != nil {
		p.Info.Before = r.Source.Epoch()
		upgraded := !p.Anew && facts.SameTables
		p.SameDatabase = (r.Source.SystemID == facts.Source.SystemID || upgraded) && r.Source.DatabaseOID == facts.Source.DatabaseOID
		// Another reader may also have written to the sinks, which a comparison with the mirror would not show.
		p.Bridged = !p.Anew && p.SameDatabase && r.Journal.ID != "" && !findings.Has(identity.SlotAhead)
	}
	p.Before = max(facts.Journal.Head.Sequence(), facts.Mirror.Offset.Sequence(), facts.Rewind.To)
	if r := facts.Record; r != nil {
		p.Before = max(p.Before, r.Journal.Head.Sequence())
	}
	p.Before++
	if p.Anew {
		p.Info.Journal = p.Journal
	}
	return p
}

// acceptGap creates a new slot after a gap was accepted and, if the journal cannot continue, a new journal and mirror.
// finishGap does the rest.
func (s *Source) acceptGap(ctx context.Context, facts *identity.Facts, findings identity.Findings, p *PendingGap, losses catalogLosses) (err error) {
	if err := checkAcceptable(findings); err != nil {
		return diag.BadInput(err)
	}
	if reader := facts.Reader(); reader != nil {
		return diag.BadInput(identity.Findings{*reader})
	}
	if p == nil {
		p = newPending(facts, findings)
	}
	if err := s.settleColumns(ctx, p.SameDatabase); err != nil {
		return err
	}
	if err := p.write(ctx, s.stores.Control); err != nil {
		return err
	}
	if err := (catalogCheck{s}).releaseLost(ctx, losses); err != nil {
		return err
	}
	if s.source, err = s.renewSlot(ctx, s.Config(), facts, p); err != nil {
		return fmt.Errorf("accept gap: %w", err)
	}
	if p.Anew && p.Journal != "" && facts.Journal.ID == p.Journal {
		if err := s.stores.ReplaceLog(ctx, p.Journal); err != nil {
			return fmt.Errorf("accept gap: %w", err)
		}
	}
	s.identity, s.Gap = facts.Record, p
	if s.identity == nil {
		s.identity = &identity.Record{}
	}
	s.identity.Slot.Created = p.Point
	switch was := s.identity.Source; {
	case p.Anew:
		s.identity.Epochs, s.identity.Origin = nil, ""
	case was.SystemID != "" && (was.Epoch() != s.epoch() || was.Database != s.source.Database):
		s.identity.Continue(facts.Durable())
	}
	if p.Bridged { // the comparison covers a publication that was created again
		if err := ingest.KeepPublished(ctx, s.Config(), s.stores.Control); err != nil {
			return err
		}
	}
	return s.updateSourceRecord(ctx)
}

// renewSlot sets up the source for a stored gap. It creates a new slot unless the gap's slot is still usable.
func (s *Source) renewSlot(ctx context.Context, cfg cdc.Config, facts *identity.Facts, p *PendingGap) (*cdc.Source, error) {
	if p.hasSlot(facts) {
		return cdc.Setup(ctx, cfg)
	}
	if err := cdc.DropSlot(ctx, cfg); err != nil {
		return nil, err
	}
	if !p.Anew {
		// Watermarks may be beyond what was acknowledged.
		progress, _ := s.stores.Mirror.Progress()
		if err := cdc.PadLog(ctx, cfg, max(reached(facts), progress.LSN)); err != nil {
			return nil, err
		}
	}
	cfg.CreateSlot = true
	source, err := cdc.Setup(ctx, cfg)
	if err != nil {
		return nil, fmt.Errorf("set up the source: %w", err)
	}
	faultpoint.Hit("gap", "slot")
	p.Point = source.ConfirmedFlush
	p.Info.To, p.Info.Epoch = p.Point.String(), epochOf(source)
	if err := p.write(ctx, s.stores.Control); err != nil {
		return nil, err
	}
	for _, what := range p.Info.What {
		s.log.Warn("gap accepted", "what", what)
	}
	s.log.Warn("slot created anew", "slot", cfg.Slot, "from", p.Point.String())
	return source, nil
}

// bridge is finishGap for a gap that is Bridged. The mirror has caught up with the journal. p may be nil.
func (p *PendingGap) bridge(ctx context.Context, open *stores.Stores, log *slog.Logger) (err error) {
	if p == nil || !p.Bridged {
		return nil
	}
	bridge := ingest.Bridge{Info: p.Info, To: p.Point, Current: p.Current}
	if bridge.Current.IsZero() {
		if bridge.Current, err = lastCurrent(ctx, open.Journal); err != nil {
			return err
		}
	}
	if err := bridge.Append(ctx, open.Journal, open.Mirror, open.Control); err != nil {
		return err
	}
	log.Warn("gap written into the journal", "offset", open.Journal.Head().Offset.String(), "from", p.Info.From, "to", p.Info.To)
	return ingest.CatchUp(ctx, open.Journal, open.Mirror)
}

// finishGap writes an accepted gap into the open journal and restarts the capture, the mirror and the sinks from there.
func (s *Source) finishGap(ctx context.Context) error {
	p := s.Gap
	if p == nil || p.Bridged {
		return nil
	}
	offset, err := ingest.AppendGap(ctx, s.stores.Journal, p.Point, p.Info)
	if err != nil {
		return err
	}
	if err := ingest.StartAfterGap(ctx, s.stores.Control, p.Point, p.SameDatabase); err != nil {
		return err
	}
	if p.Anew {
		was, err := s.stores.Mirror.JournalID()
		if err != nil {
			return fmt.Errorf("open mirror: %w", err)
		}
		if was != "" && was != s.stores.Journal.Identity() {
			if err := s.stores.RenewMirror(); err != nil {
				return err
			}
		}
	}
	s.identity.Gap = offset
	s.log.Warn("gap written into the journal", "offset", offset.String(), "from", p.Info.From, "to", p.Info.To)
	return nil
}

// recordStartOver begins a new journal with a gap if the state of an earlier daemon was removed. Consumers and relays
// then learn that they may have missed events. The earlier daemon has read from the slot, or left generations in the
// sinks.
func (s *Source) recordStartOver(ctx context.Context) error {
	fresh := s.Gap == nil && s.identity.Journal.ID == "" && s.stores.Journal.Head().CommitLSN == 0
	slotWasRead := !s.source.Created && s.identity.Slot.Decoded > 0
	if !fresh || !slotWasRead && s.stores.Journal.Head().Offset.Sequence() <= 1 {
		return nil
	}
	to := s.source.ConfirmedFlush
	info := event.GapInfo{
		Reasons: []string{string(identity.StartedOver)}, From: pglogrepl.LSN(0).String(), To: to.String(), Epoch: s.epoch(),
		What:     []string{fmt.Sprintf("the journal of an earlier daemon is gone: events before %s that were not delivered are lost", to)},
		Accepted: time.Now().UTC().Truncate(time.Second),
	}
	offset, err := ingest.AppendGap(ctx, s.stores.Journal, to, info)
	if err != nil {
		return err
	}
	s.identity.Gap, s.StartedOver = offset, true
	s.log.Warn("gap written into the journal", "offset", offset.String(), "what", info.What[0])
	return nil
}

// Settle stores the record of what is open now. This finishes an accepted gap.
func (s *Source) Settle(ctx context.Context) error {
	if err := s.saveIdentity(ctx); err != nil {
		return err
	}
	if err := (rewinder{s}).settle(ctx); err != nil || s.Gap == nil {
		return err
	}
	if err := s.stores.Control.Delete(ctx, keyPending); err != nil {
		return fmt.Errorf("end accepted gap: %w", err)
	}
	return nil
}
