package removal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/delivery/audit"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/search"
)

// errNameless means that the deployment's name in the sinks is unknown, because neither a record nor Postgres is
// available.
var errNameless = errors.New("which documents belong to this deployment is known when Postgres answers")

// lookSinks opens the configured sinks, and finds what the deployment has in each. They stay open until Close.
func (r *Remover) lookSinks(ctx context.Context) {
	if err := r.sinks.Open(r.cfg, daemon.Quiet); err != nil {
		r.unreachable("Sinks", err)
	}
	for _, sink := range []struct {
		name, place string
		look        func(context.Context) error
	}{{sinks.Search, "Elasticsearch", r.lookSearch}, {sinks.Cache, "Redis", r.lookCache}, {sinks.Postgres, "views in Postgres", r.lookViews}} {
		if r.sinks.Find(sink.name) == nil {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
		if err := sink.look(limited); err != nil {
			r.unreachable(sink.place, err)
		}
		cancel()
	}
}

// lookSearch finds the deployment's indices.
func (r *Remover) lookSearch(ctx context.Context) error {
	if len(r.names) == 0 {
		return errNameless
	}
	client := r.sinks.Elasticsearch()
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
		r.remove("Elasticsearch", "index "+h.Index+" with its aliases", func(ctx context.Context) error { return client.DeleteIndex(ctx, h.Index) })
	}
	terms, exists, err := client.TermsIndex(ctx)
	if err != nil {
		return err
	}
	if exists && len(others) == 0 {
		r.remove("Elasticsearch", "index "+terms+" with its aliases", func(ctx context.Context) error { return client.DeleteIndex(ctx, terms) })
	}
	r.keepOthers("indices in Elasticsearch", others)
	return r.lookAudit(ctx, client)
}

// lookAudit finds the audit index.
func (r *Remover) lookAudit(ctx context.Context, client *search.Client) error {
	if r.cfg.Events.Audit == nil {
		return nil
	}
	index := audit.New(events.AuditConfig(r.cfg.Events.Audit), audit.Parts{Client: client})
	held, err := index.Held(ctx)
	if err != nil || len(held) == 0 {
		return err
	}
	own := event.Source{SystemID: r.source.SystemID, Database: r.source.Database}
	if r.record != nil {
		own = r.record.EventSource()
	}
	others, err := index.Others(ctx, own)
	if err != nil {
		return err
	}
	what := "audit index " + strings.Join(held, ", ")
	if others {
		r.keep("%s: it has events of another database, too", what)
		return nil
	}
	r.remove("Elasticsearch", what, index.Delete)
	return nil
}

// lookCache finds the deployment's keys.
func (r *Remover) lookCache(ctx context.Context) error {
	if len(r.names) == 0 {
		return errNameless
	}
	holdings, err := r.sinks.Redis().Holdings(ctx)
	if err != nil {
		return err
	}
	var others []string
	for _, h := range holdings {
		others = append(others, r.lookKeys(h)...)
	}
	r.keepOthers("keys in Redis", others)
	return nil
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
		return r.sinks.Redis().DeleteGenerations(ctx, h.View, ours)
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
