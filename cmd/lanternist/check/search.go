package check

import (
	"context"
	"errors"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// checkSearch asks Elasticsearch for its version, for the user's privileges, and whether it would create the index
// of each view. If the server does not answer, it returns nothing, because checkSinks reports that.
func checkSearch(ctx context.Context, cfg *config.Config, compiled []*views.View) []kind.Problem {
	if cfg.Elasticsearch == nil || cfg.Elasticsearch.URL.IsZero() {
		return nil
	}
	client, err := sinks.SearchClient(cfg, nil)
	if err != nil {
		return nil // checkSinks makes the same client
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	problems := searchProblems(ctx, cfg, client, compiled)
	if err := client.Close(ctx); err != nil {
		problems = append(problems, kind.Problem{Where: "elasticsearch", What: err.Error()})
	}
	return problems
}

func searchProblems(ctx context.Context, cfg *config.Config, client *search.Client, compiled []*views.View) []kind.Problem {
	if client.Ping(ctx) != nil {
		return nil
	}
	var stores []*search.Store
	for _, v := range compiled {
		if v.Search() != nil {
			stores = append(stores, client.Store(v))
		}
	}
	var problems []kind.Problem
	for _, err := range kind.Flatten(client.CheckVersion(ctx, stores)) {
		problems = append(problems, searchProblem("elasticsearch", err))
	}
	audit := ""
	if cfg.Events.Audit != nil {
		audit = client.Index(cfg.Events.Audit.Index) + "-2*"
	}
	mayCheck, err := client.CheckRights(ctx, stores, audit)
	if err != nil {
		return append(problems, searchProblem("elasticsearch", err))
	}
	problems = append(problems, indexWarnings(ctx, stores)...)
	if !mayCheck {
		return append(problems, kind.Problem{
			Where: "elasticsearch", What: "the search sections of the views were not checked, because the user may not simulate an index",
			Fix: "grant the user manage_index_templates on the cluster", Warning: true,
		})
	}
	for _, s := range stores {
		if err := s.Check(ctx); err != nil {
			problems = append(problems, searchProblem("views", err))
		}
	}
	return problems
}

// indexWarnings names the mapped fields that live indices lack. Maintain only reads, because these stores write nothing.
func indexWarnings(ctx context.Context, stores []*search.Store) (problems []kind.Problem) {
	for _, s := range stores {
		if err := s.Maintain(ctx, nil); err != nil && !errors.Is(err, sink.ErrNameTaken) { // see checkOwners
			problems = append(problems, searchProblem("elasticsearch", err))
		}
		for _, warning := range s.Warnings() {
			problems = append(problems, kind.Problem{Where: "elasticsearch", What: warning, Warning: true})
		}
	}
	return problems
}

func searchProblem(where string, err error) kind.Problem {
	return kind.Problem{Where: where, What: err.Error(), Fix: sink.Hint(err)}
}
