package engine

import (
	"context"

	"github.com/lanternist/lanternist/audit"
	"github.com/lanternist/lanternist/backoff"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/domain"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/projectors/stream"
)

// auditor is the name of the projector that writes the audit index.
const auditor = "audit"

// auditing has the index of events and the projector that writes it.
type auditing struct {
	*host
	index     *audit.Index
	projector *stream.Projector
}

func auditKind() kind {
	return kind{open: openAudit, names: func(cfg *config.Config) []string {
		if cfg.Events.Audit == nil {
			return nil
		}
		return []string{auditor}
	}}
}

// openAudit opens the index of events, if one is configured. Erasures find it in host.audit.
func openAudit(_ context.Context, h *host) (service, error) {
	if h.cfg.Events.Audit == nil {
		return service{}, nil
	}
	a, err := newAuditing(h)
	if err != nil {
		return service{}, badinput.Mark(err)
	}
	h.audit = a
	expire := func(ctx context.Context) { _ = a.index.Run(ctx, h.log) } // it returns only the cause of the context
	return service{
		projectors: []httpapi.Replayer{a.projector},
		tasks:      []func(context.Context){expire, a.run},
		expose: func(parts *httpapi.Parts) error {
			parts.Audit = &httpapi.Audit{Index: a.index, Projector: a.projector}
			return nil
		},
	}, nil
}

// AuditConfig returns the configuration of the index of events.
func AuditConfig(c *config.Audit) audit.Config {
	return audit.Config{Index: c.Index, Daily: c.Period == config.Day, Retention: c.Retention.D(), Lifecycle: c.Lifecycle}
}

// newAuditing returns the index of events with its projector.
func newAuditing(h *host) (*auditing, error) {
	declared, err := declared(h.cfg)
	if err != nil {
		return nil, err
	}
	declared.Contracts, declared.Tables = h.contracts, h.tablesNow
	parts := audit.Parts{Client: h.Sinks.Elasticsearch(), Journal: h.Journal, Source: h.source, Sealer: h.Sealing.Sealer}
	if parts.Translator, err = domain.New(declared, parts.Source, h.Journal); err != nil {
		return nil, err
	}
	if parts.Sealer != nil {
		declared.See = func(e event.Event) (event.Event, error) {
			left, _, err := parts.Sealer.Without(e)
			return left, err
		}
		if parts.Erased, err = domain.New(declared, parts.Source, h.Journal); err != nil {
			return nil, err
		}
	}
	a := &auditing{host: h, index: audit.New(AuditConfig(h.cfg.Events.Audit), parts)}
	policy := h.cfg.Projectors.Policy(auditor)
	cfg := stream.Config{
		Name: auditor, Source: parts.Source, Confirm: h.confirm,
		MaxAttempts: policy.MaxAttempts, Backoff: backoff.Config{Min: policy.BackoffFirst.D(), Max: policy.BackoffMax.D()},
	}
	if policy.OnPermanent == config.Park {
		cfg.OnRefusal = stream.Park // each event is a document of its own: their order means nothing
	}
	a.projector, err = stream.New(cfg, a.index, stream.Parts{
		Journal: h.Journal, Control: h.Control, Letters: h.Letters, Schemas: h.Sealing.Schemas, Mirror: h.Mirror,
	}, h.log)
	return a, err
}

// run writes events until the context ends.
func (a *auditing) run(ctx context.Context) {
	a.serveStream(ctx, auditor, func(ctx context.Context) error {
		if err := a.dropStaleCheckpoint(ctx); err != nil {
			a.log.Warn("audit index not begun, it is tried again", "error", err)
			return nil
		}
		return a.projector.Serve(ctx)
	})
}

// dropStaleCheckpoint removes the checkpoint if this journal cannot continue from it. All events are then written again, which
// leaves existing documents unchanged.
func (a *auditing) dropStaleCheckpoint(ctx context.Context) error {
	_, err := a.dropUnusable(ctx, auditor)
	return err
}
