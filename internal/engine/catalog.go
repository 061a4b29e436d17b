package engine

import (
	"context"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/ingest"
	"github.com/lanternist/lanternist/row"
)

// catalog reads the definitions of tables in the source.
type catalog interface {
	// load reads and registers the definitions of the named tables.
	load(ctx context.Context, names []string) ([]*row.Schema, error)
	// existing returns those of the tables that the source still has.
	existing(ctx context.Context, tables []*row.Schema) ([]*row.Schema, error)
}

// sourceCatalog is the catalog of a deployment's Postgres.
type sourceCatalog struct{ *Deployment }

func (c sourceCatalog) load(ctx context.Context, names []string) ([]*row.Schema, error) {
	return ingest.LoadCatalog(ctx, c.sourceConfig(), c.Registry, names)
}

func (c sourceCatalog) existing(ctx context.Context, tables []*row.Schema) (found []*row.Schema, err error) {
	if len(tables) == 0 {
		return nil, nil
	}
	conn, err := cdc.Connect(ctx, c.sourceConfig())
	if err != nil {
		return nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	for _, s := range tables {
		now, err := cdc.LoadCatalog(ctx, conn, cdc.TableNames([]*row.Schema{s}))
		if err == nil && len(now) == 1 && now[0].OID == s.OID {
			found = append(found, s)
		} else if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
	}
	return found, nil
}
