package ingest

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/control"
)

// keyPartition, the OID of a table and that of a partition are the key of an unseen partition.
const keyPartition = "ingest/partition/"

func partitionKey(table, partition uint32) string {
	return fmt.Sprintf("%s%d/%d", keyPartition, table, partition)
}

// unknownColumns is listed like a partition. It stands for rows whose columns could not be numbered, because no check
// has seen their names. Only a comparison shows which value belongs to which column.
const unknownColumns = 0

// unseenChanges finds partitions and names of columns that come and go between two checks of the catalog. Only the
// stream shows them. All maps are by the OID of a table.
type unseenChanges struct {
	mu     sync.Mutex
	known  map[uint32]map[uint32]uint32 // a check has seen them; nil before open
	unseen map[uint32][]uint32          // only the stream has named them; they are stored
	// compared is a position before which unknownColumns needs no further comparison.
	compared map[uint32]pglogrepl.LSN
}

func (s *unseenChanges) open(ctx context.Context, store control.Store, shapes map[uint32]*cdc.Shape) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known, s.unseen, s.compared = map[uint32]map[uint32]uint32{}, map[uint32][]uint32{}, map[uint32]pglogrepl.LSN{}
	for oid, shape := range shapes {
		s.known[oid] = maps.Clone(shape.Partitions)
	}
	return store.List(ctx, keyPartition, func(key string, _ []byte) error {
		var table, partition uint32
		_, err := fmt.Sscanf(key, keyPartition+"%d/%d", &table, &partition)
		s.unseen[table] = append(s.unseen[table], partition)
		return wrapped(key, err)
	})
}

// noteUnseen stores the unseen partitions and columns of changes, before these are journaled.
func (p *Pump) noteUnseen(ctx context.Context, txs []cdc.Transaction) error {
	for i := range txs {
		for k := range txs[i].Changes {
			c := &txs[i].Changes[k]
			if c.Schema == nil || c.Partition == 0 && c.Schema.Width > 0 || !p.captures.Load().has(c.Schema, txs[i].CommitLSN) {
				continue
			}
			added, err := p.unseen.add(ctx, p.control, c, txs[i].CommitLSN)
			if err != nil {
				return err
			}
			if added {
				p.look()
			}
		}
	}
	return nil
}

func (s *unseenChanges) add(ctx context.Context, store control.Store, c *cdc.Change, at pglogrepl.LSN) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	table, partition := c.Schema.OID, c.Partition
	if c.Schema.Width == 0 && at >= s.compared[table] {
		partition = unknownColumns // the comparison includes all partitions
	} else if partition == 0 {
		return false, nil
	}
	if _, known := s.known[table][partition]; known || s.known == nil || slices.Contains(s.unseen[table], partition) {
		return false, nil
	}
	s.unseen[table] = append(s.unseen[table], partition)
	return true, wrapped("write a new partition", store.Put(ctx, partitionKey(table, partition), []byte("1")))
}

// list returns the unseen partitions. If a later read of the catalog lacks one, it has left its table.
func (s *unseenChanges) list() map[uint32][]uint32 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.unseen)
}

// settle records that a check at a position has dealt with a shape, and with what list has returned for its table.
func (s *unseenChanges) settle(ctx context.Context, store control.Store, shape *cdc.Shape, listed []uint32, at pglogrepl.LSN) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	table := shape.Definition.OID
	if s.known[table] == nil {
		s.known[table] = maps.Clone(shape.Partitions)
	}
	maps.Copy(s.known[table], shape.Partitions)
	for _, partition := range listed {
		if err := store.Delete(ctx, partitionKey(table, partition)); err != nil {
			return fmt.Errorf("delete a new partition: %w", err)
		}
		s.unseen[table] = s.unseen[table][1:]
		if partition == unknownColumns {
			s.compared[table] = at
		}
	}
	return nil
}

// forget removes the known partitions of a table, when the stream has passed the removal of some.
func (s *unseenChanges) forget(table uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.known, table)
}
