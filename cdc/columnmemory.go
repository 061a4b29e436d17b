package cdc

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
)

// ColumnMemory remembers which columns are withheld: those of Config.ExcludeColumns, and those that a column list of
// the publication leaves out. They then stay withheld after a rename, and after the list is lost. The zero value
// remembers nothing yet. It is safe for concurrent use.
type ColumnMemory struct {
	mu     sync.Mutex
	state  columnState
	save   func(context.Context, []byte) error // nil before SaveWith
	stored []byte                              // the state as save last got it
	log    *slog.Logger                        // nil before LogTo
	recent recentExclusions
}

// columnFormat is the version of the stored form of columnState.
const columnFormat = 1

// columnState is what a ColumnMemory stores.
type columnState struct {
	Format int `json:"format"`
	// Excluded has, for each entry of Config.ExcludeColumns, the columns that it has matched.
	Excluded map[string][]excludedColumn `json:"excluded,omitempty"`
	// Originals has the tables of those columns as they were last seen; nil before that.
	Originals *originalTables `json:"originals,omitempty"`
	// Lists has the column lists of the publication, by the OIDs of their tables.
	Lists map[uint32]columnList `json:"lists,omitempty"`
}

// ReadColumnMemory returns the memory whose state was passed to the function of SaveWith.
func ReadColumnMemory(stored []byte) (*ColumnMemory, error) {
	m := &ColumnMemory{stored: bytes.Clone(stored)}
	if err := jsonrecord.Decode(stored, columnFormat, &m.state); err != nil {
		return nil, fmt.Errorf("read withheld columns: %w", err)
	}
	if m.state.Format < columnFormat {
		return nil, errors.New("read withheld columns: they have no format")
	}
	return m, nil
}

// SaveWith calls save with the state now, and whenever it changes. save must make it durable.
func (m *ColumnMemory) SaveWith(ctx context.Context, save func(context.Context, []byte) error) error {
	return m.update(ctx, func(*columnState) { m.save = save })
}

// Saved returns the state that was last saved by the function passed to SaveWith, or nil if that is not known.
func (m *ColumnMemory) Saved() []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	return bytes.Clone(m.stored)
}

// LogTo makes the memory log each column that is excluded because its table is a copy, when it is first found.
func (m *ColumnMemory) LogTo(log *slog.Logger) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.log = log
}

// cloneExcluded returns a memory with the same excluded columns, whose changes are neither stored nor logged.
func (m *ColumnMemory) cloneExcluded() *ColumnMemory {
	clone := &ColumnMemory{state: columnState{Excluded: map[string][]excludedColumn{}}}
	m.read(func(state *columnState) {
		clone.state.Originals = state.Originals
		for id, columns := range state.Excluded {
			for _, c := range columns {
				c.Names, c.TableNames = slices.Clone(c.Names), slices.Clone(c.TableNames)
				clone.state.Excluded[id] = append(clone.state.Excluded[id], c)
			}
		}
	})
	return clone
}

// update calls change with the state, and saves the result if it differs from what is stored.
func (m *ColumnMemory) update(ctx context.Context, change func(*columnState)) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state.Excluded == nil {
		m.state.Excluded = map[string][]excludedColumn{}
	}
	if m.state.Lists == nil {
		m.state.Lists = map[uint32]columnList{}
	}
	m.state.Format = columnFormat
	change(&m.state)
	if m.save == nil {
		return nil
	}
	text, err := json.Marshal(m.state)
	if err == nil && !bytes.Equal(text, m.stored) {
		m.stored = nil // a failed write may still have changed the stored state
		err = m.save(ctx, text)
	}
	if err != nil {
		return fmt.Errorf("write withheld columns: %w", err)
	}
	m.stored = text
	return nil
}

// read calls f with the state, which f must not change or keep.
func (m *ColumnMemory) read(f func(*columnState)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f(&m.state)
}

// memory returns Config.Columns, or an empty memory for one use.
func (c Config) memory() *ColumnMemory {
	if c.Columns == nil {
		return &ColumnMemory{}
	}
	return c.Columns
}

// capturedDefinitions is like loadDefinitions, but leaves out the withheld columns.
func capturedDefinitions(ctx context.Context, conn *pgx.Conn, cfg Config, oids []uint32) (map[uint32]*row.Schema, error) {
	definitions, err := loadDefinitions(ctx, conn, cfg.Publication, oids)
	if err != nil {
		return nil, err
	}
	// Lists and exclusions are read after the definitions, so that they cover every column of the definitions.
	lists, err := loadColumnLists(ctx, conn, cfg, oids)
	if err != nil {
		return nil, err
	}
	excluded, err := exclusionsFor(ctx, conn, cfg, oids, definitions)
	if err != nil {
		return nil, err
	}
	for oid, s := range definitions {
		if list, ok := lists[oid]; ok {
			s = withoutColumns(s, false, func(c *row.Column) bool { return !slices.Contains(list.Numbers, c.Number) })
		}
		if definitions[oid] = excluded.of(oid, s.Namespace, s.Name).apply(s); len(definitions[oid].Columns) == 0 {
			delete(definitions, oid)
		}
	}
	return definitions, loadHeirs(ctx, conn, definitions)
}

// withoutColumns returns a definition in which some columns are unsent. It has no key if one of them is in the key.
func withoutColumns(s *row.Schema, excluded bool, withheld func(*row.Column) bool) *row.Schema {
	rest := *s
	rest.Columns, rest.Unsent = nil, slices.Clone(s.Unsent)
	for i := range s.Columns {
		if c := &s.Columns[i]; withheld(c) {
			rest.Unsent = append(rest.Unsent, row.Unsent{Name: c.Name, Number: c.Number, Excluded: excluded})
		} else {
			rest.Columns = append(rest.Columns, *c)
		}
	}
	var key []int16
	for _, i := range s.Key {
		key = append(key, s.Columns[i].Number)
	}
	rest.Key = indexesOf(key, rest.Columns)
	return &rest
}
