package mirror

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/keyvalue"
	"github.com/lanternist/lanternist/internal/row"
)

// Batch collects changes that Commit applies to the mirror together. It is not safe for concurrent use.
type Batch struct {
	m      *Mirror
	kv     keyvalue.Batch
	arena  arena
	stages []*stage // of the tables that the batch has changed; their locks are held
	last   *stage
	lsn    pglogrepl.LSN // commit LSN of the newest event
	notes  []DoubtNote
	over   bool
	failed error

	newKey, oldKey []byte
}

// Begin begins a batch, after the previous one has been committed or discarded. Until the batch ends, loads of the
// tables that it has changed wait. So do StartLoad, FinishLoad, DropTable and EnsureIndexes: the goroutine that has the
// batch must not call them.
func (m *Mirror) Begin() *Batch {
	m.writer.Lock()
	return &Batch{m: m, kv: m.db.NewBatch()}
}

// Apply stages the change that ev describes. Changes must come in commit order. Apply also completes ev from the rows
// before the change: it fills in Before, and the unchanged values of After. These stay valid after the batch. An event
// that is already complete, because it was read from the journal, is only applied.
//
// Some changes cannot be applied with the present definition of the table: its key is another one or missing, or a
// value that was not sent is not known. The mirror then stops following this table (see Forsaken) and leaves this event
// and later ones of the table as they came. Other tables are not affected.
//
// While the table is being loaded, the row may be missing, or newer than the change. The event is then left as it came,
// and values that are not known stay row.Unchanged.
//
// After an error the batch can only be discarded.
func (b *Batch) Apply(ev *event.Event) error {
	if b.over || b.failed != nil {
		return b.refuse()
	}
	if ev.Op == event.Message || ev.Op == event.Gap {
		return nil // for a gap of all tables, the caller has already dropped them
	}
	if err := b.follow(ev); err != nil {
		b.failed = fmt.Errorf("apply %s to %s in transaction %s, change %d: %w",
			opName(ev.Op), ev.Schema.QualifiedName(), ev.Transaction.CommitLSN, ev.Ordinal, err)
		return b.failed
	}
	return nil
}

func (b *Batch) refuse() error {
	if b.failed != nil {
		return fmt.Errorf("%w: %w", ErrDone, b.failed)
	}
	return ErrDone
}

// follow applies the event. If that is impossible, the mirror stops following the table. Events of such a table are
// ignored.
func (b *Batch) follow(ev *event.Event) error {
	s := b.stage(ev.Schema.OID)
	b.lsn = max(b.lsn, ev.Transaction.CommitLSN)
	if s.hasFailed() {
		return nil
	}
	if ev.Transaction.CommitLSN < s.skip {
		return b.complete(s, ev, stored{}, false)
	}
	err := b.apply(s, ev)
	if errors.Is(err, ErrNoKey) || errors.Is(err, ErrKeyChanged) || errors.Is(err, ErrUnknownValue) || errors.Is(err, errStaleKey) {
		s.stopFollowing(err)
		return nil
	}
	return err
}

func (b *Batch) apply(s *stage, ev *event.Event) error {
	p, err := s.plan(ev.Schema)
	if err != nil {
		return err
	}
	if ev.Transaction.Recovered && !ev.Derived {
		return b.applyRecovered(s, p, ev)
	}
	switch ev.Op {
	case event.Insert:
		return b.insert(s, p, ev)
	case event.Update:
		return b.update(s, p, ev)
	case event.Delete:
		return b.delete(s, p, ev)
	case event.Truncate:
		return s.truncate(ev.Transaction.CommitLSN)
	default:
		return fmt.Errorf("unknown kind of change %q", byte(ev.Op))
	}
}

// stage returns the stage of a table. It locks the table when the batch uses it for the first time.
func (b *Batch) stage(oid uint32) *stage {
	if b.last != nil && b.last.t.oid == oid {
		return b.last
	}
	t := b.m.table(oid)
	s := &t.stage
	if !b.holds(s) {
		t.mu.Lock()
		s.begin(b.kv, &b.arena)
		b.stages = append(b.stages, s)
	}
	b.last = s
	return s
}

// holds reports whether s belongs to the batch. It searches the batch's list and does not read s, because a stage's
// fields are only written by the holder of the table's lock.
func (b *Batch) holds(s *stage) bool {
	return slices.Contains(b.stages, s)
}

func (b *Batch) insert(s *stage, p *plan, ev *event.Event) error {
	key, ok := p.schema.AppendKey(b.newKey[:0], ev.After)
	if b.newKey = key; !ok {
		return fmt.Errorf("%w: the new row's key is null", ErrNoKey)
	}
	rec := stored{lsn: ev.Transaction.CommitLSN, schema: p.schema.ID, row: ev.After}
	if s.load == nil && !s.doubted && len(s.t.indexes) == 0 && !tracksKeys(ev.Schema) && !s.t.isSummarized(key) {
		return s.put(p, key, stored{}, false, rec) // an existing row would leave nothing to clean up
	}
	old, found, err := s.get(key)
	if err != nil {
		return err
	}
	if s.load != nil {
		return s.loadingInsert(p, key, old, found, rec)
	}
	if found && tracksKeys(ev.Schema) {
		err = s.displace(p, key, old)
	} else if found {
		err = b.setBefore(s, ev, old)
	}
	if err != nil {
		return err
	}
	return s.put(p, key, old, found, rec)
}

func (b *Batch) update(s *stage, p *plan, ev *event.Event) error {
	oldKey, newKey, err := b.updateKeys(p.schema, ev)
	if err != nil {
		return err
	}
	old, found, err := s.get(oldKey)
	if err != nil {
		return err
	}
	other, displaced := s.takeDisplaced(oldKey, ev)
	if displaced {
		old = other
	}
	if err := b.complete(s, ev, old, found); err != nil {
		return err
	}
	rec := stored{lsn: ev.Transaction.CommitLSN, schema: p.schema.ID, row: ev.After}
	moved := !bytes.Equal(oldKey, newKey)
	if s.load != nil && displaced { // it is not stored under its old key any more
		target, found, err := s.get(newKey)
		if err != nil {
			return err
		}
		return s.loadingInsert(p, newKey, target, found, rec)
	}
	if s.load != nil {
		return s.loadingUpdate(p, oldKey, newKey, ev.Before, old, found, rec)
	}
	if !found && s.doubted && rec.row.HasUnchanged() {
		return nil // the comparison with the source will supply the row
	}
	if hasUnknown(p.schema, rec.row) || !found && rec.row.HasUnchanged() {
		return fmt.Errorf("%w: row %s; the table must be loaded again", ErrUnknownValue, printKey(newKey))
	}
	switch {
	case displaced && !moved:
		return s.displace(p, newKey, rec)
	case !moved:
		return s.put(p, newKey, old, found, rec)
	case found && !displaced:
		if err := errors.Join(s.remove(oldKey, old), s.restoreDisplaced(oldKey)); err != nil {
			return err
		}
	}
	if old, found, err = s.get(newKey); err != nil {
		return err
	}
	if found && !tracksKeys(ev.Schema) {
		return fmt.Errorf("%w: %s", errStaleKey, printKey(newKey))
	}
	if found {
		if err := s.displace(p, newKey, old); err != nil {
			return err
		}
	}
	return s.put(p, newKey, old, found, rec)
}

func (b *Batch) delete(s *stage, p *plan, ev *event.Event) error {
	key, ok := p.schema.AppendKey(b.oldKey[:0], ev.Before)
	if b.oldKey = key; !ok {
		return fmt.Errorf("%w: the deleted row's key columns were not sent; the replica identity must cover them", ErrNoKey)
	}
	old, found, err := s.get(key)
	if err != nil {
		return err
	}
	if other, displaced := s.takeDisplaced(key, ev); displaced {
		return b.complete(s, ev, other, true)
	}
	if err := b.complete(s, ev, old, found); err != nil {
		return err
	}
	if s.load != nil {
		return s.loadingDelete(p, key, ev.Before, old, found, ev.Transaction.CommitLSN)
	}
	if !found {
		return nil
	}
	return errors.Join(s.remove(key, old), s.restoreDisplaced(key))
}

// updateKeys returns the keys of the row before and after an update.
func (b *Batch) updateKeys(schema *row.Schema, ev *event.Event) (oldKey, newKey []byte, err error) {
	var ok bool
	if b.newKey, ok = schema.AppendKey(b.newKey[:0], ev.After); !ok && ev.Before != nil {
		// Postgres sends a key value that is stored out of line as unchanged, but then it also sends the old key.
		ev.After = fillKey(b.arena.take(len(ev.After)+len(ev.Before)), ev.After, ev.Before, schema.Key)
		b.arena.keep(ev.After)
		b.newKey, ok = schema.AppendKey(b.newKey[:0], ev.After)
	}
	if !ok {
		return nil, nil, fmt.Errorf("%w: the new row's key is null or was not sent", ErrNoKey)
	}
	if ev.Before == nil {
		return b.newKey, b.newKey, nil
	}
	if b.oldKey, ok = schema.AppendKey(b.oldKey[:0], ev.Before); !ok {
		return nil, nil, fmt.Errorf("%w: the old row's key columns were not sent; the replica identity must cover them", ErrNoKey)
	}
	return b.oldKey, b.newKey, nil
}

// complete fills in the values that the event lacks from old, if old was found and is not newer than the change. With
// REPLICA IDENTITY FULL, Before is already a whole row. Partitioned tables are an exception, because their partitions
// may have other replica identities.
func (b *Batch) complete(s *stage, ev *event.Event, old stored, found bool) error {
	if ev.Schema.Identity == 'f' && !ev.Schema.Partitioned && ev.Before != nil && !ev.Before.HasUnchanged() {
		ev.BeforeComplete = true
		if ev.After != nil && ev.After.HasUnchanged() {
			ev.After = b.arena.keep(row.Fill(b.arena.take(len(ev.After)+len(ev.Before)), ev.After, ev.Before))
		}
	}
	if s.load == nil && !ev.Derived {
		ev.BeforeComplete = false // readers have seen the stored row, which may be stale or missing
	}
	if !found || s.newer(old, ev.Transaction.CommitLSN) {
		return nil
	}
	mp, err := s.t.mapping(old.schema, ev.Schema)
	if err != nil {
		return err
	}
	if ev.After != nil && ev.After.HasUnchanged() {
		ev.After = b.arena.keep(mp.fill(b.arena.take(len(ev.After)+len(old.row)), ev.After, old.row))
	}
	if ev.BeforeComplete || (s.load != nil && old.row.HasUnchanged()) {
		return nil
	}
	return b.setBefore(s, ev, old)
}

// Commit applies the changes to the mirror, and moves its position with them. offset is that of the last event of the
// journal that the batch covers. If whole is true, the batch ends with the end of a transaction, and lsn is the end LSN
// of that transaction: everything committed before it has been applied. Otherwise the batch ends inside a transaction:
// the progress does not move, and snapshots wait.
//
// Commit does not sync (see Sync). The batch is over, also after an error.
func (b *Batch) Commit(offset event.Offset, lsn pglogrepl.LSN, whole bool) error {
	if b.over || b.failed != nil {
		err := b.refuse()
		b.Discard()
		return err
	}
	err := b.commit(offset, lsn, whole)
	b.end(err == nil)
	if err != nil {
		return fmt.Errorf("commit mirror batch at %s: %w", offset, err)
	}
	return nil
}

func (b *Batch) commit(offset event.Offset, lsn pglogrepl.LSN, whole bool) error {
	for _, s := range b.stages {
		s.settleDisplaced(whole)
		if err := s.seal(); err != nil {
			return err
		}
		if s.hasFailed() { // a reader that sees this batch must not see the table as complete
			s.t.complete.Store(false)
		}
	}
	m := b.m
	m.commit.Lock()
	defer m.commit.Unlock()
	if offset < m.pos.offset {
		return fmt.Errorf("%w %s", ErrOrder, m.pos.offset)
	}
	pos := m.pos
	pos.offset, pos.whole, pos.applied = offset, whole, max(pos.applied, b.lsn)
	if whole {
		pos.progress = Progress{Offset: offset, LSN: max(lsn, pos.progress.LSN)}
	}
	if err := b.kv.Set(metaKey(metaPosition), pos.encode(), nil); err != nil {
		return err
	}
	doubts, err := b.sealDoubts(pos.progress)
	if err != nil {
		return err
	}
	if err := b.kv.Commit(pebble.NoSync); err != nil {
		return err
	}
	for oid, d := range doubts {
		m.doubts.Store(oid, d)
	}
	m.setPosition(pos)
	return nil
}

// Discard ends the batch without applying it. After Commit it does nothing.
func (b *Batch) Discard() {
	if !b.over {
		b.end(false)
	}
}

// end releases what the batch holds.
func (b *Batch) end(committed bool) {
	b.over = true
	for _, s := range b.stages {
		s.end(committed)
		s.t.mu.Unlock()
	}
	b.stages, b.last = nil, nil
	b.kv.Close() // returns nil unless the batch was applied and is still being read, which NoSync excludes
	b.m.writer.Unlock()
}

func opName(op event.Op) string {
	switch op {
	case event.Insert:
		return "insert"
	case event.Update:
		return "update"
	case event.Delete:
		return "delete"
	case event.Truncate:
		return "truncate"
	default:
		return fmt.Sprintf("change %q", byte(op))
	}
}
