package daemon

import (
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/privacy"
)

// CheckPrivacy checks the personal columns of the configuration against the captured tables.
func CheckPrivacy(cfg *config.Config, catalog []*row.Schema, versions privacy.Versions) error {
	if cfg.Privacy == nil {
		return nil
	}
	return misfitProblems(cfg, sensitive.PrivacyRules(cfg.Privacy).Misfits(catalog, versions))
}

// checkNewTenants refuses to capture further tables whose rows could not be encrypted, because they would stop the stream.
func checkNewTenants(cfg *config.Config, captured tableSet, wanted []*row.Schema, versions privacy.Versions) error {
	if cfg.Privacy == nil {
		return nil
	}
	added := slices.DeleteFunc(slices.Clone(wanted), func(s *row.Schema) bool { return captured.latest[s.OID] != nil })
	return misfitProblems(cfg, sensitive.PrivacyRules(cfg.Privacy).Unsealable(added, versions))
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
