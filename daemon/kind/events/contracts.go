package events

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/httpapi/typegen"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/schemas/listing"
	"github.com/lanternist/lanternist/views"
)

// LoadContracts returns the declared event types. Its error holds every problem of every file.
func LoadContracts(c *config.Config) (*contracts.Registry, error) {
	read := contractsOf(c)
	return read.Types, read.Err
}

func contractsOf(c *config.Config) *config.ContractFiles {
	return c.Texts.Contracts.OrRead(c.Path(c.Events.Contracts.Dir), c.Events.Contracts.Compatibility)
}

// CheckContracts returns the errors of the declared event types. It also returns an error for each consumer that wants
// a version to which some events cannot be converted.
func CheckContracts(c *config.Config) error {
	registry, err := LoadContracts(c)
	if err != nil {
		return err
	}
	var problems []error
	for _, name := range slices.Sorted(maps.Keys(c.Events.Consumers)) {
		types := c.Events.Consumers[name].Types
		for _, typ := range slices.Sorted(maps.Keys(types)) {
			version := types[typ]
			t, err := registry.Type(typ)
			if err != nil || version == 0 {
				continue // NewConsumers checks the types of consumers
			}
			if err := t.Gives(version); err != nil {
				problems = append(problems, fmt.Errorf("consumer %s wants %s in version %d: %w", name, typ, version, err))
			}
		}
	}
	return errors.Join(problems...)
}

// DerivedTypes returns the event types that follow from tables.
func DerivedTypes(cfg *config.Config, registry *schemas.Registry, tables []*row.Schema) ([]listing.Entry, error) {
	var all []listing.Entry
	for _, s := range tables {
		entries, err := listing.Derived(sensitive.SecretsOf(cfg).Mark(registry.Versions(s.OID), registry.Lineage(s.OID)...))
		if err != nil {
			return nil, fmt.Errorf("event types of %s: %w", s.QualifiedName(), err)
		}
		all = append(all, entries...)
	}
	return all, nil
}

// ConsumedViews returns the sorted names of the views that consumers name. cfg may be nil.
func ConsumedViews(cfg *config.Config) (names []string) {
	if cfg == nil {
		return nil
	}
	for _, c := range cfg.Events.Consumers {
		if c.View != "" {
			names = append(names, c.View)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// DocumentTypes returns the event types of those views that consumers name.
func DocumentTypes(cfg *config.Config, compiled []*views.View) (all []listing.Entry, err error) {
	consumed := ConsumedViews(cfg)
	for _, view := range compiled {
		if !slices.Contains(consumed, view.Name()) {
			continue
		}
		described := typegen.Describe(view, nil)
		for _, e := range described.Events() {
			name := view.Name() + "." + e.Name
			schema, err := typegen.JSONSchema(name+", version 1", e.Data)
			if err != nil {
				return nil, fmt.Errorf("write the JSON Schema of %s: %w", name, err)
			}
			all = append(all, listing.Entry{
				Type: name, Description: e.Description, View: view.Name(), Versions: []listing.Version{{Version: 1, Schema: schema}},
			})
		}
	}
	return all, nil
}

// NewConsumers returns the configured consumers with the event types and versions that they read.
func NewConsumers(cfg *config.Config, registry *contracts.Registry) (*consumers.Set, error) {
	configs := map[string]consumers.Config{}
	for name, c := range cfg.Events.Consumers {
		if c.View != "" { // without types, the consumer's key could read all events from the API
			c.Types = map[string]int{c.View + consumers.DocumentStored: 0, c.View + consumers.DocumentRemoved: 0}
		}
		configs[name] = consumers.Config{Types: c.Types, Mode: consumers.Mode(c.Mode)}
	}
	return consumers.New(configs, registry)
}
