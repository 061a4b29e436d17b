package events

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/views"
)

// CheckConsumedViews returns the problems that consumers have with their views. A migration or a rollback can cause those
// of their rules.
func CheckConsumedViews(cfg *config.Config, compiled []*views.View) (problems, ofRules config.Problems) {
	var names []string
	for _, v := range compiled {
		names = append(names, v.Name())
	}
	for _, name := range slices.Sorted(maps.Keys(cfg.Events.Consumers)) {
		c, at := cfg.Events.Consumers[name], "events.consumers."+name
		switch i := slices.Index(names, c.View); {
		case c.View == "":
		case i < 0:
			problems = append(problems, cfg.Problem(at+".view", "there is no view "+c.View+cmp.Or(diag.Suggestion(c.View, names), "; add it, or remove the consumer")))
		case cfg.Postgres == nil:
			problems = append(problems, cfg.Problem(at+".view", "documents are sent from Postgres; add the section postgres, with the source's url"))
		case !slices.Contains(sinks.Configured(cfg).Of(compiled[i]), sinks.Postgres):
			problems = append(problems, cfg.Problem(at+".view", "documents are sent from Postgres; add postgres: {} to view "+c.View))
		default:
			for _, problem := range consumerRules(&c).CheckForView(compiled[i].Fields()) {
				ofRules = append(ofRules, cfg.Problem(at, problem))
			}
			if column := shownSecret(cfg, compiled[i], nil); column != "" {
				ofRules = append(ofRules, cfg.Problem(at+".view", "view "+c.View+" shows a secret: "+row.SecretError(column).Error()))
			}
		}
	}
	return problems, ofRules
}

// shownSecret returns the secret column that is a field of a view, or "". With a registry, earlier names count, too.
func shownSecret(cfg *config.Config, v *views.View, registry *schemas.Registry) string {
	secrets := sensitive.SecretsOf(cfg)
	return v.ShownColumn(func(s *row.Schema, c *row.Column) bool {
		versions := []*row.Schema{s}
		if registry != nil {
			versions = append(registry.Lineage(s.OID), s)
		}
		return !slices.Contains(s.Key, s.Column(c.Name)) && secrets.Has(c, versions)
	})
}

// checkSinkOfViews returns an error if a consumer has a view, and the source cannot see changes of the Postgres sink. A
// database that does not answer is reported by other checks.
func checkSinkOfViews(ctx context.Context, cfg *config.Config) error {
	for _, name := range slices.Sorted(maps.Keys(cfg.Events.Consumers)) {
		if cfg.Events.Consumers[name].View == "" || cfg.Postgres == nil {
			continue
		}
		if role, inSource := sinks.RoleOf(ctx, cfg, cfg.Postgres.URL); role != "" && !inSource {
			return cfg.Problem("events.consumers."+name+".view", "the documents must be in the source's database; name that in postgres.url")
		}
		break
	}
	return nil
}

// checkLedgers warns of each ledger that waits for an administrator.
func checkLedgers(ctx context.Context, cfg *config.Config) (problems []kind.Problem) {
	if err := checkSinkOfViews(ctx, cfg); err != nil {
		return []kind.Problem{{Where: "consumers", What: err.Error()}}
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	for _, view := range ConsumedViews(cfg) {
		if cfg.Postgres == nil {
			break
		}
		name := captureName(&row.Schema{Namespace: cfg.Postgres.Schema, Name: postgres.LedgerName(view)})
		if why, sql := missingRights(ctx, cfg, name); why != "" {
			problems = append(problems, kind.Problem{
				Where: "consumers", What: "the consumers of view " + view + " wait for their ledger: " + why, Fix: strings.Join(sql, "\n"), Warning: true,
			})
		}
	}
	return problems
}

// missingRights returns why the role in source.url cannot capture a ledger, or "", and all statements that permit it. It
// ignores errors: then the ledger does not exist yet, or the check of the source reports them.
func missingRights(ctx context.Context, cfg *config.Config, ledger string) (why string, sql []string) {
	var reasons []string
	source := capture.SourceConfig(cfg)
	if report, err := cdc.PreflightTables(ctx, source, []string{ledger}); err == nil && len(report.Tables) > 0 {
		for _, p := range report.Problems {
			if p.Severity == cdc.Blocking {
				reasons, sql = append(reasons, p.What), append(sql, p.Fix)
			}
		}
	}
	if change, err := cdc.PlanPublication(ctx, source, []string{ledger}, nil); err == nil && len(change.SQL) > 0 && change.Refused != "" {
		reasons, sql = append(reasons, "publication "+change.Publication+" lacks it, and "+change.Refused), append(sql, strings.Join(change.SQL, "; ")+";")
	}
	return strings.Join(reasons, "; "), sql
}

// ledgerOf returns the ledger of a consumer's view, or nil if it has none.
func (c *consumerObjects) ledgerOf(spec *consumerSpec) *viewLedger {
	if spec.View == "" {
		return nil
	}
	return c.ledgers.of(spec.View)
}

// requestDocuments requests all documents, unless a consumer has got those of this ledger, and can continue. Then
// it requests only those for which a changed filter has another result.
func (c *consumerObjects) requestDocuments(ctx context.Context, spec *consumerSpec, sender *consumers.Sender) error {
	cp, continues, err := c.checkpoint(ctx, spec.projector)
	if err == nil && continues {
		continues, err = c.CanContinue(cp)
	}
	if err != nil {
		return err
	}
	if l := c.ledgerOf(spec); continues && sender.Covers(cmp.Or(l.table(c.State()), l.name)) {
		return sender.Refilter(ctx)
	}
	return sender.Restart(ctx)
}
