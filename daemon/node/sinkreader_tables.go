package node

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/views"
)

// tableCache compiles views with the stored definitions of tables. It is safe for concurrent use.
type tableCache struct {
	store  control.Store
	maxAge time.Duration // views that are compiled within this time share one reading

	mu       sync.Mutex
	registry *schemas.Registry
	read     time.Time
}

func (c *tableCache) open(ctx context.Context) (*schemas.Registry, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.registry == nil || time.Since(c.read) >= c.maxAge {
		registry, err := schemas.Open(ctx, c.store)
		if err != nil {
			return nil, err
		}
		c.registry, c.read = registry, time.Now()
	}
	return c.registry, nil
}

// expire makes the next compilation read the definitions again.
func (c *tableCache) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.registry = nil
}

// compile compiles a definition with the tables that give it the hash and the rules of a generation; any for the zero
// Info. A view may be paused with earlier definitions of its tables, or have followed renames, so it also tries the
// accepted definitions and names.
func (c *tableCache) compile(ctx context.Context, def *views.Definition, built sink.Info) (*views.View, error) {
	registry, err := c.open(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNoTables, err)
	}
	compiled, err := compileBuilt(def, nil, catalogOf(registry, nil), built)
	if err == nil {
		return compiled, nil
	}
	text, ok, readErr := c.store.Get(ctx, shared.KeyAccepted+def.Name)
	if readErr != nil {
		return nil, fmt.Errorf("%w: %w", errNoTables, readErr)
	}
	if !ok {
		return nil, err
	}
	var accepted shared.Acceptance
	if err := jsonrecord.Decode(text, jsonrecord.First, &accepted); err != nil {
		return nil, fmt.Errorf("%s: %w", shared.KeyAccepted+def.Name, err)
	}
	if compiled, err = compileBuilt(def, accepted.Aliases, catalogOf(registry, accepted.Tables), built); err == nil {
		return compiled, nil
	}
	return compileBuilt(def, accepted.Aliases, catalogOf(registry, accepted.Next), built)
}

// catalogOf returns one definition for each name of a table: the one in ids, or else the newest.
func catalogOf(registry *schemas.Registry, ids map[uint32]uint32) []*row.Schema {
	byName := map[string]*row.Schema{}
	for _, s := range registry.Tables() {
		_, replaced := ids[s.OID]
		if other := byName[s.QualifiedName()]; !replaced && (other == nil || other.ID < s.ID) {
			byName[s.QualifiedName()] = s
		}
	}
	for _, id := range ids {
		if s, ok := registry.Schema(id); ok {
			byName[s.QualifiedName()] = s
		}
	}
	return slices.SortedFunc(maps.Values(byName), func(a, b *row.Schema) int { return cmp.Compare(a.OID, b.OID) })
}

func compileBuilt(def *views.Definition, names views.Names, tables []*row.Schema, built sink.Info) (*views.View, error) {
	v, err := compileWith(def.After(views.Precedent{Names: names}), tables, built.Hash)
	if err == nil && built.Hash != "" && !views.SameRules(v.Binding(), built.Binding) {
		return nil, fmt.Errorf("view %s compares values by other rules than its documents were built with", def.Name)
	}
	return v, err
}

func compileWith(def *views.Definition, tables []*row.Schema, hash string) (*views.View, error) {
	list, err := views.Compile([]*views.Definition{def}, tables)
	if err != nil {
		return nil, err
	}
	if hash == "" || list[0].Hash() == hash {
		return list[0], nil
	}
	return nil, fmt.Errorf("view %s compiles to hash %s, and its documents have %s", def.Name, list[0].Hash(), hash)
}
