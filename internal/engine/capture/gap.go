package capture

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/identity"
	"github.com/lanternist/lanternist/ingest"
	"github.com/lanternist/lanternist/internal/base/badinput"
)

// keyPending is the key of an accepted gap that is not in the journal yet.
const keyPending = "identity/gap"

// PendingGap is a gap that a person has accepted. Each step of its handling looks at the present state, so the next
// process finishes what a crash interrupted.
type PendingGap struct {
	Info event.GapInfo `json:"info"`
	// Anew means that a new journal is created. Journal is then the ID of the old one; "" if there was none.
	Anew    bool   `json:"anew"`
	Journal string `json:"journal"`
	// Before is the lowest sequence that a new journal may begin with.
	Before uint64 `json:"before"`
	// SameDatabase means that the OIDs of tables are still valid.
	SameDatabase bool `json:"same_database"`
	// Point is where the new slot begins; 0 until it exists.
	Point pglogrepl.LSN `json:"point"`
}

func readPending(ctx context.Context, store control.Store) (*PendingGap, error) {
	text, ok, err := store.Get(ctx, keyPending)
	if err != nil || !ok {
		return nil, wrapError("read accepted gap", err)
	}
	p := &PendingGap{}
	return p, wrapError("read accepted gap", json.Unmarshal(text, p))
}

func (p *PendingGap) write(ctx context.Context, store control.Store) error {
	text, err := json.Marshal(p)
	if err == nil {
		err = store.Put(ctx, keyPending, text)
	}
	return wrapError("write accepted gap", err)
}

// newPending returns the gap that resolves findings.
func newPending(facts *identity.Facts, findings identity.Findings) *PendingGap {
	p := &PendingGap{Journal: facts.Journal.ID, SameDatabase: true}
	_, p.Anew = findings.Gap()
	p.Info = event.GapInfo{Accepted: time.Now().UTC().Truncate(time.Second), From: pglogrepl.LSN(0).String()}
	for _, f := range findings {
		if f.Heals {
			continue
		}
		p.Info.Reasons, p.Info.What = append(p.Info.Reasons, string(f.Code)), append(p.Info.What, f.What)
	}
	if len(p.Info.Reasons) == 0 {
		p.Info.Reasons, p.Info.What = []string{string(identity.SlotLost)}, []string{"the slot was lost before anything was read from it"}
	}
	if known := max(facts.Journal.CommitLSN, facts.Journal.EndLSN, facts.Acknowledged); known != 0 {
		p.Info.From = known.String()
	}
	if r := facts.Record; r != nil {
		p.Info.Before = r.Source.Epoch()
		p.SameDatabase = r.Source.SystemID == facts.Source.SystemID && r.Source.DatabaseOID == facts.Source.DatabaseOID
	}
	p.Before = max(facts.Journal.Head.Sequence(), facts.Mirror.Offset.Sequence())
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
func (s *Source) acceptGap(ctx context.Context, facts *identity.Facts, findings identity.Findings, p *PendingGap) (err error) {
	for _, f := range findings {
		if !f.Heals && !f.Gap {
			return badinput.Mark(findings) // accepting a gap does not resolve all of them
		}
	}
	if reader := facts.Reader(); reader != nil {
		return badinput.Mark(identity.Findings{*reader})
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
	source := s.Config()
	if slot := facts.Source.Slot; slot == nil || slot.Lost() || slot.ConfirmedFlush > p.Point {
		p.Point = 0 // the slot that was created for the gap cannot be used any more
	}
	if p.Point == 0 {
		if err := cdc.DropSlot(ctx, source); err != nil {
			return fmt.Errorf("accept gap: %w", err)
		}
		source.CreateSlot = true
	}
	if s.source, err = cdc.Setup(ctx, source); err != nil {
		return fmt.Errorf("accept gap: set up the source: %w", err)
	}
	if p.Point == 0 {
		p.Point = s.source.ConfirmedFlush
		p.Info.To, p.Info.Epoch = p.Point.String(), s.epoch()
		if err := p.write(ctx, s.stores.Control); err != nil {
			return err
		}
		for _, what := range p.Info.What {
			s.log.Warn("gap accepted", "what", what)
		}
		s.log.Warn("slot created anew", "slot", source.Slot, "from", p.Point.String())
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
	if p.Anew {
		s.identity.Epochs = nil
	}
	return s.updateSourceRecord(ctx)
}

// finishGap writes an accepted gap into the open journal and restarts the capture, the mirror and the sinks from there.
func (s *Source) finishGap(ctx context.Context) error {
	p := s.Gap
	if p == nil {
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
	if s.Gap == nil {
		return nil
	}
	if err := s.stores.Control.Delete(ctx, keyPending); err != nil {
		return fmt.Errorf("end accepted gap: %w", err)
	}
	return nil
}
