package callers

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/views"
)

// LogRuleProblems logs what check reports about rules. None of it prevents a start.
func LogRuleProblems(log *slog.Logger, defs []*views.Definition, compiled []*views.View) {
	for _, problem := range RefusedRules(compiled) {
		log.Error("access rule refused", "problem", problem)
	}
	for _, warning := range RuleWarnings(defs, compiled) {
		log.Warn("view with access rules has a warning", "warning", warning)
	}
}

// RefusedRules returns a problem for each rule that must be corrected. See views.View.RefusedRules.
func RefusedRules(compiled []*views.View) (problems []string) {
	for _, v := range compiled {
		for _, p := range v.RefusedRules() {
			problems = append(problems, p.Error())
		}
	}
	return problems
}

// CheckCredential returns the settings that need a credential, if the API has none. The daemon of `lanternist dev` is
// temporary, and may have rules without one.
func CheckCredential(cfg *config.Config, defs []*views.Definition, temporary bool) error {
	if cfg.Access != nil || !cfg.HTTP.Token.IsZero() {
		return nil
	}
	var errs []error
	if cfg.HTTP.Prefix != "" {
		errs = append(errs, cfg.Problem("http.prefix", "everyone who reaches the proxy could read and change everything; set http.token, or add the section access"))
	}
	for _, def := range defs {
		if len(def.Rules()) > 0 && !temporary {
			errs = append(errs, fmt.Errorf("%s:%d: the rules of view %s would restrict nobody, because the API needs no credential; "+
				"add the section access to %s, with an issuer or with keys that have claims", def.File, def.Line, def.Name, cfg.File))
		}
	}
	return errors.Join(errs...)
}
