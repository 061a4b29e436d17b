package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/views"
)

// The functions of this file turn the configuration into the configurations of single parts.

// zeroAsNone converts a setting in which 0 means none. For the projectors, 0 means the default.
func zeroAsNone(setting *int) int {
	if *setting == 0 {
		return -1
	}
	return *setting
}

// WithTexts returns a copy of a configuration that keeps the present texts of the files that it names. Whatever parses a
// text reports the error of reading it.
func WithTexts(c *config.Config) *config.Config {
	next, read := *c, config.ReadFiles
	next.Texts = config.Texts{
		Config: c.Texts.Config,
		Views:  read(c.ViewFiles), Folds: read(c.FoldFiles), Processes: read(c.ProcessFiles), Rules: read(c.RuleFiles),
		Contracts: config.ReadContracts(c.Path(c.Events.Contracts.Dir), c.Events.Contracts.Compatibility),
	}
	return &next
}

// acceptedViews parses the views of the start or of the last apply. In a cluster, these are the stored ones.
func (r *reconciler) acceptedViews() ([]*views.Definition, error) {
	if r.host != nil && r.host.leader != nil {
		return r.host.leader.Settings.Target().Definitions()
	}
	return ParseViews(cmp.Or(r.state.get().config, r.cfg))
}

// ParseViews parses all view files. Its error holds every problem of every file.
func ParseViews(c *config.Config) ([]*views.Definition, error) {
	files, err := c.Texts.Views.OrRead(c.ViewFiles)
	if err != nil {
		return nil, err
	}
	var defs []*views.Definition
	var problems []string
	for _, file := range files {
		if file.Err != nil {
			return nil, fmt.Errorf("read view: %w", file.Err)
		}
		some, err := views.Parse(file.Path, file.Text)
		if err != nil {
			problems = append(problems, err.Error())
		}
		useModels(c, some)
		defs = append(defs, some...)
	}
	if len(problems) > 0 {
		return defs, fmt.Errorf("%s", strings.Join(problems, "\n"))
	}
	return defs, nil
}

// CompileViews compiles the definitions with the tables, and checks that the configuration has the sinks of each view.
// It also refuses groups with personal keys, embedders that must not receive a view's texts, and views.View.Refusals.
func CompileViews(c *config.Config, defs []*views.Definition, catalog []*row.Schema) ([]*views.View, error) {
	compiled, err := compileFor(c, sinks.Configured(c), nil, defs, catalog)
	if err == nil {
		err = checkEmbeddings(c, nil, compiled)
	}
	for _, v := range compiled {
		err = errors.Join(append(v.Refusals().Unwrap(), err)...)
	}
	if err != nil {
		return nil, err
	}
	return compiled, nil
}

// Refusals returns what check, apply and a first start refuse beside views. A later start accepts it, because a daemon
// that does not start retains WAL.
func Refusals(c *config.Config, tables []*row.Schema) error {
	errs := events.Refusals(c, tables)
	for _, problem := range c.Overlooked() {
		errs = append(errs, problem)
	}
	reviewed := sensitive.ParseColumns(c.Source.ReviewedColumns)
	for _, s := range tables { // those that a publication has already
		if column := reviewed.SecretKey(s); column != "" {
			errs = append(errs, fmt.Errorf("%s.%s looks like a secret, and as a key it is in every event; "+
				"take the table out of source.tables, or add the column to source.reviewed_columns", s.QualifiedName(), column))
		}
	}
	return errors.Join(errs...)
}

// compileFor is CompileViews with the given sinks, and without embedders and refusals. versions finds personal columns
// that were renamed, and may be nil.
func compileFor(c *config.Config, names sinks.Names, versions privacy.Versions, defs []*views.Definition, catalog []*row.Schema) ([]*views.View, error) {
	compiled, err := views.Compile(defs, catalog)
	if err != nil {
		return nil, follow.Explain(err, c.Source.Tables)
	}
	if err := checkCompiled(c, names, versions, compiled...); err != nil {
		return nil, err
	}
	return compiled, nil
}

// checkCompiled refuses views whose sinks are missing, and groups whose keys are personal.
func checkCompiled(c *config.Config, names sinks.Names, versions privacy.Versions, compiled ...*views.View) error {
	var problems []error
	for _, v := range compiled {
		problems = append(problems, names.MissingSinks(v, c.File))
		if c.Privacy != nil {
			rules := sensitive.PrivacyRules(c.Privacy)
			problems = append(problems, v.CheckPersonal(func(s *row.Schema) []string { return rules.Columns(s, versions) }))
		}
	}
	return errors.Join(problems...)
}

// CheckOverrides refuses settings for projectors and views that do not exist, and consumers that do not fit their views.
func CheckOverrides(c *config.Config, compiled []*views.View) error {
	unknown, ofRules := events.CheckConsumedViews(c, compiled)
	return checkNamedProjectors(c, compiled, append(unknown, ofRules...))
}

// checkNamedProjectors refuses settings for projectors and views that do not exist, together with other problems.
func checkNamedProjectors(c *config.Config, compiled []*views.View, others config.Problems) error {
	names := serviceProjectors(c)
	for _, v := range compiled {
		for _, sink := range sinks.Configured(c).Of(v) {
			names = append(names, v.Name()+"."+sink)
		}
	}
	unknown := append(c.UnknownProjectors(names), unknownPlacements(c, compiled)...)
	for i := range unknown {
		unknown[i].Text += " (if it was removed, remove this entry too)"
	}
	if unknown = append(unknown, others...); len(unknown) > 0 {
		return unknown
	}
	return nil
}

// unknownPlacements returns a problem for each entry of cluster.views that names no view.
func unknownPlacements(c *config.Config, compiled []*views.View) (problems config.Problems) {
	if c.Cluster == nil {
		return nil
	}
	var names []string
	for _, v := range compiled {
		names = append(names, v.Name())
	}
	for _, name := range slices.Sorted(maps.Keys(c.Cluster.Views)) {
		if !slices.Contains(names, name) {
			problems = append(problems, c.Problem("cluster.views."+name, "there is no view "+name+diag.Suggestion(name, names)))
		}
	}
	return problems
}

// Quiet discards everything. Commands that print their results use it.
var Quiet = slog.New(slog.DiscardHandler)
