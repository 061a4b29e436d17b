package capture

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/store/journal"
)

// rewinder continues a journal that has lost its end: see identity.Rewind.
//
// It discards the mirror. That may have rows whose commits have survived, but whose events were lost before their
// delivery. A comparison would not find them, so consumers get all rows again.
type rewinder struct{ source *Source }

// How many batches are skipped beyond the last one that is known. A writer's mirror lacks at most the batch that was
// being appended. Other mirrors, and the checkpoints in sinks, may be seconds behind.
const (
	marginOfWriter = 2
	marginOfOthers = 4096
)

// notice begins a rewind if a state in Postgres has gone back, or may have. It then updates facts.
func (r rewinder) notice(ctx context.Context, facts *identity.Facts) error {
	record := facts.Record
	if !r.source.cfg.Journal.InPostgres() || record == nil || record.Journal.ID == "" || record.Journal.ID != facts.Journal.ID {
		return nil
	}
	seen := record.Journal.Head
	if facts.Mirror.Journal == facts.Journal.ID {
		seen = max(seen, facts.Mirror.Offset)
	}
	roster, err := r.source.stores.Backend.Roster(ctx)
	if err != nil {
		return err
	}
	for _, n := range roster.Nodes {
		seen = max(seen, n.Needs)
	}
	pending, err := readPending(ctx, r.source.stores.Control)
	if err != nil {
		return err
	}
	head, isWriter := facts.Journal.Head.Sequence(), facts.Mirror.ID != "" && facts.Mirror.ID == facts.Rewind.Writer
	failedOver := facts.Source != nil && facts.Source.SystemID == record.Source.SystemID && facts.Source.Timeline != record.Source.Timeline
	unproven := failedOver && !isWriter && !facts.Rewind.Open && pending == nil && identity.Compare(facts).Stops()
	if seen.Sequence() <= head && !unproven {
		return nil
	}
	margin := uint64(marginOfOthers)
	if isWriter && seen == facts.Mirror.Offset {
		margin = marginOfWriter
	}
	if err := r.source.stores.Control.Delete(ctx, keyPending); err != nil { // its slot may begin before what the mirror has seen
		return fmt.Errorf("end accepted gap: %w", err)
	}
	if err := r.begin(ctx, &facts.Rewind, head, max(head, seen.Sequence())+margin); err != nil {
		return err
	}
	facts.Mirror, err = mirrorFacts(r.source.cfg, r.source.stores.Mirror)
	return err
}

// begin stores that the batches after from and up to to are skipped, and discards the mirror.
func (r rewinder) begin(ctx context.Context, rewind *identity.Rewind, from, to uint64) error {
	if !rewind.Open {
		rewind.Open, rewind.From = true, from
	}
	progress, _ := r.source.stores.Mirror.Progress()
	rewind.To, rewind.Reached = max(rewind.To, to), max(rewind.Reached, progress.LSN)
	if err := rewind.Write(ctx, r.source.stores.Control); err != nil {
		return err
	}
	faultpoint.Hit("rewind", "stored")
	return renewMirror(r.source.stores, r.source.log, whyRewound)
}

// skip moves the open journal beyond everything that a reader may have seen. seen asks the sinks.
func (r rewinder) skip(ctx context.Context, seen func() event.Offset) error {
	open := r.source.stores
	rewind, err := identity.ReadRewind(ctx, open.Control, open.Journal.Identity())
	if err != nil {
		return err
	}
	head := open.Journal.Head().Offset.Sequence()
	promoted := r.source.cfg.Journal.InPostgres() && r.source.findings.Has(identity.SourcePromoted)
	if head < rewind.To || r.source.Gap != nil && !r.source.Gap.Anew || promoted {
		if highest := max(seen().Sequence(), r.lastArchived()); highest > max(head, rewind.To) {
			if err := r.begin(ctx, &rewind, head, highest+marginOfOthers); err != nil {
				return err
			}
		}
	}
	if a := open.Archiving.Archiver; a != nil {
		a.Skipped(rewind.To)
	}
	if head < rewind.To {
		if err := journal.Skip(ctx, open.Journal, rewind.To); err != nil {
			return err
		}
		faultpoint.Hit("rewind", "skipped")
		r.source.log.Warn("offsets skipped, because the journal may have lost them", "from", head+1, "to", rewind.To)
	}
	if rewind.Open && r.source.Gap == nil && !r.source.isDetached() {
		return fmt.Errorf("a sink has seen more than the journal: %w", ErrResumable)
	}
	return nil
}

// lastArchived returns the archive's last batch, or 0 if that is not known.
func (r rewinder) lastArchived() uint64 {
	if a := r.source.stores.Archiving.Archive; a != nil {
		if span, err := a.Range(); err == nil { // the start has logged an error
			return span.Last
		}
	}
	return 0
}

// settle ends a rewind, and records the writer. The journal has the gap, if one was accepted.
func (r rewinder) settle(ctx context.Context) error {
	was, err := identity.ReadRewind(ctx, r.source.stores.Control, r.source.stores.Journal.Identity())
	if err != nil || r.source.isDetached() || !was.Open && !r.source.cfg.Journal.InPostgres() {
		return err
	}
	now := was
	now.Open, now.Reached = false, 0
	if now.Writer, err = r.source.stores.Mirror.Identity(); err != nil || now == was {
		return err
	}
	return now.Write(ctx, r.source.stores.Control)
}
