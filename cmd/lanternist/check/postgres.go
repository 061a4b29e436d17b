package check

import (
	"fmt"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/views"
)

// checkIndexed warns of fields that searches cannot use, and of the parts of a view that have no effect in Postgres.
func checkIndexed(cfg *config.Config, compiled []*views.View) (problems []kind.Problem) {
	for _, v := range compiled {
		if v.Search() == nil && v.Postgres() == nil {
			continue
		}
		warn := func(what, fix string) {
			problems = append(problems, kind.Problem{Where: "views", What: fmt.Sprintf("view %s: %s", v.Name(), what), Fix: fix, Warning: true})
		}
		for _, path := range v.UntypedFields() {
			warn(fmt.Sprintf("%q is not indexed, because the type of its expression is not known", path),
				"add as: with its type, such as long or keyword, or as: none if it is not searched")
		}
		inElasticsearch := cfg.Elasticsearch != nil && v.Search() != nil
		if cfg.Postgres == nil || inElasticsearch && v.Postgres() == nil {
			continue
		}
		for _, omission := range postgres.Omissions(v) {
			if !omission.Search || !inElasticsearch {
				warn(omission.What, omission.Fix)
			}
		}
	}
	return problems
}
