package events

import (
	"context"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/views/plan"
)

// FoldPrefix begins the names of the objects of folds, also of those that are the tables of processes.
const FoldPrefix = "fold."

// FoldKind has the folds. A fold is added and changed together with the target of the views, because they are compiled
// with its table. It is removed when nothing uses the table any more.
func FoldKind() kind.Kind {
	return kind.Kind{
		Adopt: func(running, next *config.Config) {
			running.Events.Folds, running.Texts.Folds = next.Events.Folds, next.Texts.Folds
		},
		Describe: func(cfg *config.Config) (all []plan.Object, err error) {
			types, err := LoadContracts(cfg)
			if err != nil {
				return nil, err
			}
			declared, err := DeclaredFolds(cfg, types, nil)
			for _, f := range declared {
				all = append(all, describeFold(f))
			}
			return all, err
		},
	}
}

// FoldService returns the service that makes the objects of the folds in a set.
func FoldService(set *folds.Set) kind.Service {
	wanted := func(_ context.Context, t kind.Target) ([]*kind.Definition, error) { return foldDefinitions(set, t) }
	return kind.Service{Objects: []*kind.ObjectKind{{Name: strings.TrimSuffix(FoldPrefix, "."), Wanted: wanted}}}
}

func describeFold(f *envelopes.Fold) plan.Object {
	return plan.Object{
		Name: FoldPrefix + f.Name, Settings: []plan.Setting{{Name: "definition", Value: f.Hash()[:16]}},
		OnChange: "its table is built again, and then the views of it",
		Backlog:  plan.Backlog{Note: "the table " + f.Schema().QualifiedName()},
	}
}

// foldDefinitions returns the folds of a target. Their instances do nothing: they show that the set has the fold.
func foldDefinitions(set *folds.Set, t kind.Target) (all []*kind.Definition, err error) {
	types, err := LoadContracts(t.Config)
	if err != nil {
		types = nil // the kind of rules reports the error
	}
	declared, err := DeclaredFolds(t.Config, types, t.Tables)
	for _, f := range declared {
		all = append(all, &kind.Definition{
			Object: describeFold(f), Value: f, Ready: func(kind.State) bool { return set.Has(f) },
			Open: func(context.Context, kind.Opening) (*kind.Instance, error) { return &kind.Instance{}, nil },
		})
	}
	return all, err
}
