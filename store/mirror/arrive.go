package mirror

import (
	"bytes"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/keyvalue"
	"github.com/lanternist/lanternist/internal/row"
)

// This file applies the stream's changes to a table that is being loaded. A change with commit LSN p may find its row
// missing, because no snapshot has loaded it yet. Or the row comes from a snapshot with consistent point S. If p < S,
// the row already has the change and is left alone.

func (s *stage) loadingInsert(p *plan, k []byte, old stored, found bool, rec stored) error {
	s.t.load.noteChange(k)
	return s.takeKey(p, k, old, found, rec, formerKeys{from: rec.lsn})
}

// loadingDelete deletes the row that had key k. before is that row as the event has it.
func (s *stage) loadingDelete(p *plan, k []byte, before row.Row, old stored, found bool, lsn pglogrepl.LSN) error {
	s.t.load.noteChange(k)
	if found && s.newer(old, lsn) {
		return nil
	}
	return s.leaveKey(p, k, before, old, found, lsn)
}

func (s *stage) loadingUpdate(p *plan, oldKey, newKey []byte, before row.Row, old stored, found bool, rec stored) error {
	s.t.load.noteChange(newKey)
	mayShare := found && tracksKeys(p.schema) && old.lsn == rec.lsn // old may be another row with this key
	if mayShare || !bytes.Equal(oldKey, newKey) {
		return s.loadingMove(p, oldKey, newKey, before, old, found, rec)
	}
	if found && s.newer(old, rec.lsn) {
		return nil
	}
	line, err := s.lineageFor(newKey, old, found, rec)
	if err != nil {
		return err
	}
	if tracksKeys(p.schema) { // see takeKey
		if err := s.setTombstone(newKey, rec.lsn); err != nil {
			return err
		}
	}
	return s.replace(p, newKey, old, found, rec, line)
}

// lineageFor returns the lineage that a row had under its old key k, before it was updated to rec.
func (s *stage) lineageFor(k []byte, old stored, found bool, rec stored) (formerKeys, error) {
	switch {
	case !rec.row.HasUnchanged():
		return formerKeys{}, nil
	case !found: // the row is older than the stream, or got the key after its last tombstone
		from, err := s.tombstone(k)
		return formerKeys{from: from}, err
	default:
		return s.lineageOf(k, old)
	}
}

// loadingMove applies an update that changes the key, or that may belong to a row other than old. before is the row
// before the update.
func (s *stage) loadingMove(p *plan, oldKey, newKey []byte, before row.Row, old stored, found bool, rec stored) error {
	s.t.load.noteChange(oldKey)
	line := formerKeys{from: rec.lsn}
	if !found || !s.newer(old, rec.lsn) {
		was, err := s.lineageFor(oldKey, old, found, rec)
		if err != nil {
			return err
		}
		line = was.moved(string(oldKey), rec.lsn)
		if err := s.leaveKey(p, oldKey, before, old, found, rec.lsn); err != nil {
			return err
		}
	}
	target, found, err := s.get(newKey)
	if err != nil {
		return err
	}
	return s.takeKey(p, newKey, target, found, rec, line)
}

// truncate removes all rows.
func (s *stage) truncate(lsn pglogrepl.LSN) error {
	if s.load == nil {
		return s.clear()
	}
	s.edit().TruncatedAt = lsn
	if err := s.clearMarks(); err != nil {
		return err
	}
	if s.t.load.newest <= lsn {
		return s.clear()
	}
	return s.clearUntil(lsn)
}

// clearMarks stages the removal of tombstones and lineages. They are not needed any more: rows from snapshots before
// the TRUNCATE are ignored, and newer rows have all their values.
func (s *stage) clearMarks() error {
	for _, sp := range []space{spaceTombstone, spaceUnfilled} {
		lower, upper := bounds(sp, s.t.oid)
		if err := s.kv.DeleteRange(lower, upper, nil); err != nil {
			return err
		}
	}
	s.load = newStagedLoad()
	s.load.cleared = true
	return nil
}

// clearUntil stages the removal of the rows written at lsn or before, one by one. The other rows were loaded from a
// snapshot taken after the TRUNCATE, and stay. All rows that the batch itself has written are older.
func (s *stage) clearUntil(lsn pglogrepl.LSN) error {
	for k, i := range s.at {
		if r := s.rows[i]; r.live && r.lsn <= lsn {
			if err := s.remove([]byte(k), r.stored); err != nil {
				return err
			}
		}
	}
	if s.cleared {
		return nil
	}
	it, err := s.m.db.Iterate(bounds(spaceRow, s.t.oid))
	if err != nil {
		return err
	}
	for it.First(); it.Valid(); it.Next() {
		if err := s.clearOne(it, lsn); err != nil {
			return closeWith(it, err)
		}
	}
	return it.Close()
}

func (s *stage) clearOne(it keyvalue.Iterator, lsn pglogrepl.LSN) error {
	k := it.Key()[prefixLen:]
	if _, staged := s.at[string(k)]; staged {
		return nil
	}
	rec, err := decodeRecord(it.Value())
	if err != nil || rec.lsn > lsn {
		return err
	}
	return s.remove(k, rec)
}
