package ingest

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/store/control"
)

// keyPartition, the OID of a table and that of a partition are the key of an unseen partition.
const keyPartition = "ingest/partition/"

func partitionKey(table, partition uint32) string {
	return fmt.Sprintf("%s%d/%d", keyPartition, table, partition)
}

// columnsKey is the key of unseen.columns. No partition has this OID.
func columnsKey(table uint32) string { return partitionKey(table, 0) }

// unseen is what only the stream has named of a table. The pump stores it, and the next check decides whether the table
// has missed changes.
type unseen struct {
	partitions []uint32
	// columns reports rows whose columns could not be numbered, because no check has seen their names. Only a comparison
	// shows which value belongs to which column.
	columns bool
}

// unseenChanges finds partitions and names of columns that come and go between two checks of the catalog. Only the
// stream shows them. All maps are by the OID of a table.
type unseenChanges struct {
	mu     sync.Mutex
	known  map[uint32]map[uint32]uint32 // a check has seen them; nil before open
	unseen map[uint32]unseen
	// compared is a position before which unseen columns need no further comparison.
	compared map[uint32]pglogrepl.LSN
}

func (s *unseenChanges) open(ctx context.Context, store control.Store, shapes map[uint32]*cdc.Shape) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known, s.unseen, s.compared = map[uint32]map[uint32]uint32{}, map[uint32]unseen{}, map[uint32]pglogrepl.LSN{}
	for oid, shape := range shapes {
		s.known[oid] = maps.Clone(shape.Partitions)
	}
	return store.List(ctx, keyPartition, func(key string, _ []byte) error {
		var table, partition uint32
		_, err := fmt.Sscanf(key, keyPartition+"%d/%d", &table, &partition)
		u := s.unseen[table]
		if key == columnsKey(table) {
			u.columns = true
		} else {
			u.partitions = append(u.partitions, partition)
		}
		s.unseen[table] = u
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
	table := c.Schema.OID
	u, unnumbered := s.unseen[table], c.Schema.Width == 0 && at >= s.compared[table]
	var key string
	switch _, known := s.known[table][c.Partition]; {
	case s.known == nil, unnumbered && u.columns:
		return false, nil
	case unnumbered: // the comparison includes all partitions
		u.columns, key = true, columnsKey(table)
	case c.Partition == 0, known, slices.Contains(u.partitions, c.Partition):
		return false, nil
	default:
		u.partitions, key = append(u.partitions, c.Partition), partitionKey(table, c.Partition)
	}
	s.unseen[table] = u
	return true, wrapped("write a new partition", store.Put(ctx, key, []byte("1")))
}

// list returns what is unseen. If a later read of the catalog lacks a partition, that has left its table.
func (s *unseenChanges) list() map[uint32]unseen {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.unseen)
}

// settle records that a check at a position has dealt with a shape, and with what list has returned for its table.
func (s *unseenChanges) settle(ctx context.Context, store control.Store, shape *cdc.Shape, listed unseen, at pglogrepl.LSN) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	table := shape.Definition.OID
	if s.known[table] == nil {
		s.known[table] = maps.Clone(shape.Partitions)
	}
	maps.Copy(s.known[table], shape.Partitions)
	for _, partition := range listed.partitions {
		if err := store.Delete(ctx, partitionKey(table, partition)); err != nil {
			return fmt.Errorf("delete a new partition: %w", err)
		}
		s.unseen[table] = unseen{s.unseen[table].partitions[1:], s.unseen[table].columns}
	}
	if listed.columns {
		if err := store.Delete(ctx, columnsKey(table)); err != nil {
			return fmt.Errorf("delete a new partition: %w", err)
		}
		s.unseen[table], s.compared[table] = unseen{partitions: s.unseen[table].partitions}, at
	}
	return nil
}

// forget removes the known partitions of a table, when the stream has passed the removal of some.
func (s *unseenChanges) forget(table uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.known, table)
}
