package daemon

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/vectors"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/embedding"
	"github.com/lanternist/lanternist/views/plan"
)

// newEmbedders returns the embedders of the configuration that inForce returns at each use.
func newEmbedders(inForce func() *config.Config) *vectors.Set {
	return vectors.NewSet(func(name string) (vectors.Config, bool) {
		cfg := inForce()
		e, ok := cfg.Embedders[name]
		return vectors.Config{
			URL: e.URL.Reveal(), Key: e.Key.Reveal(), Batch: e.Batch, Concurrency: e.Concurrency, RequestsPerMinute: e.RequestsPerMinute,
			QueryTimeout: e.QueryTimeout.D(), Personal: e.Personal, CAFile: cfg.Path(e.CAFile),
			Renewable: vectors.Secrets{URL: e.URL.Renewable(), Key: e.Key.Renewable()},
		}, ok
	})
}

// useModels gives each definition the model of its embedder.
func useModels(cfg *config.Config, defs []*views.Definition) {
	for _, def := range defs {
		name, _ := def.Embedder()
		if e, ok := cfg.Embedders[name]; ok {
			def.UseModel(e.Model, e.Dimensions)
		}
	}
}

// checkEmbeddings refuses views whose embedder is missing, or must not receive their texts. versions may be nil.
func checkEmbeddings(cfg *config.Config, versions privacy.Versions, list []*views.View) error {
	var errs []error
	for _, v := range list {
		s := v.Embedding()
		if s == nil {
			continue
		}
		e, ok := cfg.Embedders[s.Embedder]
		if !ok {
			errs = append(errs, fmt.Errorf("%s: view %s uses the embedder %q, which is missing%s; add it to embedders",
				cfg.File, v.Name(), s.Embedder, diag.Suggestion(s.Embedder, slices.Sorted(maps.Keys(cfg.Embedders)))))
		} else if paths := personalPaths(cfg, versions, v); len(paths) > 0 && !e.Personal {
			errs = append(errs, errors.New(cfg.Problem("embedders."+s.Embedder, fmt.Sprintf(
				"view %s would send it personal data, in {%s}; remove that from embedding.document, or allow it with personal: true",
				v.Name(), strings.Join(paths, "}, {"))).Error()))
		}
	}
	return errors.Join(errs...)
}

// personalPaths returns the fields of a view's template that may show personal columns.
func personalPaths(cfg *config.Config, versions privacy.Versions, v *views.View) []string {
	if cfg.Privacy == nil || v.Embedding() == nil {
		return nil
	}
	rules := sensitive.PrivacyRules(cfg.Privacy)
	personal := v.FieldsOf(func(s *row.Schema) []string { return rules.Columns(s, versions) })
	return slices.DeleteFunc(slices.Clone(v.Embedding().Template().Paths()), func(path string) bool {
		return !slices.ContainsFunc(personal, func(field string) bool { return strings.HasPrefix(path+".", field+".") })
	})
}

// probeEmbedders sends the probe to each configured embedder. The daemon runs without them, so failures are warnings.
func probeEmbedders(ctx context.Context, cfg *config.Config) []kind.Problem {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	set, names := newEmbedders(func() *config.Config { return cfg }), slices.Sorted(maps.Keys(cfg.Embedders))
	problems := make([]kind.Problem, len(names))
	var probing sync.WaitGroup
	for i, name := range names {
		e := cfg.Embedders[name]
		if e.URL.IsZero() || e.Model == "" || e.Dimensions < 1 || e.Concurrency < 1 {
			continue // the configuration has the problem
		}
		probing.Go(func() {
			if _, err := set.Probe(ctx, &embedding.Settings{Embedder: name, Model: e.Model, Dimensions: e.Dimensions}); err != nil {
				problems[i] = kind.Problem{
					Where: "embedders", What: err.Error(), Warning: true,
					Fix: "see that the service runs, and that url, model and dimensions are right; until then documents get no vectors",
				}
			}
		})
	}
	probing.Wait()
	return slices.DeleteFunc(problems, func(p kind.Problem) bool { return p.What == "" })
}

// checkNeededEmbedders refuses a configuration that takes an embedder from a generation of a view that stays.
func (n *Daemon) checkNeededEmbedders(ctx context.Context, next *config.Config, staying []*views.View) error {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	now := n.state.get()
	removed := slices.DeleteFunc(slices.Sorted(maps.Keys(now.config.Embedders)), func(name string) bool {
		_, stays := next.Embedders[name]
		return stays
	})
	if len(removed) == 0 {
		return nil
	}
	var errs []error
	for _, v := range staying {
		for _, p := range now.view(v.Name()).projectors {
			generations, err := p.Definition().Store.Generations(ctx)
			if err != nil {
				errs = append(errs, fmt.Errorf("embedders: %s may be needed, but %s did not list its generations: %w", strings.Join(removed, ", "), p.Name(), err))
			}
			for _, g := range generations {
				if name := storedEmbedder(g.Definition); slices.Contains(removed, name) {
					errs = append(errs, fmt.Errorf("embedders.%s: generation %d of %s needs it; keep the embedder until the view no longer uses it "+
						"and its older generations are removed: lanternist rebuild %s --retire", name, g.Number, p.Name(), v.Name()))
				}
			}
		}
	}
	return errors.Join(errs...)
}

// checkServedTexts refuses to take personal: true from an embedder while a live generation sends it personal data.
func (n *Daemon) checkServedTexts(next *config.Config, staying []*views.View) error {
	now := n.state.get()
	var errs []error
	for _, v := range staying {
		for _, p := range now.view(v.Name()).projectors {
			live := p.view()
			if len(personalPaths(n.cfg, n.stores.Registry, live)) == 0 {
				continue
			}
			name := live.Embedding().Embedder
			if e, ok := next.Embedders[name]; ok && !e.Personal && now.config.Embedders[name].Personal {
				errs = append(errs, fmt.Errorf("embedders.%s: the live generation of %s sends it personal data; "+
					"change the view first, and remove personal: true afterwards", name, p.Name()))
			}
		}
	}
	return errors.Join(errs...)
}

// storedEmbedder returns the embedder of a generation's definition, or "". A generation whose definition cannot be read
// is not continued, and needs none.
func storedEmbedder(definition string) string {
	defs, err := views.ParseStored(storedFile, definition)
	if err != nil || len(defs) != 1 {
		return ""
	}
	name, _ := defs[0].Embedder()
	return name
}

// embedderPrefix begins the names of embedders in a plan.
const embedderPrefix = "embedder."

// embedderChanges returns the embedders that differ between two configurations.
func embedderChanges(was, next *config.Config) (changes []plan.ObjectChange) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(was.Embedders)), maps.Keys(next.Embedders))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		before, had := was.Embedders[name]
		after, has := next.Embedders[name]
		change := plan.ObjectChange{Name: embedderPrefix + name}
		switch {
		case !had:
			change.Action, change.Summary = plan.Add, "can be used by views"
		case !has:
			change.Action, change.Summary = plan.Remove, "is no longer called"
		case !before.Equal(after):
			change.Action, change.Summary = plan.Change, "is called with its new settings"
		default:
			continue
		}
		changes = append(changes, change)
	}
	return changes
}
