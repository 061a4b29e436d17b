package mirror

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// With a deferrable key, two rows may have the same key within a transaction: UPDATE t SET id = 3 - id moves row 1 to
// key 2 before row 2 leaves it. The mirror stores one row per key, so the batch keeps the displaced row in memory until
// a later change has it as its old row. Only tables with REPLICA IDENTITY FULL can have such a key, and their changes
// include the whole old row.

// displaced is a row whose key another row has taken.
type displaced struct {
	stored
	plan *plan // of the columns that the row is in
}

// errDisplaced: a batch has ended, and two rows still have the same key.
var errDisplaced = errors.New("two rows have the same key")

// tracksKeys reports whether, by its definition, the table may have two rows with one key within a transaction.
func tracksKeys(s *row.Schema) bool { return s.Identity == 'f' && !s.Partitioned }

// displace keeps old, the row under key k, in memory, because another row is about to replace it.
func (s *stage) displace(p *plan, k []byte, old stored) error {
	mp, err := s.t.mapping(old.schema, p.schema)
	if err != nil {
		return err
	}
	if mp != nil {
		old.row = s.arena.keep(mp.convert(s.arena.take(mp.convertRoom(old.row)), old.row))
		old.schema = p.schema.ID
	}
	if s.displaced == nil {
		s.displaced = map[string][]displaced{}
	}
	s.displaced[string(k)] = append(s.displaced[string(k)], displaced{old, p})
	return nil
}

// takeDisplaced removes and returns the displaced row under key k that the event changes or deletes, if there is one.
func (s *stage) takeDisplaced(k []byte, ev *event.Event) (stored, bool) {
	rows := s.displaced[string(k)]
	for i, r := range rows {
		if bytes.Equal(r.row, ev.Before) && newMapping(r.plan.schema, ev.Schema) == nil {
			s.setDisplaced(k, append(rows[:i:i], rows[i+1:]...))
			return r.stored, true
		}
	}
	return stored{}, false
}

// restoreDisplaced stores the last displaced row under key k again, after the row that displaced it has left.
func (s *stage) restoreDisplaced(k []byte) error {
	rows := s.displaced[string(k)]
	if len(rows) == 0 {
		return nil
	}
	last := rows[len(rows)-1]
	s.setDisplaced(k, rows[:len(rows)-1])
	return s.put(last.plan, k, stored{}, false, last.stored)
}

func (s *stage) setDisplaced(k []byte, rows []displaced) {
	if len(rows) == 0 {
		delete(s.displaced, string(k))
		return
	}
	s.displaced[string(k)] = rows
}

// settleDisplaced stops following the table if two rows still have the same key at the end of the batch. Either the
// transaction continues in another batch or, if whole is true, one of the rows is stale.
func (s *stage) settleDisplaced(whole bool) {
	why := errDisplaced
	if whole {
		why = fmt.Errorf("%w: %w", errDisplaced, errStaleKey)
	}
	for k := range s.displaced {
		if !s.hasFailed() {
			s.stopFollowing(fmt.Errorf("%w: %s", why, printKey([]byte(k))))
		}
		return
	}
}

// The functions below are for tables that are being loaded. There, the row that had a key before the transaction may
// not be loaded yet. A snapshot will load it, unless the key has a tombstone. So any change of that row sets a
// tombstone. A row that got the key within the transaction sets none when it leaves the key.

// takeKey stores rec under key k, which rec gets in its transaction. old is the row under k, if found.
func (s *stage) takeKey(p *plan, k []byte, old stored, found bool, rec stored, line formerKeys) error {
	switch {
	case !found:
		return s.replace(p, k, old, found, rec, line)
	case s.newer(old, rec.lsn):
		return nil
	case !tracksKeys(p.schema):
		return s.replace(p, k, old, found, rec, line)
	case old.row.HasUnchanged(): // it predates REPLICA IDENTITY FULL, so no change can be matched with it
		return fmt.Errorf("%w: row %s, whose key another row has taken", ErrUnknownValue, printKey(k))
	}
	if old.lsn < rec.lsn { // it had the key before the transaction, and the batch keeps it
		if err := s.setTombstone(k, rec.lsn); err != nil {
			return err
		}
	}
	if err := s.displace(p, k, old); err != nil {
		return err
	}
	return s.replace(p, k, old, found, rec, line)
}

// leaveKey removes the event's old row, before, from key k at commit LSN lsn. old is the row under k, if
// found.
func (s *stage) leaveKey(p *plan, k []byte, before row.Row, old stored, found bool, lsn pglogrepl.LSN) error {
	if !tracksKeys(p.schema) || !found || old.lsn < lsn {
		return s.removeWithTombstone(k, old, found, lsn)
	}
	switch mp, err := s.t.mapping(old.schema, p.schema); { // a new label changes the definition, but not its columns
	case err != nil:
		return err
	case mp != nil: // Postgres refuses to change the columns of a table in which two rows have the same key
		return s.removeWithTombstone(k, old, found, lsn)
	case !bytes.Equal(old.row, before): // old has taken the key from the row, which is not loaded yet
		return s.setTombstone(k, lsn)
	default:
		return errors.Join(s.remove(k, old), s.restoreDisplaced(k))
	}
}

// sharesKey reports whether two rows have key k now: old, which got it in a partly applied transaction, and the row in
// the snapshot at point.
func (s *stage) sharesKey(k []byte, old stored, point pglogrepl.LSN) (bool, error) {
	if !s.m.isPartial(old.lsn) {
		return false, nil
	}
	schema, err := s.m.schema(old.schema)
	if err != nil || !tracksKeys(schema) {
		return false, err
	}
	left, err := s.tombstone(k)
	return left < point, err
}

// loadedLSN returns the LSN with which the rows of a snapshot at point are stored. A transaction may commit exactly at
// point, and is then not in the snapshot. If two rows can share a key, loaded rows must not look like rows of that
// transaction. So they get point-1, where no transaction commits, because log records are aligned.
func loadedLSN(s *row.Schema, point pglogrepl.LSN) pglogrepl.LSN {
	if tracksKeys(s) {
		return point - 1
	}
	return point
}
