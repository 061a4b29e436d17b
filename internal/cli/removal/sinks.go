package removal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/audit"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/engine"
	"github.com/lanternist/lanternist/internal/engine/sinks"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/search"
)

// errNameless means that the deployment's name in the sinks is unknown, because neither a record nor Postgres is
// available.
var errNameless = errors.New("which documents belong to this deployment is known when Postgres answers")

// onSearch calls do with a client of the cluster, and closes the client.
func (r *Remover) onSearch(ctx context.Context, do func(context.Context, *search.Client) error) error {
	client, err := sinks.SearchClient(r.cfg, nil)
	if err != nil {
		return err
	}
	return errors.Join(do(ctx, client), client.Close(ctx))
}

// lookSearch finds the deployment's indices.
func (r *Remover) lookSearch(ctx context.Context) {
	if r.cfg.Elasticsearch == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, engine.CheckTimeout)
	defer cancel()
	err := r.onSearch(ctx, func(ctx context.Context, client *search.Client) error {
		if len(r.names) == 0 {
			return errNameless
		}
		holdings, err := client.Holdings(ctx)
		if err != nil {
			return err
		}
		var others []string
		for _, h := range holdings {
			if !r.owns(h.Deployment, h.Epoch, h.View) {
				others = append(others, h.Index+" of "+deploymentText(h.Deployment))
				continue
			}
			r.remove("Elasticsearch", "index "+h.Index+" with its aliases", func(ctx context.Context) error {
				return r.onSearch(ctx, func(ctx context.Context, client *search.Client) error { return client.DeleteIndex(ctx, h.Index) })
			})
		}
		r.keepOthers("indices in Elasticsearch", others)
		return r.lookAudit(ctx, client)
	})
	if err != nil {
		r.unreachable("Elasticsearch", err)
	}
}

// lookAudit finds the audit index.
func (r *Remover) lookAudit(ctx context.Context, client *search.Client) error {
	if r.cfg.Events.Audit == nil {
		return nil
	}
	c := engine.AuditConfig(r.cfg.Events.Audit)
	index := audit.New(c, audit.Parts{Client: client})
	held, err := index.Held(ctx)
	if err != nil || len(held) == 0 {
		return err
	}
	others, err := index.Others(ctx, event.Source{SystemID: r.source.SystemID, Database: r.source.Database})
	if err != nil {
		return err
	}
	what := "audit index " + strings.Join(held, ", ")
	if others {
		r.keep("%s: it has events of another database, too", what)
		return nil
	}
	r.remove("Elasticsearch", what, func(ctx context.Context) error {
		return r.onSearch(ctx, func(ctx context.Context, client *search.Client) error {
			return audit.New(c, audit.Parts{Client: client}).Delete(ctx)
		})
	})
	return nil
}

// onCache calls do with a client of Redis, and closes the client.
func (r *Remover) onCache(ctx context.Context, do func(context.Context, *cache.Client) error) error {
	client, err := sinks.CacheClient(r.cfg, nil, engine.Quiet)
	if err != nil {
		return err
	}
	return errors.Join(do(ctx, client), client.Close())
}

// lookCache finds the deployment's keys.
func (r *Remover) lookCache(ctx context.Context) {
	if r.cfg.Redis == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, engine.CheckTimeout)
	defer cancel()
	err := r.onCache(ctx, func(ctx context.Context, client *cache.Client) error {
		if len(r.names) == 0 {
			return errNameless
		}
		holdings, err := client.Holdings(ctx)
		if err != nil {
			return err
		}
		var others []string
		for _, h := range holdings {
			others = append(others, r.lookKeys(h)...)
		}
		r.keepOthers("keys in Redis", others)
		return nil
	})
	if err != nil {
		r.unreachable("Redis", err)
	}
}

// lookKeys finds the generations of a view that belong to this deployment, and returns descriptions of the others.
func (r *Remover) lookKeys(h cache.Holding) (others []string) {
	var ours, begun []int
	for _, g := range h.Generations {
		switch {
		case g.Hash == "":
			begun = append(begun, g.Number) // its removal has begun
		case r.owns(g.Deployment, g.Epoch, h.View):
			ours = append(ours, g.Number)
		default:
			others = append(others, fmt.Sprintf("view %s of %s", h.View, deploymentText(g.Deployment)))
		}
	}
	if len(others) == 0 {
		ours = append(ours, begun...)
	}
	if len(ours) == 0 {
		return others
	}
	slices.Sort(ours)
	r.remove("Redis", "keys "+*r.cfg.Redis.Prefix+"{"+h.View+"}:*", func(ctx context.Context) error {
		return r.onCache(ctx, func(ctx context.Context, client *cache.Client) error {
			return client.DeleteGenerations(ctx, h.View, ours)
		})
	})
	return others
}

// othersShown is the largest number of things of other deployments that are printed.
const othersShown = 5

func (r *Remover) keepOthers(what string, others []string) {
	if len(others) == 0 {
		return
	}
	shown := strings.Join(others[:min(len(others), othersShown)], ", ")
	if more := len(others) - othersShown; more > 0 {
		shown += fmt.Sprintf(", and %d more", more)
	}
	r.keep("%s of other deployments: %s", what, shown)
}

func deploymentText(name string) string {
	if name == "" {
		return "an unknown deployment"
	}
	return "deployment " + name
}
