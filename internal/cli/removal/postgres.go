package removal

import (
	"context"
	"errors"
	"slices"

	"github.com/lanternist/lanternist/internal/engine"
	"github.com/lanternist/lanternist/internal/engine/sinks"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/postgres"
)

// onViews calls do with a client of the schema that has the views, and closes the client.
func (r *Remover) onViews(ctx context.Context, do func(context.Context, *postgres.Client) error) error {
	client, err := sinks.PostgresClient(r.cfg, nil, engine.Quiet)
	if err != nil {
		return err
	}
	return errors.Join(do(ctx, client), client.Close())
}

// lookViews finds the deployment's views in Postgres.
func (r *Remover) lookViews(ctx context.Context) {
	if r.cfg.Postgres == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, engine.CheckTimeout)
	defer cancel()
	schema := r.cfg.Postgres.Schema
	err := r.onViews(ctx, func(ctx context.Context, client *postgres.Client) error {
		if exists, err := client.Exists(ctx); err != nil || !exists {
			return err
		}
		if len(r.names) == 0 {
			return errNameless
		}
		holdings, err := client.Holdings(ctx)
		if err != nil {
			return err
		}
		var others []string
		for _, h := range holdings {
			foreign := func(i projectors.Info) bool { return !r.owns(i.Deployment, i.Epoch, h.View) }
			if i := slices.IndexFunc(h.Generations, foreign); i >= 0 {
				others = append(others, schema+"."+h.View+" of "+deploymentText(h.Generations[i].Deployment))
				continue
			}
			r.remove("Postgres", "view "+schema+"."+h.View+" with its tables", func(ctx context.Context) error {
				return r.onViews(ctx, func(ctx context.Context, client *postgres.Client) error { return client.Drop(ctx, h.View) })
			})
		}
		if r.keepOthers("views in Postgres", others); len(others) == 0 {
			r.remove("Postgres", "schema "+schema, func(ctx context.Context) error {
				return r.onViews(ctx, func(ctx context.Context, client *postgres.Client) error { return client.DropSchema(ctx) })
			})
		}
		return nil
	})
	if err != nil {
		r.unreachable("views in Postgres", err)
	}
}
