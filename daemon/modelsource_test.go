package daemon

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// modelRows is the number of rows in each table of the model. Their keys are 0, 1 and so on.
const modelRows = 3

// modelSource has the tables of the model. Each has the columns id, parent, x and y. Row i has the parent i.
type modelSource struct {
	mu       sync.Mutex
	tables   map[string]*row.Schema // by name without the schema
	captured map[uint32]*row.Schema // as they were when their capture began
	lastOID  uint32
}

// createTable creates a table, in place of one with the same name.
func (m *model) createTable(name string) {
	m.source.mu.Lock()
	defer m.source.mu.Unlock()
	m.source.lastOID++
	m.define(name, m.source.lastOID, "id", "parent", "x", "y")
}

// swapColumns makes the columns x and y of a table exchange their names.
func (m *model) swapColumns(name string) {
	m.source.mu.Lock()
	defer m.source.mu.Unlock()
	was := m.source.tables[name]
	m.define(name, was.OID, "id", "parent", was.Columns[3].Name, was.Columns[2].Name)
}

func (m *model) define(name string, oid uint32, columns ...string) {
	s := changedTable{}.orders(columns...)
	s.OID, s.Name = oid, name
	s, err := m.registry.Register(m.t.Context(), s)
	m.check(err)
	m.source.tables[name] = s
}

// cell returns the value of a column in a row. It differs for each table and each position of a column.
func cell(s *row.Schema, column string, i int) string {
	at := slices.IndexFunc(s.Columns, func(c row.Column) bool { return c.Name == column })
	if at < 2 {
		return fmt.Sprint(i)
	}
	return fmt.Sprintf("table %d, column %d, row %d", s.OID, at, i)
}

// matching returns the present tables that have one of the names.
func (s *modelSource) matching(names []string) ([]*row.Schema, error) {
	matches, err := cdc.Captures(names)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Values(s.tables)), func(t *row.Schema) bool { return !matches(t) }), nil
}

// capturedNow returns the captured tables.
func (s *modelSource) capturedNow() map[uint32]*row.Schema {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.captured)
}

// modelCapture is the catalog and the capture of one process. Like ingest.Tables, it changes the real mirror.
type modelCapture struct {
	*modelDaemon
	look chan struct{}

	turn  sync.Mutex // held by the method that changes something
	mu    sync.Mutex
	names []string
}

func (c *modelCapture) Load(_ context.Context, names []string) ([]*row.Schema, error) {
	return c.model.source.matching(names)
}

func (c *modelCapture) Existing(_ context.Context, tables []*row.Schema) ([]*row.Schema, error) {
	present, err := c.model.source.matching(cdc.TableNames(tables))
	return slices.DeleteFunc(tables, func(s *row.Schema) bool {
		return !slices.ContainsFunc(present, func(now *row.Schema) bool { return now.OID == s.OID })
	}), err
}

func (c *modelCapture) Names() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.names)
}

func (c *modelCapture) Look() {
	select {
	case c.look <- struct{}{}:
	default:
	}
}

func (c *modelCapture) Add(ctx context.Context, names []string) ([]*row.Schema, error) {
	c.turn.Lock()
	defer c.turn.Unlock()
	if err := c.capture(ctx, slices.Compact(slices.Sorted(slices.Values(append(c.Names(), names...))))); err != nil {
		return nil, err
	}
	return c.Load(ctx, names)
}

func (c *modelCapture) Remove(ctx context.Context, names []string) error {
	c.turn.Lock()
	defer c.turn.Unlock()
	return c.capture(ctx, slices.DeleteFunc(c.Names(), func(name string) bool { return slices.Contains(names, name) }))
}

func (c *modelCapture) Forget(_ context.Context, oid uint32) error {
	c.turn.Lock()
	defer c.turn.Unlock()
	return c.drop(oid)
}

// capture loads the tables that have one of the names, and drops those with other names.
func (c *modelCapture) capture(ctx context.Context, names []string) error {
	matches, err := cdc.Captures(names)
	if err != nil {
		return err
	}
	captured := c.model.source.capturedNow()
	for oid, s := range captured {
		if !matches(s) {
			if err := c.drop(oid); err != nil {
				return err
			}
		}
	}
	tables, err := c.Load(ctx, names)
	for _, s := range tables {
		if err == nil && captured[s.OID] == nil {
			err = c.write("capture", func() { c.model.loadTable(s) })
		}
	}
	if err == nil {
		c.mu.Lock()
		c.names = names
		c.mu.Unlock()
	}
	return err
}

func (c *modelCapture) drop(oid uint32) error {
	return c.write("release", func() {
		m := c.model
		for name, g := range m.liveGenerations() {
			if c.state.get().projector(name) != nil && slices.Contains(g.tables, oid) {
				m.t.Errorf("table %d is released while readers of %s see documents of it", oid, name)
			}
		}
		m.check(m.mirror.DropTable(oid))
		m.source.mu.Lock()
		defer m.source.mu.Unlock()
		delete(m.source.captured, oid)
	})
}

func (m *model) loadTable(s *row.Schema) {
	var rows []row.Row
	for i := range modelRows {
		var values []row.Value
		for _, c := range s.Columns {
			values = append(values, row.Value{Kind: row.Text, Text: []byte(cell(s, c.Name, i))})
		}
		rows = append(rows, row.New(values...))
	}
	const point = 1000
	m.check(m.mirror.StartLoad(s, []mirror.LoadRange{{}}))
	m.check(m.mirror.Load(s.OID, s, point, rows))
	m.check(m.mirror.FinishRange(s.OID, 0, point, modelRows))
	m.mirror.Advance(point)
	m.check(m.mirror.FinishLoad(m.t.Context(), s.OID))
	m.source.mu.Lock()
	defer m.source.mu.Unlock()
	m.source.captured[s.OID] = s
}

// watch does the work of ingest.Tables.Watch after each call of Look.
func (c *modelCapture) watch(ctx context.Context) {
	for {
		select {
		case <-c.look:
		case <-ctx.Done():
			return
		}
		c.turn.Lock()
		c.pauses.onGone(slices.DeleteFunc(c.states(), func(s ingest.TableState) bool { return s.Now != nil }))
		if err := c.capture(ctx, c.Names()); err == nil { // otherwise the process has died
			c.onTables(c.states())
		}
		c.turn.Unlock()
	}
}

func (c *modelCapture) states() (states []ingest.TableState) {
	source := &c.model.source
	source.mu.Lock()
	defer source.mu.Unlock()
	for oid, s := range source.captured {
		state := ingest.TableState{OID: oid, Name: s.QualifiedName()}
		if now := source.tables[s.Name]; now.OID == oid {
			state.Now = now
		}
		states = append(states, state)
	}
	return states
}
