package mirror

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/jackc/pglogrepl"
)

// loading is what is kept in memory of a table that is not complete. The table's mu guards it.
type loading struct {
	// point is the newest consistent point of the rows loaded so far, 0 before the first.
	point pglogrepl.LSN
	// newest is point, or the largest LSN when it is not known what an earlier process has loaded.
	newest pglogrepl.LSN
	// past maps each former key of a row with unchanged values to the keys that the row may have now. An entry may be
	// out of date, so the row's lineage must be checked.
	past map[string][]string
	// watches get each key that the stream changes.
	watches []*watch
}

// watch collects the keys that the stream changes while a Bulk writes its files.
type watch struct{ keys []string }

func newLoading() *loading {
	return &loading{past: map[string][]string{}}
}

// restoreLoading returns the loading of a table whose load an earlier process began.
func restoreLoading(m *Mirror, oid uint32) (*loading, error) {
	l := &loading{newest: math.MaxUint64, past: map[string][]string{}}
	it, err := m.db.Iterate(bounds(spaceUnfilled, oid))
	if err != nil {
		return nil, err
	}
	for it.First(); it.Valid(); it.Next() {
		line, err := decodeLineage(it.Value())
		if err != nil {
			return nil, closeWith(it, err)
		}
		l.addFormerKeys(line, string(it.Key()[prefixLen:]))
	}
	return l, it.Close()
}

// noteChange notes that the stream changes the row under key k.
func (l *loading) noteChange(k []byte) {
	for _, w := range l.watches {
		w.keys = append(w.keys, string(k))
	}
}

// addFormerKeys maps each former key in the lineage to key k in past.
func (l *loading) addFormerKeys(line formerKeys, k string) {
	for _, st := range line.stays {
		if !slices.Contains(l.past[st.key], k) {
			l.past[st.key] = append(l.past[st.key], k)
		}
	}
}

// stagedLoad is what a stage holds besides rows while its table is loading.
type stagedLoad struct {
	tombstones map[string]pglogrepl.LSN
	lineages   map[string]formerKeys // changed by this stage; a removed one has from == dropped
	cleared    bool                  // the tombstones and lineages in the database are hidden
}

// dropped is the from of a lineage that was removed. No transaction has this commit LSN.
const dropped = pglogrepl.LSN(math.MaxUint64)

func newStagedLoad() *stagedLoad {
	return &stagedLoad{tombstones: map[string]pglogrepl.LSN{}, lineages: map[string]formerKeys{}}
}

// tombstone returns the commit LSN of the last transaction that removed the row under key k, or 0.
func (s *stage) tombstone(k []byte) (pglogrepl.LSN, error) {
	if lsn, ok := s.load.tombstones[string(k)]; ok || s.load.cleared {
		return lsn, nil
	}
	v, err := readValue(s.m.db, spaceKey(spaceTombstone, s.t.oid, k))
	if err != nil || v == nil {
		return 0, err
	}
	if len(v) != 8 {
		return 0, fmt.Errorf("%w: tombstone of %s", ErrCorrupt, printKey(k))
	}
	return pglogrepl.LSN(binary.BigEndian.Uint64(v)), nil
}

func (s *stage) setTombstone(k []byte, lsn pglogrepl.LSN) error {
	s.load.tombstones[string(k)] = lsn
	return s.kv.Set(spaceKey(spaceTombstone, s.t.oid, k), binary.BigEndian.AppendUint64(nil, uint64(lsn)), nil)
}

// formerKeys returns the lineage of the row under key k, if it has one. Only rows with unchanged values do.
func (s *stage) formerKeys(k []byte) (formerKeys, bool, error) {
	if line, ok := s.load.lineages[string(k)]; ok || s.load.cleared {
		return line, ok && line.from != dropped, nil
	}
	v, err := readValue(s.m.db, spaceKey(spaceUnfilled, s.t.oid, k))
	if err != nil || v == nil {
		return formerKeys{}, false, err
	}
	line, err := decodeLineage(v)
	return line, err == nil, err
}

func (s *stage) setLineage(k []byte, line formerKeys) error {
	s.load.lineages[string(k)] = line
	s.t.load.addFormerKeys(line, string(k))
	return s.kv.Set(spaceKey(spaceUnfilled, s.t.oid, k), line.append(nil), nil)
}

func (s *stage) dropLineage(k []byte) error {
	s.load.lineages[string(k)] = formerKeys{from: dropped}
	return s.kv.Delete(spaceKey(spaceUnfilled, s.t.oid, k), nil)
}

// lineageOf returns the lineage of old, the row under key k. A row that has all its values has no stored lineage. It
// may still lack the value of a newer column; then it has had its key since it was written.
func (s *stage) lineageOf(k []byte, old stored) (formerKeys, error) {
	line, ok, err := s.formerKeys(k)
	if err == nil && !ok {
		line = formerKeys{from: old.lsn}
	}
	return line, err
}

// replace is put for a table that is being loaded: it also updates the lineage. line is that of rec, if rec has
// unchanged values.
func (s *stage) replace(p *plan, k []byte, old stored, found bool, rec stored, line formerKeys) error {
	if err := s.put(p, k, old, found, rec); err != nil {
		return err
	}
	if rec.row.HasUnchanged() {
		return s.setLineage(k, line)
	}
	if found && old.row.HasUnchanged() {
		return s.dropLineage(k)
	}
	return nil
}

// removeWithTombstone is remove for a table that is being loaded. It leaves a tombstone, so that snapshots from before
// the removal do not bring the row back.
func (s *stage) removeWithTombstone(k []byte, old stored, found bool, lsn pglogrepl.LSN) error {
	if found {
		if err := s.remove(k, old); err != nil {
			return err
		}
		if old.row.HasUnchanged() {
			if err := s.dropLineage(k); err != nil {
				return err
			}
		}
	}
	return s.setTombstone(k, lsn)
}
