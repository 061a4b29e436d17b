package events

import (
	"context"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/delivery/audit"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/diag"
)

// auditor is the name of the projector that writes the audit index.
const auditor = "audit"

// auditing has the index of events and the projector that writes it.
type auditing struct {
	*kind.Host
	index     *audit.Index
	projector *stream.Projector
}

// AuditKind has the index of events.
func AuditKind() kind.Kind {
	return kind.Kind{Names: func(cfg *config.Config) []string {
		if cfg.Events.Audit == nil {
			return nil
		}
		return []string{auditor}
	}}
}

// OpenAudit opens the index of events. The index is nil if none is configured.
func OpenAudit(h *kind.Host, rules *Rules) (kind.Service, *audit.Index, error) {
	if h.Config.Events.Audit == nil {
		return kind.Service{}, nil, nil
	}
	a, err := newAuditing(h, rules)
	if err != nil {
		return kind.Service{}, nil, diag.BadInput(err)
	}
	expire := func(ctx context.Context) { _ = a.index.Run(ctx, h.Logger) } // it returns only the cause of the context
	return kind.Service{
		Projectors: []reads.Replayer{a.projector},
		Tasks:      []func(context.Context){expire, a.withhold, a.run},
		Expose: func(parts *httpapi.Parts) error {
			parts.Audit = &httpapi.Audit{Index: a.index, Projector: a.projector}
			return nil
		},
	}, a.index, nil
}

// AuditConfig returns the configuration of the index of events.
func AuditConfig(c *config.Audit) audit.Config {
	return audit.Config{Index: c.Index, Daily: c.Period == config.Day, Retention: c.Retention.D(), Lifecycle: c.Lifecycle}
}

// newAuditing returns the index of events with its projector.
func newAuditing(h *kind.Host, rules *Rules) (_ *auditing, err error) {
	parts := audit.Parts{Client: h.Sinks.Elasticsearch(), Journal: h.Journal, Source: h.Source, Sealer: h.Sealing.Sealer}
	parts.Withheld = func() audit.Withheld { return h.Withholding.Withheld().WithRules(rules.InForce().Rules) }
	if parts.Translator, err = rules.NewTranslator(nil); err != nil {
		return nil, err
	}
	if parts.Sealer != nil {
		erased := func(e event.Event) (event.Event, error) {
			left, _, err := parts.Sealer.Without(e)
			return left, err
		}
		if parts.Erased, err = rules.NewTranslator(erased); err != nil {
			return nil, err
		}
	}
	a := &auditing{Host: h, index: audit.New(AuditConfig(h.Config.Events.Audit), parts)}
	policy := h.Config.Projectors.Policy(auditor)
	cfg := stream.Config{
		Name: auditor, Source: parts.Source, Confirm: h.Confirm,
		Admit: func(ev *event.Event) error {
			return parts.Translator.Latest().For(func(string) bool { return true }).Admit(ev)
		},
		MaxAttempts: policy.MaxAttempts, Backoff: backoff.Config{Min: policy.BackoffFirst.D(), Max: policy.BackoffMax.D()},
	}
	if policy.OnPermanent == config.Park {
		cfg.OnRefusal = stream.Park // each event is a document of its own: their order means nothing
	}
	a.projector, err = stream.New(cfg, a.index, stream.Parts{
		Journal: h.Journal, Control: h.Control, Letters: h.Letters, Schemas: h.Sealing.Schemas, Mirror: h.Mirror,
	}, h.Logger)
	return a, err
}

// keyWithheld has the columns that the index no longer has.
const keyWithheld = "audit/withheld-columns"

// withhold removes newly withheld columns from the indexed events, until the context ends.
func (a *auditing) withhold(ctx context.Context) {
	_ = backoff.Until(ctx, a.Config.Source.SchemaCheck.D(), func() bool { // its only error is the end of ctx
		now := a.index.Withheld()
		err := stores.OnNew(ctx, a.Stores, keyWithheld, now.Names(), func(added []string) error { return a.index.Withhold(ctx, now, added) })
		if err != nil && ctx.Err() == nil {
			a.Logger.Warn("withheld columns not removed from the audit index; trying again later", "error", err)
		}
		return false
	})
}

// run writes events until the context ends.
func (a *auditing) run(ctx context.Context) {
	a.ServeStream(ctx, auditor, func(ctx context.Context) error {
		// Without its checkpoint, all events are written again, which leaves existing documents unchanged.
		if _, err := a.DropUnusable(ctx, auditor); err != nil {
			a.Logger.Warn("audit index not begun, it is tried again", "error", err)
			return nil
		}
		return a.projector.Serve(ctx)
	})
}
