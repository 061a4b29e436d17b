package daemon

import (
	"context"
	"slices"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/schemas/listing"
)

// StoredCatalog is an httpapi.Catalog of the tables as the last daemon left them. It lacks the event types of views,
// which need the source.
type StoredCatalog struct {
	cfg        *config.Config
	registry   *schemas.Registry
	registered []*row.Schema
	captured   []*row.Schema // of these
}

// ReadCatalog reads the catalog from the control store. It is empty if nothing has run yet.
func ReadCatalog(ctx context.Context, cfg *config.Config) (c StoredCatalog, err error) {
	if !stores.Exist(cfg) {
		return StoredCatalog{cfg: cfg}, nil
	}
	err = stores.With(ctx, cfg, stores.Registry, func(s *stores.Stores) (err error) {
		c, err = newStoredCatalog(ctx, cfg, s)
		return err
	})
	return c, err
}

func newStoredCatalog(ctx context.Context, cfg *config.Config, s *stores.Stores) (StoredCatalog, error) {
	since, err := ingest.CapturedSince(ctx, s.Control)
	registered := s.Registry.Tables()
	return StoredCatalog{cfg, s.Registry, registered, slices.DeleteFunc(slices.Clone(registered), func(t *row.Schema) bool {
		_, captured := since[t.OID]
		return !captured || isLedger(t)
	})}, err
}

// TableSchemas implements httpapi.Catalog. It leaves out the tables of folds, which have no events.
func (c StoredCatalog) TableSchemas() []wire.TableSchema { return c.describe(nil) }

// TablesWithFolds returns the captured tables and those of the declared folds, as a daemon lists them.
func (c StoredCatalog) TablesWithFolds() ([]wire.TableSchema, error) {
	declared, err := events.LoadContracts(c.cfg)
	if err != nil {
		return nil, diag.BadInput(err)
	}
	all, err := events.DeclaredFolds(c.cfg, declared, nil)
	if err != nil {
		return nil, diag.BadInput(err)
	}
	return c.describe(all), nil
}

func (c StoredCatalog) describe(declared []*envelopes.Fold) []wire.TableSchema {
	tables := []wire.TableSchema{}
	for _, s := range c.registered {
		if slices.Contains(c.captured, s) || folds.Of(declared, s) != nil {
			tables = append(tables, describeTable(c.registry, s))
		}
	}
	return tables
}

// EventTypes implements httpapi.Catalog.
func (c StoredCatalog) EventTypes() ([]listing.Entry, error) {
	declared, err := events.LoadContracts(c.cfg)
	if err != nil {
		return nil, err
	}
	derived, err := events.DerivedTypes(c.cfg, c.registry, c.captured)
	return listing.Join(listing.Declared(declared), derived, listing.BuiltIn()), err
}

// LoadConsumers returns the configured consumers, without a daemon.
func LoadConsumers(cfg *config.Config) (*consumers.Set, error) {
	registry, err := events.LoadContracts(cfg)
	if err != nil {
		return nil, diag.BadInput(err)
	}
	set, err := events.NewConsumers(cfg, registry)
	if err != nil {
		return nil, diag.BadInput(err)
	}
	return set, nil
}
