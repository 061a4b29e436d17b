package check

import (
	"context"
	"errors"
	"slices"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/views"
)

// checkVectors asks Postgres for pgvector, if it is to have a view with an embedding section. If the server does not
// answer, it returns nothing, because checkSinks reports that.
func checkVectors(ctx context.Context, cfg *config.Config, compiled []*views.View) []kind.Problem {
	if !needsPgvector(cfg, nil, compiled) || cfg.Postgres.URL.IsZero() {
		return nil
	}
	client, err := sinks.PostgresClient(cfg, nil, daemon.Quiet)
	if err != nil {
		return nil // checkSinks makes the same client
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	if client.Ping(ctx) == nil {
		err = client.CheckVectors(ctx)
	}
	if err = errors.Join(err, client.Close()); err != nil {
		return []kind.Problem{searchProblem("postgres", err)}
	}
	return nil
}

// needsPgvector reports whether Postgres is to have a view with an embedding section. The definitions count too,
// because no view is compiled until the source can be read.
func needsPgvector(cfg *config.Config, defs []*views.Definition, compiled []*views.View) bool {
	for _, def := range defs {
		if name, _ := def.Embedder(); name != "" && cfg.Elasticsearch == nil {
			return true
		}
	}
	return slices.ContainsFunc(compiled, func(v *views.View) bool {
		return v.Embedding() != nil && slices.Contains(sinks.Configured(cfg).Of(v), sinks.Postgres)
	})
}

// pgvectorSQL returns the part of the script that lets the role in postgres.url use pgvector.
func pgvectorSQL(ctx context.Context, cfg *config.Config, role string) string {
	client, err := sinks.PostgresClient(cfg, nil, daemon.Quiet)
	if err != nil {
		return "" // checkSinks makes the same client
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	return "-- pgvector, for the views with an embedding section.\n" + client.VectorSQL(ctx, role) + "\n"
}
