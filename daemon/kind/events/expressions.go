package events

import (
	"maps"
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/internal/row"
)

// Warnings returns the expressions of casts, rules, folds, relays and queues that compile, but may not
// do what was meant. It skips what cannot be read or compiled; other checks report that. Package processes has the
// warnings of processes.
func Warnings(cfg *config.Config, tables []*row.Schema) (problems []kind.Problem) {
	types, err := LoadContracts(cfg)
	if err != nil {
		types = nil
	} else {
		problems = kind.WarningsOf("contracts", types.Warnings())
	}
	d, _ := DeclaredRules(cfg)
	for _, r := range d.Rules {
		problems = append(problems, kind.WarningsOf("events", r.Warnings(tables).Unwrap())...)
	}
	folds, _ := DeclaredFolds(cfg, types, tables)
	for _, f := range folds {
		problems = append(problems, kind.WarningsOf("folds", f.Warnings().Unwrap())...)
	}
	for _, name := range slices.Sorted(maps.Keys(cfg.Events.Consumers)) {
		c := cfg.Events.Consumers[name]
		for _, warning := range slices.Concat(consumerRules(&c).Warnings(), deleteWarnings(&c, tables), headerWarnings(c.To)) {
			problems = append(problems, kind.Problem{Where: "consumers", What: "events.consumers." + name + "." + warning, Warning: true})
		}
	}
	return problems
}

// Refusals returns the expressions of event rules and folds that would give wrong results. It omits the errors of
// their files, which Check reports.
func Refusals(cfg *config.Config, tables []*row.Schema) (errs []error) {
	d, _ := DeclaredRules(cfg)
	marked := sensitive.SecretsOf(cfg).Mark(tables)
	for _, r := range d.Rules {
		errs = append(errs, r.Refusals(marked).Unwrap()...)
	}
	for _, name := range slices.Sorted(maps.Keys(cfg.Events.Consumers)) {
		if column := secretOf(new(cfg.Events.Consumers[name]), marked); column != "" {
			errs = append(errs, cfg.Problem("events.consumers."+name, row.SecretError(column).Error()))
		}
	}
	if types, err := LoadContracts(cfg); err == nil {
		folds, _ := DeclaredFolds(cfg, types, tables)
		for _, f := range folds {
			errs = append(errs, f.Refusals().Unwrap()...)
		}
	}
	return errs
}

// secretOf returns the qualified name of a secret column whose value a consumer reads in changes, or "".
func secretOf(c *config.Consumer, marked []*row.Schema) string {
	for _, s := range marked {
		known := typeNames{all: tableTypes([]*row.Schema{s})}
		if c.View != "" || len(c.Types) > 0 && !slices.ContainsFunc(slices.Collect(maps.Keys(c.Types)), known.has) {
			continue
		}
		if at := slices.IndexFunc(s.Columns, func(column row.Column) bool { return column.Secret && consumerRules(c).ReadsValue(column.Name) }); at >= 0 {
			return s.QualifiedName() + "." + s.Columns[at].Name
		}
	}
	return ""
}
