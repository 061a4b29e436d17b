package engine

import (
	"context"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/plan"
	"github.com/lanternist/lanternist/projectors"
)

// kind is a kind of deployed object other than a view, such as relays. Each kind has one file, and one entry in kinds.
// Every function may be nil.
type kind struct {
	// open creates what the kind needs, and starts nothing. host.OnClose releases their resources.
	open func(context.Context, *host) (service, error)
	// names returns the names of the configured projectors, which projectors.overrides may use.
	names func(*config.Config) []string
	// check returns the problems that "lanternist check" reports.
	check func(context.Context, *config.Config) []Problem
	// adopt copies the settings that apply can change from next to running. It replaces maps, and does not write into them.
	adopt func(running, next *config.Config)
	// describe returns the objects of a configuration that apply can change. It needs no daemon.
	describe func(*config.Config) ([]plan.Object, error)
}

// kinds returns all kinds, in the order in which they are opened.
func kinds() []kind {
	return []kind{
		alertKind(), archiveKind(), pastKind(), auditKind(), erasureKind(), summaryKind(),
		consumerKind(), foldKind(), processKind(), consoleKind(), telemetryKind(), vectorKind(), tableWarningKind(),
	}
}

// service has the open objects of one kind. The zero value does nothing.
type service struct {
	// objects make the objects that apply can change. The remaining fields are for what is the same until the daemon stops.
	objects []*objectKind
	// projectors appear in status and metrics. The API replays them and redrives their dead letters.
	projectors []httpapi.Replayer
	// tasks start and stop with the projectors of views. Each blocks until its context ends, and reports its own errors.
	tasks []func(context.Context)
	// jobs start and stop with ingest, before the projectors. Each blocks until its context ends. Its error stops the
	// daemon.
	jobs []func(context.Context) error
	// expose adds components and metrics to the parts of the API; may be nil.
	expose func(*httpapi.Parts) error

	changing func() httpapi.Objects // is set only by openServices
}

// services has the services of a daemon.
type services []service

// openServices opens the objects of all kinds.
func openServices(ctx context.Context, h *host) (all services, err error) {
	if h.rules, err = readEventRules(h.cfg, h.contracts); err != nil {
		return nil, badinput.Mark(err)
	}
	var objects []*objectKind
	for _, k := range kinds() {
		if k.open == nil {
			continue
		}
		s, err := k.open(ctx, h)
		if err != nil {
			return nil, err
		}
		all, objects = append(all, s), append(objects, s.objects...)
	}
	if h.objects, err = openObjects(ctx, h, objects); err != nil {
		return nil, err
	}
	return append(all, service{changing: h.objects.parts}), nil
}

// expose adds all services to the parts of the API.
func (all services) expose(parts *httpapi.Parts) error {
	for _, s := range all {
		parts.Streams = append(parts.Streams, s.projectors...)
		if s.changing != nil {
			parts.Objects = s.changing
		}
		if s.expose == nil {
			continue
		}
		if err := s.expose(parts); err != nil {
			return err
		}
	}
	return nil
}

// statuses returns the status of each projector of events.
func (all services) statuses() (statuses []projectors.Status) {
	for _, s := range all {
		streams := s.projectors
		if s.changing != nil {
			streams = s.changing().Streams
		}
		for _, p := range streams {
			statuses = append(statuses, p.Status())
		}
	}
	return statuses
}

// serviceProjectors returns the names of the configured projectors of events.
func serviceProjectors(cfg *config.Config) (names []string) {
	for _, k := range kinds() {
		if k.names != nil {
			names = append(names, k.names(cfg)...)
		}
	}
	return names
}

// CheckServices returns the problems of all deployed objects other than views.
func CheckServices(ctx context.Context, cfg *config.Config) (problems []Problem) {
	for _, k := range kinds() {
		if k.check != nil {
			problems = append(problems, k.check(ctx, cfg)...)
		}
	}
	return problems
}
