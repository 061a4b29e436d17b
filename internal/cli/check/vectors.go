package check

import (
	"context"
	"errors"
	"slices"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/engine"
	"github.com/lanternist/lanternist/internal/engine/kind"
	"github.com/lanternist/lanternist/internal/engine/sinks"
	"github.com/lanternist/lanternist/views"
)

// checkVectors asks Postgres for pgvector, if it is to have a view with an embedding section. If the server does not
// answer, it returns nothing, because checkSinks reports that.
func checkVectors(ctx context.Context, cfg *config.Config, compiled []*views.View) []kind.Problem {
	needs := func(v *views.View) bool {
		return v.Embedding() != nil && slices.Contains(sinks.Configured(cfg).Of(v), sinks.Postgres)
	}
	if !slices.ContainsFunc(compiled, needs) || cfg.Postgres.URL.IsZero() {
		return nil
	}
	client, err := sinks.PostgresClient(cfg, nil, engine.Quiet)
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
