package capture

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// StoredSource returns the source that the stored events name.
func StoredSource(ctx context.Context, kv control.Store) (event.Source, error) {
	record, early, err := identity.Read(ctx, kv)
	if err != nil {
		return event.Source{}, err
	}
	if record != nil {
		return record.EventSource(), nil
	}
	system, database, ok := strings.Cut(early, "/")
	if !ok {
		return event.Source{}, diag.BadInput(errors.New("nothing is stored yet"))
	}
	return event.Source{SystemID: system, Database: database}, nil
}

// journalFacts returns the place, the identity and the end of the journal in a log.
func journalFacts(ctx context.Context, cfg *config.Config, engine journal.Log) (identity.JournalFacts, error) {
	facts := identity.JournalFacts{Where: stores.JournalPlace(cfg), Shared: cfg.Journal.OnNATS(), WithControl: cfg.Journal.InPostgres() || cfg.Cluster != nil}
	_, last, err := engine.Bounds(ctx)
	if err != nil || last == 0 {
		return facts, wrapError("read the journal's end", err)
	}
	text, err := engine.Read(ctx, last)
	if err != nil {
		return facts, fmt.Errorf("read the journal's end, batch %d: %w", last, err)
	}
	entry, err := journal.ReadEntry(text)
	if err != nil {
		return facts, fmt.Errorf("read the journal's end, batch %d: %w", last, err)
	}
	facts.ID, facts.Head = entry.Journal().String(), entry.Last()
	facts.CommitLSN, facts.EndLSN = entry.CommitLSN(), entry.EndLSN()
	return facts, nil
}

// mirrorFacts returns the place, the position and the identity of a mirror, and the identity of its journal.
func mirrorFacts(cfg *config.Config, m *mirror.Mirror) (facts identity.MirrorFacts, err error) {
	facts.Where, facts.Offset = cfg.Path(cfg.Mirror.Dir), m.Position()
	if facts.Journal, err = m.JournalID(); err != nil || facts.Journal == "" {
		return facts, err // it is new
	}
	facts.ID, err = m.Identity()
	return facts, err
}

// readIdentity reads the record and everything that it is compared with, except the source.
func (s *Source) readIdentity(ctx context.Context) (facts *identity.Facts, err error) {
	facts = &identity.Facts{Slot: s.cfg.Source.Slot, Publication: s.cfg.Source.Publication}
	if facts.Record, facts.Early, err = identity.Read(ctx, s.stores.Control); err != nil {
		return nil, err
	}
	if facts.Journal, err = journalFacts(ctx, s.cfg, s.stores.Log); err != nil {
		return nil, err
	}
	if facts.Mirror, err = mirrorFacts(s.cfg, s.stores.Mirror); err != nil {
		return nil, err
	}
	if facts.Rewind, err = identity.ReadRewind(ctx, s.stores.Control, facts.Journal.ID); err != nil {
		return nil, err
	}
	facts.Acknowledged, err = ingest.Acknowledged(ctx, s.stores.Control)
	return facts, err
}

// recordSource records the source that journal, mirror and sinks belong to. After a promotion, it lowers the
// acknowledged position to the point where the source left the old timeline.
func (s *Source) recordSource(ctx context.Context, facts *identity.Facts) error {
	r := facts.Record
	if r == nil {
		r = &identity.Record{}
	}
	now := facts.Source
	left, promoted := now.Left(r.Source.Timeline)
	promoted = promoted && r.Source.SystemID == now.SystemID && r.Source.Timeline != now.Timeline
	acknowledged := facts.Acknowledged
	switch {
	case s.findings.Has(identity.SourceUpgraded):
		acknowledged = max(acknowledged, s.source.ConfirmedFlush)
		r.Continue(acknowledged)
		if err := ingest.KeepPublished(ctx, s.Config(), s.stores.Control); err != nil {
			return err
		}
	case promoted && acknowledged > left:
		acknowledged = left
	case acknowledged == 0 && facts.Journal.EndLSN == 0:
		acknowledged = s.source.ConfirmedFlush // a slot that is created later begins after this position
	}
	if acknowledged != facts.Acknowledged || isLastByte(acknowledged) { // see adoptPrepared
		if err := ingest.SetAcknowledged(ctx, s.stores.Control, acknowledged); err != nil {
			return err
		}
	}
	s.identity = r
	return s.updateSourceRecord(ctx)
}

// updateSourceRecord reads the source after its set-up and adds it to the record.
func (s *Source) updateSourceRecord(ctx context.Context) error {
	now, err := cdc.Look(ctx, s.Config())
	if err != nil {
		return fmt.Errorf("look at the source: %w", err)
	}
	r := s.identity
	r.Source.Publication, r.Slot.Name = s.cfg.Source.Publication, s.cfg.Source.Slot
	if s.source.Created {
		r.Slot.Created = s.source.ConfirmedFlush
	}
	r.Take(now)
	s.source.ControlID = now.ControlID
	if now.Publication != nil {
		s.source.PublicationOID = now.Publication.OID
	}
	if err := (addressBook{s}).recordAddresses(ctx); err != nil {
		return err
	}
	// This is stored before a journal exists. A journal without a record then means that the control store was lost.
	return r.Write(ctx, s.stores.Control)
}

// saveIdentity stores the record when journal and mirror are open, and again after a change.
func (s *Source) saveIdentity(ctx context.Context) error {
	s.identityMu.Lock()
	defer s.identityMu.Unlock()
	r, head := s.identity, s.stores.Journal.Head().Offset
	mirrorID, err := s.stores.Mirror.Identity()
	if err != nil {
		return err
	}
	if s.cfg.Cluster != nil {
		mirrorID = "" // each node has its own; load numbers decide whether it is current
	}
	generations := map[string]string{}
	for projector, live := range s.deployed.LiveGenerations() {
		if live != 0 {
			generations[projector] = fmt.Sprintf("g%d", live)
		} else if was := r.Generations[projector]; was != "" {
			generations[projector] = was // the generation is not known yet
		}
	}
	now := identity.Journal{ID: s.stores.Journal.Identity(), Head: head}
	if r.Journal == now && r.Mirror == mirrorID && maps.Equal(r.Generations, generations) && !r.Written.IsZero() && time.Since(r.Written) < time.Hour {
		return nil
	}
	r.Journal, r.Mirror, r.Generations = now, mirrorID, generations
	return r.Write(ctx, s.stores.Control)
}

// countTimeout limits the count, so that a daemon that stops does not wait for an unreachable source.
const countTimeout = 2 * time.Second

// RecordStop updates the record of identities when the daemon stops, which helps the next start.
func (s *Source) RecordStop() {
	ctx, cancel := context.WithTimeout(context.Background(), countTimeout)
	defer cancel()
	if s.outage.Load() != nil {
		return // the slot is not the recorded one
	}
	if err := s.countDecoded(ctx); err != nil {
		s.log.Debug("slot not counted", "error", err)
	}
	if err := s.saveIdentity(ctx); err != nil {
		s.log.Warn("identity not written", "error", err)
	}
}

// countDecoded records how much was read from the slot. This distinguishes a new slot from one that was moved.
func (s *Source) countDecoded(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	conn, err := cdc.Connect(ctx, s.Config())
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	slot, err := cdc.ReadSlot(ctx, conn, s.cfg.Source.Slot)
	if err != nil {
		return err
	}
	s.identityMu.Lock()
	defer s.identityMu.Unlock()
	if slot.Decoded > s.identity.Slot.Decoded {
		s.identity.Slot.Decoded = slot.Decoded
		return s.identity.Write(ctx, s.stores.Control)
	}
	return nil
}

// factsNow reads the identities again while the daemon runs. undone means that the stream has ended with
// cdc.ErrUndone.
func (s *Source) factsNow(ctx context.Context, undone bool) (*identity.Facts, error) {
	s.identityMu.Lock()
	facts := &identity.Facts{Slot: s.cfg.Source.Slot, Publication: s.cfg.Source.Publication, Record: new(*s.identity)}
	s.identityMu.Unlock()
	head := s.stores.Journal.Head()
	facts.Journal = identity.JournalFacts{ID: s.stores.Journal.Identity(), Where: stores.JournalPlace(s.cfg), Head: head.Offset, CommitLSN: head.CommitLSN, EndLSN: head.EndLSN}
	var err error
	if facts.Mirror, err = mirrorFacts(s.cfg, s.stores.Mirror); err != nil {
		return nil, err
	}
	if facts.Acknowledged, err = ingest.Acknowledged(ctx, s.stores.Control); err != nil {
		return nil, err
	}
	if facts.Rewind, err = identity.ReadRewind(ctx, s.stores.Control, facts.Journal.ID); err != nil {
		return nil, err
	}
	if err = lookAtSource(ctx, s.cfg, s.stores.Control, facts); err != nil {
		return nil, err
	}
	s.system.Store(&facts.Source.SystemID)
	if slot := facts.Source.Slot; undone && slot != nil {
		s.identityMu.Lock()
		defer s.identityMu.Unlock()
		s.identity.Undone = identity.Undone{Slot: slot.ConfirmedFlush, CommitLSN: head.CommitLSN}
		facts.Record.Undone = s.identity.Undone
		if err := s.identity.Write(ctx, s.stores.Control); err != nil {
			return nil, err
		}
	}
	return facts, nil
}

// ErrUpgraded ends a daemon whose source was upgraded while it ran. A new start continues.
var ErrUpgraded = errors.New("source was upgraded")

var errUnexamined = errors.New("the source cannot be examined")

// explainTimeout limits the look at the source that explains an error.
const explainTimeout = 20 * time.Second

// explain adds what differs from the record, and what a person can do about it, to an error of the stream.
func (s *Source) explain(err error) error {
	about := s.waits && cdc.LacksPublication(err, s.Config())
	for _, one := range []error{
		cdc.ErrSlotMissing, cdc.ErrSlotAhead, cdc.ErrSlotLost, cdc.ErrSourceChanged, cdc.ErrPublicationChanged,
	} {
		about = about || errors.Is(err, one)
	}
	if !about {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), explainTimeout)
	defer cancel()
	if s.waits && errors.Is(err, cdc.ErrSourceChanged) { // a state in the source may keep the rest waiting
		if now, looking := cdc.Look(ctx, SourceConfig(s.cfg)); looking == nil {
			s.system.Store(&now.SystemID)
		}
		s.setOutage(nil, err, nextRetry)
	}
	// A slot ahead of our journal is no loss if another process has journaled what is in between.
	if other := s.stores.Journal.Alone(ctx); errors.Is(other, journal.ErrFenced) {
		return fmt.Errorf("another process has taken this one's place: stop this one: %w; %w", other, err)
	}
	facts, looking := s.factsNow(ctx, errors.Is(err, cdc.ErrUndone))
	if looking != nil {
		return errors.Join(err, fmt.Errorf("%w: %w; see: lanternist source show", errUnexamined, looking))
	}
	findings := compareFor(s.cfg, facts)
	switch {
	case findings.Has(identity.SourceUpgraded) && !findings.Stops():
		return fmt.Errorf("%w: %w", ErrUpgraded, err)
	case findings.Has(identity.SlotInUse):
		return diag.BadInput(findings)
	case !findings.Stops():
		return fmt.Errorf("%w\nsee: lanternist source show", err)
	}
	return fmt.Errorf("%w\n%w", err, findings)
}

// lookAtSource reads the state of the source. If another server than the recorded one answers, it also checks whether
// that has the captured tables.
func lookAtSource(ctx context.Context, cfg *config.Config, store control.Store, facts *identity.Facts) (err error) {
	if facts.Source, err = cdc.Look(ctx, SourceConfig(cfg)); err != nil {
		return err
	}
	if r := facts.Record; r != nil && r.Source.SystemID != "" && r.Source.SystemID != facts.Source.SystemID {
		facts.SameTables, err = ingest.HasFiles(ctx, SourceConfig(cfg), store)
		return err
	}
	return adoptPrepared(ctx, store, facts)
}

func wrapError(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", what, err)
}
