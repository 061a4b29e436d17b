package daemon

import (
	"context"

	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/kind/past"
	"github.com/lanternist/lanternist/daemon/kind/processes"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/projectors"
)

// kindEntry is a kind of deployed object other than a view, and the function that opens it.
type kindEntry struct {
	kind.Kind
	// open creates what the kind needs, and starts nothing. host.OnClose releases their resources.
	open func(context.Context, *host) (kind.Service, error)
}

// kinds returns all kinds, in the order in which they are opened. A kind in another package gets a kind.Host, and what
// it needs of other kinds as arguments.
func kinds() []kindEntry {
	return []kindEntry{
		alertKind(),
		{open: func(_ context.Context, h *host) (kind.Service, error) { return past.ArchiveService(h.Host), nil }},
		{open: func(_ context.Context, h *host) (kind.Service, error) { return h.past.Service(), nil }},
		{events.RuleKind(), func(_ context.Context, h *host) (kind.Service, error) { return h.rules.Service(), nil }},
		{events.AuditKind(), func(_ context.Context, h *host) (s kind.Service, err error) {
			s, h.audit, err = events.OpenAudit(h.Host, h.rules)
			return s, err
		}},
		erasureKind(),
		summaryKind(),
		{events.ConsumerKind(), func(_ context.Context, h *host) (kind.Service, error) {
			return events.OpenConsumers(h.Host, h.rules, h.consumers)
		}},
		{events.FoldKind(), func(_ context.Context, h *host) (kind.Service, error) {
			return events.FoldService(h.folds), nil
		}},
		{processes.Kind(), func(_ context.Context, h *host) (kind.Service, error) {
			return processes.Open(h.Host, h.rules)
		}},
		{open: func(ctx context.Context, h *host) (kind.Service, error) {
			return capture.OpenRecoveryTracker(ctx, h.Host)
		}},
		consoleKind(),
		telemetryKind(),
		vectorKind(),
		tableWarningKind(),
	}
}

// services has the services of a daemon, and the objects that they make.
type services struct {
	list    []kind.Service
	objects *objectSet
}

// openServices opens the objects of all kinds.
func openServices(ctx context.Context, h *host) (all services, err error) {
	var objects []*kind.ObjectKind
	for _, k := range kinds() {
		s, err := k.open(ctx, h)
		if err != nil {
			return services{}, err
		}
		all.list, objects = append(all.list, s), append(objects, s.Objects...)
	}
	if h.objects, err = openObjects(ctx, h, objects); err != nil {
		return services{}, err
	}
	all.objects = h.objects
	return all, nil
}

// expose adds all services to the parts of the API.
func (all services) expose(parts *httpapi.Parts) error {
	for _, s := range all.list {
		parts.Streams = append(parts.Streams, s.Projectors...)
		if s.Expose == nil {
			continue
		}
		if err := s.Expose(parts); err != nil {
			return err
		}
	}
	parts.Objects = all.objects.parts
	return nil
}

// statuses returns the status of each projector of events.
func (all services) statuses() (statuses []projectors.Status) {
	for _, s := range all.list {
		for _, p := range s.Projectors {
			statuses = append(statuses, p.Status())
		}
	}
	for _, p := range all.objects.parts().Streams {
		statuses = append(statuses, p.Status())
	}
	return statuses
}

// serviceProjectors returns the names of the configured projectors of events.
func serviceProjectors(cfg *config.Config) (names []string) {
	for _, k := range kinds() {
		if k.Names != nil {
			names = append(names, k.Names(cfg)...)
		}
	}
	return names
}

// CheckServices returns the problems of all deployed objects other than views.
func CheckServices(ctx context.Context, cfg *config.Config) (problems []kind.Problem) {
	for _, k := range kinds() {
		if k.Check != nil {
			problems = append(problems, k.Check(ctx, cfg)...)
		}
	}
	return problems
}
