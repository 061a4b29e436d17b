package engine

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/domain"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/privacy"
	"github.com/lanternist/lanternist/row"
)

// CheckPrivacy checks the personal columns of the configuration against the captured tables.
func CheckPrivacy(cfg *config.Config, catalog []*row.Schema, versions privacy.Versions) error {
	if cfg.Privacy == nil {
		return nil
	}
	return misfitProblems(cfg, stores.PrivacyRules(cfg.Privacy).Misfits(catalog, versions))
}

// checkNewTenants refuses to capture further tables whose rows could not be encrypted, because they would stop the stream.
func checkNewTenants(cfg *config.Config, captured tableSet, wanted []*row.Schema) error {
	if cfg.Privacy == nil {
		return nil
	}
	added := slices.DeleteFunc(slices.Clone(wanted), func(s *row.Schema) bool { return captured.latest[s.OID] != nil })
	return misfitProblems(cfg, stores.PrivacyRules(cfg.Privacy).Unsealable(added))
}

func misfitProblems(cfg *config.Config, misfits []privacy.Misfit) error {
	var problems config.Problems
	for _, m := range misfits {
		path := "privacy.subjects." + m.Kind + "." + m.Table
		if m.Field != "" {
			path += "." + m.Field
		}
		problems = append(problems, cfg.Problem(path, m.Text))
	}
	if len(problems) > 0 {
		return problems
	}
	return nil
}

// ClearFolds warns of folds that may store in clear text what is encrypted in their events.
func ClearFolds(cfg *config.Config, declared []*domain.Fold) (warnings []Problem) {
	if cfg.Privacy == nil {
		return nil
	}
	rules := stores.PrivacyRules(cfg.Privacy)
	for _, f := range declared {
		name := f.Schema().QualifiedName()
		for _, kind := range slices.Sorted(maps.Keys(rules)) {
			events, sealed := rules[kind][domain.EventStoreTable]
			_, named := rules[kind][name]
			if streams := f.Category + "-"; !sealed || named || !strings.HasPrefix(streams, events.Prefix) && !strings.HasPrefix(events.Prefix, streams) {
				continue
			}
			warnings = append(warnings, Problem{
				Where: "privacy", Warning: true, What: fmt.Sprintf("what %s says of a %s is sealed, and %s may repeat it in clear text", domain.EventStoreTable, kind, name),
				Fix: fmt.Sprintf("name the fold's personal columns in privacy.subjects.%s: {%s: {id: id, columns: […]}}", kind, name),
			})
		}
	}
	return warnings
}
