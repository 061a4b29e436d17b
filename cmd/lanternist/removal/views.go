package removal

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/projectors/sink"
)

// lookViews finds the deployment's views in Postgres.
func (r *Remover) lookViews(ctx context.Context) error {
	client, schema := r.sinks.Postgres(), r.cfg.Postgres.Schema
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
		foreign := r.lookView(h)
		if others = append(others, foreign...); len(foreign) == 0 {
			obstacles, err := client.Obstacles(ctx, h.View)
			if err != nil {
				return err
			}
			r.obstacles = append(r.obstacles, obstacles...)
		}
	}
	if r.keepOthers("views in Postgres", others); len(others) == 0 {
		r.remove("Postgres", "schema "+schema, client.DropSchema)
		return nil
	}
	copies, err := client.Copies(ctx, r.names)
	if len(copies) > 0 {
		r.keep("%s that a dump has brought into schema %s; see: lanternist remove --copies", output.Count(len(copies), "view", "views"), schema)
	}
	return err
}

// lookView finds the generations of a view that belong to this deployment, and returns descriptions of the others.
func (r *Remover) lookView(h postgres.Holding) (others []string) {
	client, name := r.sinks.Postgres(), r.cfg.Postgres.Schema+"."+h.View
	var ours []sink.Info
	for _, g := range h.Generations {
		if r.owns(g.Deployment, g.Epoch, h.View) {
			ours = append(ours, g)
		} else {
			others = append(others, name+" of "+deploymentText(g.Deployment))
		}
	}
	if len(others) == 0 {
		r.remove("Postgres", "view "+name+" with its tables", func(ctx context.Context) error { return client.Drop(ctx, h.View) })
		return nil
	}
	for _, g := range ours {
		r.remove("Postgres", fmt.Sprintf("generation %d of view %s", g.Number, name), func(ctx context.Context) error {
			return client.DeleteGeneration(ctx, h.View, g.Number)
		})
	}
	return slices.Compact(others)
}

// lookCopies finds the generations that a dump has brought into the schema of the views.
func (r *Remover) lookCopies(ctx context.Context) error {
	if r.cfg.Postgres == nil {
		return diag.BadInput(&refusedError{"--copies looks in postgres.schema, and the configuration has no postgres section"})
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	if err := errors.Join(r.onSource(ctx, r.recognizeSource), r.sinks.Open(r.cfg, daemon.Quiet)); err != nil {
		return err
	}
	client := r.sinks.Postgres()
	copies, err := client.Copies(ctx, r.names)
	if err != nil {
		return err
	}
	holdings, err := client.Holdings(ctx)
	if err != nil {
		return err
	}
	var others []string
	for _, h := range holdings {
		for _, g := range h.Generations {
			what := fmt.Sprintf("generation %d of view %s.%s", g.Number, client.Schema(), h.View)
			if postgres.Holds(copies, h.View, g.Number) {
				r.remove("Postgres", what+", a copy from "+deploymentText(g.Deployment), func(ctx context.Context) error {
					return r.removeCopy(ctx, h.View, g.Number)
				})
			} else if !r.owns(g.Deployment, g.Epoch, h.View) {
				others = append(others, what+" of "+deploymentText(g.Deployment))
			}
		}
	}
	r.keepOthers("possibly used generations", others)
	return nil
}

// removeCopy removes a generation, unless its deployment has begun to write here since it was listed.
func (r *Remover) removeCopy(ctx context.Context, view string, number int) (err error) {
	client := r.sinks.Postgres()
	if r.confirmedCopies == nil { // read once, because each removal takes away evidence about the rest
		if r.confirmedCopies, err = client.Copies(ctx, r.names); err != nil {
			return err
		}
	}
	if !postgres.Holds(r.confirmedCopies, view, number) {
		return errors.New("it is no longer a copy")
	}
	return client.DeleteGeneration(ctx, view, number)
}
