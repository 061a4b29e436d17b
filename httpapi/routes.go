package httpapi

import (
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/lanternist/lanternist/httpapi/console"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
)

// routes returns the handler for everything that the server answers. It fails if a route has no scope.
func (s *Server) routes(parts *Parts) (http.Handler, error) {
	mux := &route.Mux{ServeMux: http.NewServeMux()}
	var describe []huma.AddOpFunc
	if s.node != nil {
		describe = append(describe, describeForwarding)
	}
	api := route.NewAPI(mux, s.cfg, reads.WriteJSON, describe...)
	api.UseMiddleware(route.RequireJSON)
	changed := &viewRoutes{jobs: s.jobs, node: s.node, verify: parts.Verify, views: s.views}
	events := &eventRoutes{
		audit: parts.Audit, cfg: s.cfg, consumers: s.consumers, ending: s.ending, eventStreams: s.eventStreams, jobs: s.jobs, journal: s.journal,
		letters: s.letters, log: s.log, schemas: parts.Schemas, translator: parts.Translator, views: s.views, reads: s.reads,
	}
	streams := &eventStoreRoutes{cfg: s.cfg, reads: s.reads, log: s.log, store: parts.EventStore, translator: parts.Translator, views: s.views}
	letters := &letterRoutes{
		cfg: s.cfg, ending: s.ending, jobs: s.jobs, letters: s.letters, log: s.log, started: s.started, views: s.views, checkNames: s.checkRunning,
	}
	schemas := &schemaRoutes{cfg: s.cfg, schemas: parts.Schemas}
	designs := &designRoutes{
		designer: parts.Designer, log: s.log, mirror: s.mirror, personal: s.personal, isSecret: s.isSecret, previews: make(chan struct{}, maxPreviews), timeout: previewTimeout,
	}
	for _, register := range []func(huma.API){
		s.reads.Register,
		changed.registerRebuild, changed.registerProjectors, events.registerReplay, changed.registerVerify, changed.registerRollback, changed.registerRetire,
		(&asofRoutes{asof: parts.AsOf, cfg: s.cfg, jobs: s.jobs, log: s.log, views: s.views}).registerAsOf,
		designs.register,
		(&checkpointRoutes{cfg: s.cfg, jobs: s.jobs, keeper: parts.Checkpoints, log: s.log}).registerCheckpoints,
		s.changes.registerApply,
		events.registerEvents, streams.registerEventStore, events.registerEventStream, events.registerEventWait, events.registerEventChain,
		s.registerConsumers, (&existingRoutes{log: s.log, objects: s.objects}).register,
		letters.registerLetters, letters.registerLetterGroups, letters.registerLetterWork, letters.registerLetterChanges,
		schemas.registerSchemas, schemas.registerEventTypes,
		archiveRoutes{parts.Archive}.register, outageRoutes{s.parts.Outages}.register,
		(&erasureRoutes{erasures: parts.Erasures, jobs: s.jobs}).registerErasures,
		s.registerStatus, s.live.register, s.registerJobs, s.registerHealth, clusterRoutes{s.node}.register,
	} {
		register(api)
	}
	registerQueues(api, s)
	registerProcesses(api, s, parts)
	registerLocks(api, s, parts)
	describeProblems(api.OpenAPI().Components.Schemas)
	mux.Handle("GET /metrics", promhttp.HandlerFor(parts.Metrics, promhttp.HandlerOpts{}))
	console.Register(mux, s.cfg.Authenticates())
	if err := mux.CheckScopes(); err != nil {
		return nil, err
	}
	mux.HandleFunc("/", route.NotFound(mux.ServeMux))
	if s.node != nil {
		s.reads.SetPort(mux) // a Port replaces it
		return s.handlers.adopt(mux), nil
	}
	guarded := s.gate.Guard(mux)
	s.reads.SetPort(guarded)
	return guarded, nil
}

// response is an answer that has only a body. T must be a named type, because its name becomes that of the schema.
type response[T any] struct{ Body T }

// jobResponse is a response with the state of a job.
type jobResponse[T any] struct {
	Location string `header:"Location" doc:"Where to read the progress."`
	Body     T
}
