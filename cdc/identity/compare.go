package identity

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/event"
)

// Facts has the current state, which Compare compares with the record.
type Facts struct {
	Record *Record // nil: nothing is on record
	Early  string  // the source's name as stored by an older version, which wrote no record

	Source      *cdc.State // nil: the source was not asked
	SameTables  bool       // another server than the one on record has the captured tables, with their OIDs and in their files
	Slot        string     // its configured name
	Publication string     // its configured name

	Journal      JournalFacts
	Mirror       MirrorFacts
	Acknowledged pglogrepl.LSN // beyond the journal's last transaction
	Rewind       Rewind
}

// JournalFacts is the state of a journal.
type JournalFacts struct {
	ID        string // "": it is empty
	Where     string // folder, schema or stream, for people
	Shared    bool   // a stream of a server, which others may use
	Head      event.Offset
	CommitLSN pglogrepl.LSN // of the last transaction, in whole or in part
	EndLSN    pglogrepl.LSN // of the last that is whole

	// WithControl means that it is stored in one place with the control store, so a backup has both.
	WithControl bool
}

// MirrorFacts is the state of a mirror.
type MirrorFacts struct {
	ID      string // "": it is new
	Journal string // that it belongs to
	Where   string
	Offset  event.Offset
}

// Code names a case, for programs.
type Code string

// The cases.
const (
	SourceOtherSystem   Code = "source-other-system"
	SourceOtherDatabase Code = "source-other-database"
	SourceWentBack      Code = "source-went-back"
	SourceDiverged      Code = "source-diverged"
	SourcePromoted      Code = "source-promoted"
	SourceUpgraded      Code = "source-upgraded"
	SlotMissing         Code = "slot-missing"
	SlotLost            Code = "slot-lost"
	SlotRecreated       Code = "slot-recreated"
	SlotAhead           Code = "slot-ahead"
	SlotInUse           Code = "slot-in-use"
	SlotBehind          Code = "slot-behind"
	PublicationMissing  Code = "publication-missing"
	PublicationReplaced Code = "publication-recreated"
	PublicationOwner    Code = "publication-owner"
	ControlLost         Code = "control-lost"
	JournalLost         Code = "journal-lost"
	JournalOlder        Code = "journal-older"
	MirrorAhead         Code = "mirror-ahead"
	StateWentBack       Code = "state-went-back"
	JournalOther        Code = "journal-other"
	MirrorLost          Code = "mirror-lost"
	MirrorOther         Code = "mirror-other"
)

// StartedOver is the reason of the gap that begins a journal after all earlier state was removed. It is never a Finding.
const StartedOver Code = "started-over"

// Finding is one difference from the earlier state.
type Finding struct {
	Code  Code   `json:"code"`
	What  string `json:"what"`        // for a person, with the positions that are concerned
	Next  string `json:"next"`        // what resolves it: a command first, or "nothing: …"
	Heals bool   `json:"heals"`       // the daemon resolves it by itself
	Gap   bool   `json:"gap"`         // resolving it means to accept that changes are missing in the journal
	Anew  bool   `json:"new_journal"` // … and to begin a new journal
}

func (f *Finding) Error() string { return fmt.Sprintf("%s: %s\n  next: %s", f.Code, f.What, f.Next) }

// AcceptCommand is the command that accepts a gap.
const AcceptCommand = "lanternist source accept-gap"

// Findings has all differences from the earlier state.
type Findings []Finding

// Stops reports whether there is a finding that the daemon does not resolve by itself.
func (all Findings) Stops() bool {
	return slices.ContainsFunc(all, func(f Finding) bool { return !f.Heals })
}

// Gap reports whether accepting a gap resolves what stops the daemon, and whether that begins a new journal.
func (all Findings) Gap() (gap, anew bool) {
	for _, f := range all {
		gap, anew = gap || f.Gap, anew || f.Anew
	}
	return gap, anew
}

// Has reports whether there is a finding with that code.
func (all Findings) Has(code Code) bool {
	return slices.ContainsFunc(all, func(f Finding) bool { return f.Code == code })
}

// Error returns everything that stops the daemon.
func (all Findings) Error() string {
	lines := []string{"the stored data does not match the source:"}
	for i := range all {
		if !all[i].Heals {
			lines = append(lines, "  "+strings.ReplaceAll(all[i].Error(), "\n", "\n  "))
		}
	}
	return strings.Join(lines, "\n")
}

// Compare returns the differences from the earlier state. What the record does not have is accepted as it is.
func Compare(f *Facts) Findings {
	var all Findings
	if lost := f.control(); lost != nil {
		return Findings{*lost} // without it nothing else can be judged
	}
	all = append(all, f.journal()...)
	all = append(all, f.mirror()...)
	if f.Source != nil {
		all = append(all, f.source()...)
	}
	return all
}

// Durable returns the position up to which the journal has all changes.
func (f *Facts) Durable() pglogrepl.LSN {
	return max(f.Journal.CommitLSN, f.Journal.EndLSN, f.Acknowledged)
}

// Begun reports whether the deployment has read from the source, or has a slot there.
func (f *Facts) Begun() bool { return f.Durable() != 0 || f.Record != nil && f.Record.Slot.Name != "" }

func (f *Facts) control() *Finding {
	if f.Record != nil || f.Early != "" || f.Journal.ID == "" && f.Mirror.ID == "" {
		return nil
	}
	what := "the control store is new, but "
	if f.Journal.ID != "" {
		what += fmt.Sprintf("journal %s in %s has events up to %s", f.Journal.ID, f.Journal.Where, f.Journal.Head)
	} else {
		what += fmt.Sprintf("the mirror in %s is at %s", f.Mirror.Where, f.Mirror.Offset)
	}
	return &Finding{Code: ControlLost, Gap: true, Anew: true, What: what + ": neither journal nor mirror can be read without the table definitions of the old control store",
		Next: AcceptCommand + "   (begins a new journal and loads all tables), or restore the old control store"}
}

func (f *Facts) journal() Findings {
	r := f.Record
	if r == nil || r.Journal.ID == "" {
		return nil
	}
	restore := "restore the newer copy of " + f.Journal.Where + ", or: " + AcceptCommand + "   (begins a new journal and loads all tables)"
	switch {
	case f.Journal.ID == "":
		return Findings{{Code: JournalLost, Gap: true, Anew: true, Next: restore,
			What: fmt.Sprintf("the journal in %s is empty, but journal %s had events up to %s", f.Journal.Where, r.Journal.ID, r.Journal.Head)}}
	case f.Journal.ID != r.Journal.ID && f.Journal.Shared:
		return Findings{{Code: JournalOther, Next: "set journal.url and journal.stream to this deployment's own stream",
			What: fmt.Sprintf("%s has journal %s, but this deployment's journal is %s (up to %s)", f.Journal.Where, f.Journal.ID, r.Journal.ID, r.Journal.Head)}}
	case f.Journal.ID != r.Journal.ID:
		return Findings{{Code: JournalOther, Gap: true, Anew: true,
			What: fmt.Sprintf("%s has journal %s, but this deployment's journal is %s (up to %s)", f.Journal.Where, f.Journal.ID, r.Journal.ID, r.Journal.Head),
			Next: "set journal.dir (or journal.url and journal.stream) to this deployment's journal, or: " + AcceptCommand + "   (begins a new journal and loads all tables)"}}
	case f.Rewind.Open:
		return Findings{{Code: StateWentBack, Gap: true, Next: AcceptCommand + "   (keeps the remaining events, and loads all tables)",
			What: fmt.Sprintf("the journal in %s may have lost the batches after %d, as in a failover or a restore", f.Journal.Where, f.Rewind.From)}}
	case f.Journal.WithControl && r.Journal.Head <= f.Journal.Head && f.Journal.Head < f.ownMirror():
		// A new journal would delete the events that were just restored.
		return Findings{{Code: MirrorAhead,
			What: fmt.Sprintf("the mirror in %s is at %s, but the journal in %s ends at %s: journal and control store are an older copy",
				f.Mirror.Where, f.Mirror.Offset, f.Journal.Where, f.Journal.Head),
			Next: "restore the newer copy, or stop all daemons, run rm -r " + f.Mirror.Where + " for each, and then: " + AcceptCommand + "   (keeps the restored events)"}}
	case f.Journal.Head < max(r.Journal.Head, f.ownMirror()):
		return Findings{{Code: JournalOlder, Gap: true, Anew: true, Next: restore,
			What: fmt.Sprintf("the journal in %s ends at %s (%s), but it had events up to %s: it is an older copy, and the events from %s to %s are missing",
				f.Journal.Where, f.Journal.Head, f.Journal.EndLSN, max(r.Journal.Head, f.ownMirror()), f.Journal.Head, max(r.Journal.Head, f.ownMirror()))}}
	}
	return nil
}

// ownMirror returns the mirror's offset if the mirror belongs to the journal, or else 0.
func (f *Facts) ownMirror() event.Offset {
	if f.Mirror.Journal == f.Journal.ID {
		return f.Mirror.Offset
	}
	return 0
}

func (f *Facts) mirror() Findings {
	r := f.Record
	switch m := f.Mirror; {
	case m.Journal != "" && f.Journal.ID != "" && m.Journal != f.Journal.ID && (r == nil || f.Journal.ID == r.Journal.ID):
		return Findings{{Code: MirrorOther, What: fmt.Sprintf("the mirror in %s belongs to journal %s, not to %s", m.Where, m.Journal, f.Journal.ID),
			Next: "rm -r " + m.Where + "   (all tables are loaded again), or point mirror.dir back"}}
	case r == nil || r.Mirror == "" || f.Journal.ID != r.Journal.ID:
		return nil
	case m.ID == "":
		return Findings{{Code: MirrorLost, Heals: true, What: fmt.Sprintf("the mirror in %s is empty, and mirror %s is missing", m.Where, r.Mirror),
			Next: "nothing: all tables are loaded again"}}
	case m.ID != r.Mirror:
		return Findings{{Code: MirrorOther, What: fmt.Sprintf("%s has mirror %s, but this deployment's mirror is %s", m.Where, m.ID, r.Mirror),
			Next: "rm -r " + m.Where + "   (all tables are loaded again), or point mirror.dir back"}}
	}
	return nil
}

func (f *Facts) source() Findings {
	if f.Record == nil && f.Early != "" && f.Early != f.Source.SystemID+"/"+f.Source.Database {
		return Findings{f.otherSource(SourceOtherSystem, f.Early)}
	}
	if changed := f.history(); len(changed) > 0 {
		if changed.Stops() {
			return changed // positions of another history say nothing
		}
		return append(changed, f.reading()...)
	}
	return f.reading()
}

// DropCopiedState is the advice for a state in Postgres that may have been copied with the source.
const DropCopiedState = "if a dump has brought journal.schema into a staging database, drop that schema there, and run: lanternist remove --copies"

// OtherSourceAdvice returns Finding.Next for a source that is another system or database. replace is the command that
// accepts this source, with its effect.
func (f *Facts) OtherSourceAdvice(replace string) string {
	copied := ""
	if f.Journal.WithControl && !f.Journal.Shared {
		copied = " (" + DropCopiedState + ")"
	}
	return "set source.url to the former source; for a staging copy, start with an empty state, and its own slot and sinks" + copied +
		"; or, if this source is to replace the other: " + replace
}

func (f *Facts) otherSource(code Code, was string) Finding {
	return Finding{Code: code, Gap: true, Anew: true,
		What: fmt.Sprintf("the source is system %s, database %s (OID %d), but journal and mirror belong to %s: it was replaced, or restored from a dump",
			f.Source.SystemID, f.Source.Database, f.Source.DatabaseOID, was),
		Next: f.OtherSourceAdvice(AcceptCommand + "   (begins a new journal and loads all tables)")}
}

// history compares system, database and timeline.
func (f *Facts) history() Findings {
	r, now := f.Record, f.Source
	if r == nil || r.Source.SystemID == "" {
		return nil
	}
	was := r.Source
	name := fmt.Sprintf("system %s, database %s (OID %d)", was.SystemID, was.Database, was.DatabaseOID)
	restored := AcceptCommand + "   (begins a new journal and loads all tables), or set source.url to the server that has the missing transactions"
	switch {
	case f.upgraded():
		return Findings{{Code: SourceUpgraded, Heals: true, Next: "nothing: the daemon continues from the slot; requests with older tokens are answered with 410",
			What: fmt.Sprintf("the source is system %s and was %s, but has the same database, tables and slot, as after pg_upgrade", now.SystemID, was.SystemID)}}
	case now.SystemID != was.SystemID:
		return Findings{f.otherSource(SourceOtherSystem, name)}
	case now.DatabaseOID != was.DatabaseOID || now.Database != was.Database:
		return Findings{f.otherSource(SourceOtherDatabase, name)}
	case now.Timeline == was.Timeline:
		if now.Flush < f.Durable() {
			return Findings{{Code: SourceWentBack, Gap: true, Anew: true, Next: restored,
				What: fmt.Sprintf("the source's log ends at %s, but everything up to %s was read from it: it was restored from an older copy, and no longer has the transactions from %s to %s",
					now.Flush, f.Durable(), now.Flush, f.Durable())}}
		}
		if r.Undone != (Undone{}) && now.Slot != nil && r.Undone == (Undone{now.Slot.ConfirmedFlush, f.Journal.CommitLSN}) {
			return Findings{{Code: SourceWentBack, Gap: true, Anew: true, Next: restored,
				What: fmt.Sprintf("the source's log up to %s no longer has the transactions that were read from it: it was restored from an older copy and written to since, and some transactions from %s to %s are missing there",
					f.Durable(), now.Slot.ConfirmedFlush, f.Durable())}}
		}
		return nil
	}
	left, known := now.Left(was.Timeline)
	switch {
	case !known:
		return Findings{{Code: SourceDiverged, Gap: true, Anew: true, Next: restored,
			What: fmt.Sprintf("the source is at timeline %d, whose history does not have timeline %d: it was restored from an older backup", now.Timeline, was.Timeline)}}
	case f.Journal.CommitLSN >= left:
		return Findings{{Code: SourceDiverged, Gap: true, Anew: true, Next: restored,
			What: fmt.Sprintf("the source left timeline %d at %s for timeline %d, but the journal has transactions of the old timeline up to %s: the source no longer has those from %s to %s (it was restored to a point in time, or a standby was promoted that was behind)",
				was.Timeline, left, now.Timeline, f.Journal.CommitLSN, left, f.Journal.CommitLSN)}}
	}
	return Findings{{Code: SourcePromoted, Heals: true, Next: "nothing: the daemon continues from there; requests with older tokens are answered with 410",
		What: fmt.Sprintf("the source left timeline %d at %s for timeline %d, as after a failover; the journal has no transaction after that position", was.Timeline, left, now.Timeline)}}
}

const (
	// versionKeepsSlots is the first version whose pg_upgrade keeps logical slots.
	versionKeepsSlots = 170000
	// upgradedSlots is how far into a segment of the log the slots that pg_upgrade creates are at most. The new server
	// has written nothing before them.
	upgradedSlots = 16 << 10
)

// upgraded reports whether the source is the one on record after pg_upgrade. pg_upgrade gives the cluster a new system
// identifier and keeps the OIDs and files of databases and tables. It creates each logical slot again, at the beginning
// of the new server's log, and only if everything was read from the old one.
func (f *Facts) upgraded() bool {
	r, now := f.Record, f.Source
	if r == nil || r.Source.SystemID == "" || r.Source.SystemID == now.SystemID || now.ServerVersion < versionKeepsSlots || !f.SameTables {
		return false
	}
	if now.Database != r.Source.Database || now.DatabaseOID != r.Source.DatabaseOID || now.Flush < f.Durable() || now.Slot == nil || now.Slot.Lost() {
		return false
	}
	at := now.Slot.ConfirmedFlush
	return at <= f.Durable() || now.SegmentSize != 0 && uint64(at)%now.SegmentSize < upgradedSlots
}

// reading compares slot and publication.
func (f *Facts) reading() Findings {
	var all Findings
	if slot := f.slot(); slot != nil {
		all = append(all, *slot)
	}
	if f.Record == nil || f.Record.Source.PublicationOID == 0 || f.Record.Source.Publication != f.Publication {
		return all
	}
	was, now := f.Record.Source, f.Source.Publication
	switch {
	case now == nil:
		all = append(all, Finding{Code: PublicationMissing, Gap: true,
			What: fmt.Sprintf("publication %s (OID %d) no longer exists: transactions committed without it are not sent", f.Publication, was.PublicationOID),
			Next: AcceptCommand + "   (creates a new publication and slot and reads all tables)"})
	case now.OID != was.PublicationOID && !f.upgraded():
		all = append(all, Finding{Code: PublicationReplaced, Gap: true,
			What: fmt.Sprintf("publication %s was dropped and created again (OID %d, was %d): transactions committed in between are not sent", f.Publication, now.OID, was.PublicationOID),
			Next: AcceptCommand + "   (creates a new slot and reads all tables)"})
	case now.Owner != was.PublicationOwner:
		all = append(all, Finding{Code: PublicationOwner, Heals: true,
			What: fmt.Sprintf("publication %s now belongs to role %q, before to %q", f.Publication, now.Owner, was.PublicationOwner),
			Next: "nothing: the daemon reads it as before; only the new owner can add tables"})
	}
	return all
}

// slot compares the slot with what is durable here.
func (f *Facts) slot() *Finding {
	now, known := f.Source.Slot, f.Durable()
	if f.Source.Timeline != 0 && f.Record != nil && f.Record.Source.Timeline != f.Source.Timeline {
		if left, ok := f.Source.Left(f.Record.Source.Timeline); ok {
			known = min(known, left) // positions beyond are of the timeline that was left
		}
	}
	accept := AcceptCommand + "   (creates a new slot, records the gap in the journal and reads all tables)"
	switch {
	case !f.Begun():
		return f.Reader()
	case now == nil || isBeingCreated(now):
		return &Finding{Code: SlotMissing, Gap: true, Next: accept + "; Patroni drops an unused slot unless its ignore_slots names it",
			What: fmt.Sprintf("replication slot %s does not exist any more; the journal has everything up to %s, the source's log ends at %s: what was committed in between cannot be read", f.Slot, known, f.Source.Flush)}
	case now.Lost():
		why := now.Invalidation
		why = cmp.Or(why, "wal_status lost")
		prevent := "raise the server's max_slot_wal_keep_size"
		if now.Invalidation == "idle_timeout" {
			prevent = "set the server's idle_replication_slot_timeout to 0"
		}
		return &Finding{Code: SlotLost, Gap: true, Next: accept + "; to prevent this in future, " + prevent,
			What: fmt.Sprintf("the server removed WAL that replication slot %s had not read (%s): transactions from %s to %s cannot be read", f.Slot, why, known, f.Source.Flush)}
	case f.upgraded():
		return nil
	case now.ConfirmedFlush > known && known != 0:
		if reader := f.Reader(); reader != nil {
			return reader
		}
		if f.Rewind.Open {
			return nil // the lost batches explain it
		}
		return f.slotAhead(known, accept)
	case f.Record != nil && now.ConfirmedFlush < known && f.Journal.CommitLSN > now.ConfirmedFlush:
		return &Finding{Code: SlotBehind, Heals: true, Next: "nothing: transactions that are received again are skipped",
			What: fmt.Sprintf("replication slot %s is at %s, the journal at %s, as after a crash of the server", f.Slot, now.ConfirmedFlush, known)}
	}
	return nil
}

// Reader returns a finding if the slot is in use, or else nil. That alone is no difference from the earlier state: the
// server may still hold the slot for a daemon of this deployment that has crashed.
func (f *Facts) Reader() *Finding {
	if f.Source == nil || f.Source.Slot == nil || f.Source.Slot.ActivePID == 0 {
		return nil
	}
	if other := f.Source.Slot.Database; other != "" && other != f.Source.Database {
		return &Finding{Code: SlotInUse, Next: "give this daemon its own source.slot",
			What: fmt.Sprintf("another daemon is reading this slot: replication slot %s is in use for database %q", f.Slot, other)}
	}
	if pid := f.Source.Slot.ActivePID; isBeingCreated(f.Source.Slot) {
		return &Finding{Code: SlotInUse,
			What: fmt.Sprintf("server process %d is creating replication slot %s, and waits for open transactions", pid, f.Slot),
			Next: fmt.Sprintf("if no other daemon is starting, run: SELECT pg_terminate_backend(%d)", pid)}
	}
	return &Finding{Code: SlotInUse,
		What: fmt.Sprintf("another daemon is reading this slot: replication slot %s is in use by server process %d", f.Slot, f.Source.Slot.ActivePID),
		Next: "run one daemon for each slot: stop the other one, or give this one its own source.slot; if the other one's machine is gone, the server releases the slot after its wal_sender_timeout"}
}

func isBeingCreated(s *cdc.Slot) bool {
	return s.Type == "logical" && s.ActivePID != 0 && s.ConfirmedFlush == 0
}

// slotAhead distinguishes a slot that was created again from one that another reader has moved. A slot that still holds
// log from before the known position cannot be new. A slot from which nothing was read, or less than before, is new.
func (f *Facts) slotAhead(known pglogrepl.LSN, accept string) *Finding {
	now := f.Source.Slot
	missing := fmt.Sprintf("transactions from %s to %s cannot be read", known, now.ConfirmedFlush)
	before := int64(-1)
	if f.Record != nil {
		before = f.Record.Slot.Decoded
	}
	switch {
	case now.RestartLSN > known && now.Decoded >= 0 && now.Decoded < max(before, 1): // only an orderly stop records the count
		return &Finding{Code: SlotRecreated, Gap: true, Next: accept,
			What: fmt.Sprintf("replication slot %s was dropped and created again (%d transactions were read from it): it begins at %s, and the journal has everything up to %s; %s",
				f.Slot, now.Decoded, now.ConfirmedFlush, known, missing)}
	case now.RestartLSN > known && (now.Decoded < 0 || before < 0 || before == 0):
		return &Finding{Code: SlotAhead, Gap: true, Next: accept,
			What: fmt.Sprintf("replication slot %s is at %s, ahead of the journal, which has everything up to %s: the slot was created again, another reader used it, or journal and control store are older copies; %s",
				f.Slot, now.ConfirmedFlush, known, missing)}
	}
	return &Finding{Code: SlotAhead, Gap: true, Next: accept + ", or restore the newer journal and control store",
		What: fmt.Sprintf("replication slot %s is at %s, ahead of the journal, which has everything up to %s: another reader has moved it (give that one a slot of its own), or journal and control store are older copies; %s",
			f.Slot, now.ConfirmedFlush, known, missing)}
}
