package engine

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/lanternist/lanternist/backoff"
	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/identity"
	"github.com/lanternist/lanternist/ingest"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/mirror"
)

// keyIdentity is the key of the source's system identifier and database. They can be read without the rest of the
// record.
const keyIdentity = "identity/source"

// journalPlace describes where the journal is.
func journalPlace(cfg *config.Config) string {
	if cfg.Journal.URL.IsZero() {
		return cfg.Path(cfg.Journal.Dir)
	}
	return "stream " + cfg.Journal.Stream
}

// journalFacts returns the place, the identity and the end of the journal in a log.
func journalFacts(ctx context.Context, cfg *config.Config, engine journal.Log) (identity.JournalFacts, error) {
	facts := identity.JournalFacts{Where: journalPlace(cfg), Shared: !cfg.Journal.URL.IsZero()}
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

// openStores opens the journal's log and the mirror, so that they can be compared with the record.
func (d *Deployment) openStores(ctx context.Context) (err error) {
	if d.engine, err = openJournalLogOn(ctx, d.disks.journal, d.cfg, d.log); err != nil {
		return err
	}
	d.OnClose(func() error {
		if d.engine == nil {
			return nil // the journal closes it
		}
		return d.engine.Close()
	})
	d.Mirror, err = mirror.Open(mirror.Config{Dir: d.cfg.Path(d.cfg.Mirror.Dir), CacheSize: int64(d.cfg.Mirror.Cache), Disk: d.disks.mirror, Erasable: isErasable(d.cfg)}, d.Registry, d.log)
	if err != nil {
		return fmt.Errorf("open mirror: %w", err)
	}
	d.OnClose(func() error {
		if d.Mirror == nil {
			return nil
		}
		return d.Mirror.Close()
	})
	return nil
}

// readIdentity reads the record and everything that it is compared with, except the source.
func (d *Deployment) readIdentity(ctx context.Context) (facts *identity.Facts, err error) {
	facts = &identity.Facts{Slot: d.cfg.Source.Slot, Publication: d.cfg.Source.Publication}
	if facts.Record, facts.Early, err = identity.Read(ctx, d.Control); err != nil {
		return nil, err
	}
	if facts.Journal, err = journalFacts(ctx, d.cfg, d.engine); err != nil {
		return nil, err
	}
	if facts.Mirror, err = mirrorFacts(d.cfg, d.Mirror); err != nil {
		return nil, err
	}
	facts.Acknowledged, err = ingest.Acknowledged(ctx, d.Control)
	return facts, err
}

// openSource checks that the database can be read, and that journal and mirror belong to it. It reports all problems at
// once, and creates nothing in the database before these checks.
func (d *Deployment) openSource(ctx context.Context) error {
	facts, err := d.readIdentity(ctx)
	if err != nil {
		return err
	}
	source := d.sourceConfig()
	defs, err := ParseViews(d.cfg)
	if err != nil {
		return badinput.Mark(err)
	}
	report, err := cdc.Preflight(ctx, source, UsedTables(d.cfg, defs)...)
	if err != nil {
		return fmt.Errorf("look at the source: %w", err)
	}
	d.warnOfTables(report)
	if err := d.dropKnownProblems(ctx, report); err != nil {
		return err
	}
	if report.Source.SystemID != "" {
		if err := d.lookAtIdleSource(ctx, facts); err != nil {
			return fmt.Errorf("look at the source: %w", err)
		}
	}
	findings := identity.Compare(facts)
	d.logHealing(findings)
	pending, err := readPending(ctx, d.Control)
	if err != nil {
		return err
	}
	switch {
	case findings.Has(identity.SlotInUse), pending == nil && findings.Stops() && !d.options.AcceptGap:
		return badinput.Mark(refused(findings, report))
	case facts.Source == nil || problemsBesideIdentity(report) != nil:
		if isTemporary(report) {
			return preflightError(report)
		}
		return badinput.Mark(preflightError(report))
	case pending != nil || findings.Stops() || d.options.AcceptGap && report.Has("slot-lost"):
		return d.acceptGap(ctx, facts, findings, pending)
	}
	if !report.OK() {
		return badinput.Mark(preflightError(report))
	}
	if err := d.settleColumns(ctx, true); err != nil {
		return err
	}
	if facts.Record == nil && facts.Early == "" {
		if err := checkFirstStart(ctx, d.cfg, d.contracts, defs, report.Tables); err != nil {
			return badinput.Mark(err)
		}
	}
	if d.source, err = cdc.Setup(ctx, source); err != nil {
		return fmt.Errorf("set up the source: %w", err)
	}
	return d.recordSource(ctx, facts)
}

// slotRelease is how long a start waits for a slot that seems to belong to another daemon. The server needs a moment to
// release the slot of a process that has just ended.
const slotRelease = 2 * time.Second

// lookAtIdleSource is lookAtSource, but waits for slotRelease if the slot is in use and that would stop the start.
func (d *Deployment) lookAtIdleSource(ctx context.Context, facts *identity.Facts) error {
	end, waits := time.Now().Add(slotRelease), backoff.New(backoff.Config{Min: 100 * time.Millisecond, Max: 500 * time.Millisecond})
	for {
		if err := lookAtSource(ctx, d.cfg, d.Control, facts); err != nil {
			return err
		}
		if facts.Reader() == nil || !identity.Compare(facts).Stops() || time.Now().After(end) {
			return nil
		}
		if err := waits.Wait(ctx); err != nil {
			return err
		}
	}
}

// warnOfTables logs the tables that are left out, and those that applications could not write to if they were
// published.
func (d *Deployment) warnOfTables(report *cdc.Report) {
	for _, p := range report.Problems {
		if p.Code == "tables-omitted" || p.Code == "publication-writes" {
			d.log.Warn(p.What, "fix", p.Fix)
		}
	}
}

// AboutIdentity has the codes of problems that a comparison of identities explains better.
var AboutIdentity = []string{"slot-lost", "slot-missing"}

// problemsBesideIdentity returns the problems of a report that do not concern the identity, or nil.
func problemsBesideIdentity(report *cdc.Report) error {
	rest := report.Without(AboutIdentity...)
	if rest.OK() {
		return nil
	}
	return preflightError(rest)
}

// refused returns the error that keeps the daemon from starting.
func refused(findings identity.Findings, report *cdc.Report) error {
	return errors.Join(findings, problemsBesideIdentity(report))
}

// logHealing logs the findings that need no action.
func (d *Deployment) logHealing(findings identity.Findings) {
	for _, f := range findings {
		if f.Heals {
			d.log.Warn("identity changed", "code", string(f.Code), "what", f.What, "next", f.Next)
		}
	}
	d.findings = findings
}

// recordSource records the source that journal, mirror and sinks belong to. After a promotion, it lowers the
// acknowledged position to the point where the source left the old timeline.
func (d *Deployment) recordSource(ctx context.Context, facts *identity.Facts) error {
	r := facts.Record
	if r == nil {
		r = &identity.Record{}
	}
	now := facts.Source
	left, promoted := now.Left(r.Source.Timeline)
	promoted = promoted && r.Source.SystemID == now.SystemID && r.Source.Timeline != now.Timeline
	acknowledged := facts.Acknowledged
	switch {
	case d.findings.Has(identity.SourceUpgraded):
		acknowledged = max(acknowledged, d.source.ConfirmedFlush)
		r.Continue(acknowledged)
		if err := ingest.KeepPublished(ctx, d.sourceConfig(), d.Control); err != nil {
			return err
		}
	case promoted && acknowledged > left:
		acknowledged = left
	case acknowledged == 0 && facts.Journal.EndLSN == 0:
		acknowledged = d.source.ConfirmedFlush // a slot that is created later begins after this position
	}
	if acknowledged != facts.Acknowledged {
		if err := ingest.SetAcknowledged(ctx, d.Control, acknowledged); err != nil {
			return err
		}
	}
	d.identity = r
	return d.updateSourceRecord(ctx)
}

// updateSourceRecord reads the source after its set-up and adds it to the record.
func (d *Deployment) updateSourceRecord(ctx context.Context) error {
	now, err := cdc.Look(ctx, d.sourceConfig())
	if err != nil {
		return fmt.Errorf("look at the source: %w", err)
	}
	r := d.identity
	r.Source.Publication, r.Slot.Name = d.cfg.Source.Publication, d.cfg.Source.Slot
	if d.source.Created {
		r.Slot.Created = d.source.ConfirmedFlush
	}
	r.Take(now)
	d.source.ControlID = now.ControlID
	if now.Publication != nil {
		d.source.PublicationOID = now.Publication.OID
	}
	// This is stored before a journal exists. A journal without a record then means that the control store was lost.
	return r.Write(ctx, d.Control)
}

// saveIdentity stores the record when journal and mirror are open, and again after a change.
func (d *Deployment) saveIdentity(ctx context.Context) error {
	d.identityMu.Lock()
	defer d.identityMu.Unlock()
	r, head := d.identity, d.Journal.Head().Offset
	mirrorID, err := d.Mirror.Identity()
	if err != nil {
		return err
	}
	generations := map[string]string{}
	for _, runner := range d.state.get().projectors() {
		if s := runner.Status(); s.Generation != 0 {
			generations[runner.Name()] = fmt.Sprintf("g%d", s.Generation)
		} else if was := r.Generations[runner.Name()]; was != "" {
			generations[runner.Name()] = was // the generation is not known yet
		}
	}
	now := identity.Journal{ID: d.Journal.Identity(), Head: head}
	if r.Journal == now && r.Mirror == mirrorID && sameMap(r.Generations, generations) && !r.Written.IsZero() && time.Since(r.Written) < time.Hour {
		return nil
	}
	r.Journal, r.Mirror, r.Generations = now, mirrorID, generations
	return r.Write(ctx, d.Control)
}

func sameMap(a, b map[string]string) bool {
	if len(a) != len(b) {
		return false
	}
	for k, v := range a {
		if b[k] != v {
			return false
		}
	}
	return true
}

// countTimeout limits the count, so that a daemon that stops does not wait for an unreachable source.
const countTimeout = 2 * time.Second

// countDecoded records how much was read from the slot. This distinguishes a new slot from one that was moved.
func (d *Deployment) countDecoded(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	conn, err := cdc.Connect(ctx, d.sourceConfig())
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	slot, err := cdc.ReadSlot(ctx, conn, d.cfg.Source.Slot)
	if err != nil {
		return err
	}
	d.identityMu.Lock()
	defer d.identityMu.Unlock()
	if slot.Decoded > d.identity.Slot.Decoded {
		d.identity.Slot.Decoded = slot.Decoded
		return d.identity.Write(ctx, d.Control)
	}
	return nil
}

// findingsNow compares the identities again while the daemon runs. undone means that the stream has ended with
// cdc.ErrUndone.
func (d *Deployment) findingsNow(ctx context.Context, undone bool) (identity.Findings, error) {
	facts := &identity.Facts{Slot: d.cfg.Source.Slot, Publication: d.cfg.Source.Publication, Record: d.identity}
	head := d.Journal.Head()
	facts.Journal = identity.JournalFacts{ID: d.Journal.Identity(), Where: journalPlace(d.cfg), Head: head.Offset, CommitLSN: head.CommitLSN, EndLSN: head.EndLSN}
	var err error
	if facts.Mirror, err = mirrorFacts(d.cfg, d.Mirror); err != nil {
		return nil, err
	}
	if facts.Acknowledged, err = ingest.Acknowledged(ctx, d.Control); err != nil {
		return nil, err
	}
	if err = lookAtSource(ctx, d.cfg, d.Control, facts); err != nil {
		return nil, err
	}
	if slot := facts.Source.Slot; undone && slot != nil {
		d.identityMu.Lock()
		defer d.identityMu.Unlock()
		d.identity.Undone = identity.Undone{Slot: slot.ConfirmedFlush, CommitLSN: head.CommitLSN}
		if err := d.identity.Write(ctx, d.Control); err != nil {
			return nil, err
		}
	}
	return identity.Compare(facts), nil
}

// errUpgraded ends a daemon whose source was upgraded while it ran. A new start continues.
var errUpgraded = errors.New("source was upgraded")

// explain adds what differs from the record, and what a person can do about it, to an error of the stream.
func (n *Daemon) explain(err error) error {
	about := false
	for _, one := range []error{
		cdc.ErrSlotMissing, cdc.ErrSlotAhead, cdc.ErrSlotLost, cdc.ErrSourceChanged, cdc.ErrPublicationChanged,
	} {
		about = about || errors.Is(err, one)
	}
	if !about {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), CheckTimeout)
	defer cancel()
	// A slot ahead of our journal is no loss if another process has journaled what is in between.
	if other := n.Journal.Alone(ctx); errors.Is(other, journal.ErrFenced) {
		return fmt.Errorf("another process has taken this one's place: stop this one: %w; %w", other, err)
	}
	findings, looking := n.findingsNow(ctx, errors.Is(err, cdc.ErrUndone))
	switch {
	case looking != nil:
		return errors.Join(err, fmt.Errorf("what else is not as it was cannot be seen: %w; see: lanternist source show", looking))
	case findings.Has(identity.SourceUpgraded) && !findings.Stops():
		return fmt.Errorf("%w: %w", errUpgraded, err)
	case findings.Has(identity.SlotInUse):
		return badinput.Mark(findings)
	case !findings.Stops():
		return fmt.Errorf("%w\nsee: lanternist source show", err)
	}
	return fmt.Errorf("%w\n%w", err, findings)
}

// renewMirror replaces the mirror by an empty one.
func (d *Deployment) renewMirror() error {
	dir, was := d.cfg.Path(d.cfg.Mirror.Dir), d.Mirror
	d.Mirror = nil
	if err := was.Close(); err != nil {
		return err
	}
	if err := os.RemoveAll(dir); err != nil {
		return fmt.Errorf("remove mirror: %w", err)
	}
	fresh, err := mirror.Open(mirror.Config{Dir: dir, CacheSize: int64(d.cfg.Mirror.Cache), Disk: d.disks.mirror, Erasable: isErasable(d.cfg)}, d.Registry, d.log)
	if err != nil {
		return fmt.Errorf("open mirror: %w", err)
	}
	d.Mirror = fresh
	return nil
}

// lookAtSource reads the state of the source. If another server than the recorded one answers, it also checks whether
// that has the captured tables.
func lookAtSource(ctx context.Context, cfg *config.Config, store control.Store, facts *identity.Facts) (err error) {
	if facts.Source, err = cdc.Look(ctx, SourceConfig(cfg)); err != nil {
		return err
	}
	if r := facts.Record; r != nil && r.Source.SystemID != "" && r.Source.SystemID != facts.Source.SystemID {
		facts.SameTables, err = ingest.HasFiles(ctx, SourceConfig(cfg), store)
	}
	return err
}

func wrapError(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", what, err)
}
