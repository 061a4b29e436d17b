package follow

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/views"
)

// Memory is what commands need of a deployment to read its files as the daemon does. It is sent as JSON, and not
// stored. The zero value knows nothing.
type Memory struct {
	Tables   Tables                `json:"tables,omitempty"`
	Views    map[string]Remembered `json:"views,omitempty"`
	Outboxes Outboxes              `json:"outboxes,omitempty"`
	Personal Personal              `json:"personal,omitzero"`
	Withheld json.RawMessage       `json:"withheld,omitempty"` // the state of a cdc.ColumnMemory; only a running daemon sets it
}

// Remembered is a deployed view.
type Remembered struct {
	views.Precedent
	Source string `json:"source"`
}

// Remember returns the memory of a deployment with some views.
func Remember(deployed []*views.View, follows bool, registry *schemas.Registry) Memory {
	m := Memory{Views: map[string]Remembered{}}
	if follows {
		m.Tables = TablesOf(registry)
	}
	for _, v := range deployed {
		if p := PrecedentOf(v, follows, registry); p.Lenient {
			m.Views[v.Name()] = Remembered{p, v.Source()}
		}
	}
	return m
}

// ReadMemory returns the memory of a deployment whose daemon does not run.
func ReadMemory(ctx context.Context, store control.Store, cfg *config.Config) (Memory, error) {
	registry, err := schemas.Open(ctx, store)
	if err != nil {
		return Memory{}, err
	}
	deployed, err := AcceptedViews(ctx, store, registry)
	return Remember(deployed, config.HealingOf(cfg).Follows, registry).WithOutboxes(cfg, registry).WithPersonal(cfg.Privacy, registry), err
}

// AcceptedViews returns the stored views as they were accepted.
func AcceptedViews(ctx context.Context, store control.Store, registry *schemas.Registry) (list []*views.View, err error) {
	err = jsonrecord.Each(ctx, store, shared.KeyAccepted, jsonrecord.First, func(_ string, a *shared.Acceptance) error {
		a.Source = views.RepairSource(a.Source)
		if v := Accepted(*a, nil, registry); v != nil {
			list = append(list, v)
		}
		return nil
	})
	return list, err
}

// WithOutboxes adds what commands need to read events.outbox.
func (m Memory) WithOutboxes(cfg *config.Config, registry *schemas.Registry) Memory {
	m.Outboxes = OutboxesOf(cfg, registry)
	return m
}

// Text returns the memory as JSON, or "" if it knows nothing.
func (m Memory) Text() string {
	if len(m.Tables) == 0 && len(m.Views) == 0 && len(m.Outboxes) == 0 && len(m.Personal.Tables) == 0 && len(m.Withheld) == 0 {
		return ""
	}
	text, _ := json.Marshal(m) // texts and numbers do not fail
	return string(text)
}

// Apply returns the definitions with their precedents.
func (m Memory) Apply(defs []*views.Definition, follows bool) []*views.Definition {
	list := slices.Clone(defs)
	for i, def := range list {
		p := m.Views[def.Name].Precedent
		p.Lenient = p.Lenient || follows
		list[i] = def.After(p)
	}
	return list
}

// Respelled returns the names of the views whose files were only corrected after renames.
func (m Memory) Respelled(compiled []*views.View, catalog []*row.Schema) (names []string) {
	for _, v := range compiled {
		was := m.Views[v.Name()]
		if len(was.Names) == 0 || was.Source == v.Source() {
			continue
		}
		defs, err := views.ParseStored(StoredFile, was.Source)
		if err != nil || len(defs) != 1 {
			continue
		}
		if earlier, err := views.Compile(m.Apply(defs, true), catalog); err == nil && v.Respells(earlier[0]) {
			names = append(names, v.Name())
		}
	}
	return names
}
