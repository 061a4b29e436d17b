package sinks

import (
	"context"
	"errors"
	"log/slog"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/projectors/verify"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// PostgresWorkers is how many writes of a view run at once. It does not depend on the daemon's processors, because a
// write mostly waits for the server and its commit.
const PostgresWorkers = 4

// postgresSink is a schema of a Postgres database.
type postgresSink struct{ *postgres.Client }

func openPostgresSink(c *config.Config, pin postgres.Pin, circuit *sink.Circuit, log *slog.Logger) (Sink, error) {
	client, err := pinnedClient(c, pin, circuit, log)
	if err != nil {
		return nil, err
	}
	return &postgresSink{client}, nil
}

// PostgresClient returns the client of the schema with the views. circuit may be nil.
func PostgresClient(c *config.Config, circuit *sink.Circuit, log *slog.Logger) (*postgres.Client, error) {
	return pinnedClient(c, nil, circuit, log)
}

func pinnedClient(c *config.Config, pin postgres.Pin, circuit *sink.Circuit, log *slog.Logger) (*postgres.Client, error) {
	cfg := postgres.Config{
		URL: c.Postgres.URL.Reveal(), RenewableURL: c.Postgres.URL.Renewable(), Pin: pin,
		Schema: c.Postgres.Schema, Connections: c.Postgres.Connections, Timeout: c.Postgres.Timeout.D(), Circuit: circuit,
	}
	if c.Cluster != nil {
		cfg.ApplicationName = cluster.ApplicationName(c.Source.Slot, c.Cluster.Node) + " views"
	}
	return postgres.NewClient(cfg, log)
}

func (s *postgresSink) Store(v *views.View) sink.Store { return s.Client.Store(v) }

func (s *postgresSink) Redefined(store sink.Store, v *views.View) sink.Store {
	return store.(*postgres.Store).Redefined(v)
}

func (s *postgresSink) Held(store sink.Store, _ *views.View) func(context.Context, string) (verify.Held, error) {
	return func(ctx context.Context, id string) (verify.Held, error) {
		doc, err := store.(*postgres.Store).Documents().Get(ctx, id)
		if errors.Is(err, query.ErrNotFound) {
			err = nil
		}
		return verify.Held{Body: doc.Body, Version: doc.Version}, err
	}
}

// Serve makes the API read a view from Postgres where the view's own sinks are missing.
func (s *postgresSink) Serve(view *reads.View, def projectors.Definition, p Projector, _ cache.Compose) {
	store := def.Store.(*postgres.Store)
	store.Guard(p.Admit)
	view.Postgres, view.PostgresDocuments = p, store.Documents()
	if view.Cache == nil && def.View.Cache() != nil {
		view.Definition = def.View
		view.Cache = &reads.CacheSink{Documents: view.PostgresDocuments, Projector: p}
	}
	if view.Search == nil && (def.View.Search() != nil || def.View.Postgres() != nil) {
		view.Search = &reads.SearchSink{Documents: store.Searcher(), Projector: p}
	}
}

// Postgres returns the client of Postgres, or nil if that sink is not open.
func (s *Set) Postgres() *postgres.Client {
	if one := s.Find(Postgres); one != nil {
		if sink, ok := one.Sink.(*postgresSink); ok {
			return sink.Client
		}
	}
	return nil
}
