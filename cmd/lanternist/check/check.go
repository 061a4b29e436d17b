package check

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
)

// check examines configuration, views, source and sinks. It returns the tables that it found and, if the configuration
// names a source, what it found there.
func check(ctx context.Context, file string, running *daemonQuery) (problems, notes []kind.Problem, catalog []*row.Schema, source *examinedSource) {
	cfg, err := config.Load(file)
	if cfg == nil {
		return problemsOf("configuration", err), nil, nil, nil
	}
	defs, problems := checkFiles(cfg, err)
	if err == nil { // otherwise an issuer may lack its secret
		problems = append(problems, checkIssuers(ctx, cfg)...)
	}
	report := &cdc.Report{}
	problems = append(problems, daemon.CheckServices(ctx, cfg)...)
	problems = append(problems, checkProcessChanges(ctx, cfg, running)...)
	if !cfg.Source.URL.IsZero() {
		source = &examinedSource{cfg: cfg}
		var some []kind.Problem
		some, notes, source.report = checkSource(ctx, cfg, running, events.UsedTables(cfg, defs))
		report, catalog = source.report, source.report.Tables
		problems, notes = slices.Concat(problems, some, checkStandbys(ctx, cfg)), append(notes, gapNotes(cfg)...)
		if namesDeployment(cfg, err) {
			problems = checkIdentity(ctx, cfg, problems)
			if len(catalog) > 0 && !slices.ContainsFunc(problems, func(p kind.Problem) bool { return p.Where == "identity" }) {
				problems = append(problems, checkStartOver(ctx, cfg)...)
			}
		}
		if len(catalog) > 0 {
			problems = append(problems, checkDevSchemas(ctx, cfg)...)
		}
		problems = append(problems, events.CheckStore(ctx, cfg)...)
	}
	fit := checkFit(ctx, cfg, running, defs, report)
	problems, notes = append(problems, fit.problems...), append(notes, fit.notes...)
	if source != nil {
		source.compiled, source.pgvector = fit.compiled, needsPgvector(cfg, defs, fit.compiled)
	}
	if compiled := fit.compiled; fit.compiles {
		problems = append(problems, checkSearch(ctx, cfg, compiled)...)
		problems = append(problems, checkVectors(ctx, cfg, compiled)...)
		problems = append(problems, checkOwners(ctx, cfg, compiled)...)
	}
	problems = withState(problems, checkState(ctx, cfg))
	problems = append(problems, checkArchive(ctx, cfg)...)
	problems, notes = warnOfForgottenColumns(checkDaemon(ctx, cfg, problems), notes)
	return append(problems, checkSinks(ctx, cfg)...), notes, catalog, source
}

// preflight is cdc.Preflight or cdc.PreflightSchema.
type preflight func(context.Context, cdc.Config, ...string) (*cdc.Report, error)

func lookAtSource(ctx context.Context, look preflight, source cdc.Config, used []string) (problems, notes []kind.Problem, report *cdc.Report) {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	report, err := look(ctx, source, used...)
	if err != nil {
		return []kind.Problem{{Where: "source", What: err.Error()}}, nil, &cdc.Report{}
	}
	for _, p := range report.Problems {
		problems = append(problems, kind.Problem{Where: "source", What: p.What, Fix: p.Fix, Warning: p.Severity == cdc.Warning, Code: p.Code})
	}
	for _, n := range report.Notes {
		notes = append(notes, kind.Problem{Where: "source", What: n.What, Fix: n.Fix, Code: n.Code})
	}
	return problems, notes, report
}

func checkSinks(ctx context.Context, cfg *config.Config) []kind.Problem {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	var problems []kind.Problem
	if cfg.Elasticsearch != nil && !cfg.Elasticsearch.URL.IsZero() {
		if err := pingSearch(ctx, cfg); err != nil {
			problems = append(problems, kind.Problem{Where: "elasticsearch", What: err.Error(),
				Fix: cmp.Or(sink.Hint(err), "see that elasticsearch.url is right") + "; try: curl " + cfg.Elasticsearch.URL.String() + "/_cluster/health"})
		}
	}
	if cfg.Redis != nil && !cfg.Redis.URL.IsZero() {
		if err := pingCache(ctx, cfg); err != nil {
			problems = append(problems, kind.Problem{Where: "redis", What: err.Error(),
				Fix: cmp.Or(sink.Hint(err), "see that redis.url is right and that it runs: redis-cli -u "+cfg.Redis.URL.String()+" ping")})
		}
	}
	if cfg.Postgres != nil && !cfg.Postgres.URL.IsZero() {
		warnings, err := checkPostgres(ctx, cfg)
		for _, warning := range warnings {
			problems = append(problems, kind.Problem{Where: "postgres", What: warning, Warning: true})
		}
		if err != nil {
			problems = append(problems, kind.Problem{Where: "postgres", What: err.Error(), Fix: cmp.Or(sink.Hint(err), "see that postgres.url is right and that the server runs")})
		}
	}
	return problems
}

func checkPostgres(ctx context.Context, cfg *config.Config) (warnings []string, err error) {
	client, err := sinks.PostgresClient(cfg, nil, nil)
	if err != nil {
		return nil, err
	}
	if err = client.Check(ctx); err == nil {
		warnings, err = client.Warnings(ctx)
	}
	return warnings, errors.Join(err, client.Close())
}

func pingSearch(ctx context.Context, cfg *config.Config) error {
	client, err := sinks.SearchClient(cfg, nil)
	if err != nil {
		return err
	}
	return errors.Join(client.Ping(ctx), client.Close(ctx))
}

func pingCache(ctx context.Context, cfg *config.Config) error {
	client, err := sinks.CacheClient(cfg, nil, daemon.Quiet)
	if err != nil {
		return err
	}
	return errors.Join(client.Check(ctx), client.Close())
}

// checkConsumers returns an error if consumers name types or versions that are not declared. Problems of the
// declarations themselves are reported elsewhere.
func checkConsumers(cfg *config.Config) error {
	registry, err := events.LoadContracts(cfg)
	if err != nil {
		return nil //nolint:nilerr // see above
	}
	_, err = events.NewConsumers(cfg, registry)
	return err
}
