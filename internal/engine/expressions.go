package engine

import (
	"maps"
	"slices"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/row"
)

// EventWarnings returns the expressions of casts, rules, folds, relays and queues that compile, but may not
// do what was meant. It skips what cannot be read or compiled; other checks report that. checkProcesses has the warnings
// of processes.
func EventWarnings(cfg *config.Config, tables []*row.Schema) (problems []Problem) {
	add := func(where string, warnings []error) {
		for _, warning := range warnings {
			problems = append(problems, Problem{Where: where, What: warning.Error(), Warning: true})
		}
	}
	types, err := LoadContracts(cfg)
	if err != nil {
		types = nil
	} else {
		for _, warning := range types.Warnings() {
			add("contracts", []error{warning})
		}
	}
	d, _ := declared(cfg)
	for _, r := range d.Rules {
		add("events", r.Warnings(tables).Unwrap())
	}
	folds, _ := DeclaredFolds(cfg, types, tables)
	for _, f := range folds {
		add("folds", f.Warnings().Unwrap())
	}
	for _, name := range slices.Sorted(maps.Keys(cfg.Events.Consumers)) {
		c := cfg.Events.Consumers[name]
		for _, warning := range slices.Concat(consumerRules(&c).Warnings(), deleteWarnings(&c, tables), headerWarnings(c.To)) {
			problems = append(problems, Problem{Where: "consumers", What: "events.consumers." + name + "." + warning, Warning: true})
		}
	}
	return problems
}
