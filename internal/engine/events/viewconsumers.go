package events

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/documents"
	"github.com/lanternist/lanternist/internal/engine/sinks"
	"github.com/lanternist/lanternist/internal/existing"
	"github.com/lanternist/lanternist/internal/relay"
	"github.com/lanternist/lanternist/suggest"
	"github.com/lanternist/lanternist/views"
)

// CheckConsumedViews returns the problems that consumers have with their views.
func CheckConsumedViews(cfg *config.Config, compiled []*views.View) (problems config.Problems) {
	var names []string
	for _, v := range compiled {
		names = append(names, v.Name())
	}
	for _, name := range slices.Sorted(maps.Keys(cfg.Events.Consumers)) {
		c, at := cfg.Events.Consumers[name], "events.consumers."+name
		switch i := slices.Index(names, c.View); {
		case c.View == "":
		case i < 0:
			problems = append(problems, cfg.Problem(at+".view", "there is no view "+c.View+cmp.Or(suggest.Hint(c.View, names), "; add it, or remove the consumer")))
		case cfg.Postgres == nil:
			problems = append(problems, cfg.Problem(at+".view", "documents are sent from Postgres; add the section postgres, with the source's url"))
		case !slices.Contains(sinks.Configured(cfg).Of(compiled[i]), sinks.Postgres):
			problems = append(problems, cfg.Problem(at+".view", "documents are sent from Postgres; add postgres: {} to view "+c.View))
		default:
			var fields []string
			for _, f := range compiled[i].Fields() {
				fields = append(fields, f.Name)
			}
			for _, problem := range consumerRules(&c).CheckForView(fields) {
				problems = append(problems, cfg.Problem(at, problem))
			}
		}
	}
	return problems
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

// ledgerOf returns the ledger of a consumer's view, or nil if it has none.
func (c *consumerObjects) ledgerOf(spec *consumerSpec) *viewLedger {
	if spec.View == "" {
		return nil
	}
	return c.ledgers.of(spec.View)
}

// feed returns the feed of a consumer, and what is left of its route.
func (l *viewLedger) feed(route *relay.Route, sender *existing.Sender) (*documents.Feed, *relay.Route) {
	f := &documents.Feed{View: l.view, Table: l.name, Source: l.host.Source, State: l, Resend: sender.Restart}
	f.Selects, route = route.Split()
	return f, route
}

// requestDocuments requests all documents, unless a consumer has got those of this ledger, and can continue.
func (c *consumerObjects) requestDocuments(ctx context.Context, spec *consumerSpec, sender *existing.Sender) error {
	cp, continues, err := c.checkpoint(ctx, spec.projector)
	if err == nil && continues {
		continues, err = c.CanContinue(cp)
	}
	l := c.ledgerOf(spec)
	if err != nil || continues && sender.Covers(cmp.Or(l.table(c.State()), l.name)) {
		return err
	}
	return sender.Restart(ctx)
}
