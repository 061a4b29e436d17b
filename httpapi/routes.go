package httpapi

import (
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/lanternist/lanternist/httpapi/console"
)

const description = `Query API of Lanternist: documents that follow a Postgres database.

Read your own writes: get a token from the function ` + "`position_token()`" + `, which the manual and the clients have,
and pass it after the commit as ` + "`after=`" + `. The answer then reflects the commit, or is 504 when that takes
longer than ` + "`wait=`" + `. Every answer names the position that it reflects in ` + "`Lanternist-Position`" + `, which is such a token itself.`

// routes returns the handler for everything that the server answers. It fails if a route has no scope.
func (s *Server) routes(parts *Parts) (http.Handler, error) {
	mux := &declaringMux{ServeMux: http.NewServeMux()}
	conf := apiConfig(s.cfg)
	if s.node != nil {
		conf.OnAddOperation = append(conf.OnAddOperation, describeForwarding)
	}
	api := humago.New(mux, conf)
	api.UseMiddleware(discardUnusedBody, readQuery(api.OpenAPI().Components.Schemas), requireJSON)
	documents := &documentRoutes{cfg: s.cfg, ending: s.ending, history: parts.History, letters: s.letters, log: s.log, mirror: s.mirrorReads, views: s.views, wait: s.wait}
	searches := &searchRoutes{cfg: s.cfg, journal: s.journal, log: s.log, views: s.views, wait: s.wait}
	changed := &viewRoutes{jobs: s.jobs, verify: parts.Verify, views: s.views}
	stored := &storedRoutes{
		cfg: s.cfg, comparison: parts.Comparison, ending: s.ending, letters: s.letters, lists: make(chan struct{}, maxIDLists), log: s.log, views: s.views, wait: s.wait,
	}
	events := &eventRoutes{
		audit: parts.Audit, cfg: s.cfg, consumers: s.consumers, ending: s.ending, eventStreams: s.eventStreams, jobs: s.jobs, journal: s.journal,
		letters: s.letters, log: s.log, schemas: parts.Schemas, translator: parts.Translator, views: s.views, wait: s.wait,
	}
	streams := &eventStoreRoutes{cfg: s.cfg, documents: documents, log: s.log, store: parts.EventStore, translator: parts.Translator, views: s.views}
	letters := &letterRoutes{cfg: s.cfg, ending: s.ending, jobs: s.jobs, letters: s.letters, log: s.log, started: s.started, views: s.views}
	schemas := &schemaRoutes{cfg: s.cfg, schemas: parts.Schemas}
	designs := &designRoutes{
		designer: parts.Designer, log: s.log, mirror: s.mirror, personal: s.personal, previews: make(chan struct{}, maxPreviews), timeout: previewTimeout,
	}
	for _, register := range []func(huma.API){
		s.registerViews,
		documents.registerDocuments, documents.registerSync,
		searches.registerSearch, s.liveQueries.register,
		changed.registerRebuild, changed.registerProjectors, events.registerReplay, changed.registerVerify, changed.registerRollback, changed.registerRetire,
		(&asofRoutes{asof: parts.AsOf, cfg: s.cfg, jobs: s.jobs, log: s.log, views: s.views}).registerAsOf,
		documents.registerHistory, stored.register,
		(&sourceRoutes{cfg: s.cfg, letters: s.letters, log: s.log, mirror: s.mirror, personal: s.personal, views: s.views}).register,
		designs.register,
		s.registerCheckpoints,
		s.changes.registerApply,
		events.registerEvents, streams.registerEventStore, events.registerEventStream, events.registerEventWait, events.registerEventChain,
		(&foldRoutes{cfg: s.cfg, folds: parts.Folds, log: s.log, outages: s.outages, reads: make(chan struct{}, maxFoldReads), wait: s.wait}).register,
		s.registerConsumers, (&existingRoutes{log: s.log, objects: s.objects}).register,
		letters.registerLetters, letters.registerLetterGroups, letters.registerLetterWork, letters.registerLetterChanges,
		schemas.registerSchemas, schemas.registerEventTypes,
		s.registerArchive, outageRoutes{s.outages}.register,
		(&erasureRoutes{erasures: parts.Erasures, jobs: s.jobs}).registerErasures,
		s.registerStatus, s.live.register, s.registerJobs, s.registerHealth, clusterRoutes{s.node}.register, s.views.registerWhoami,
	} {
		register(api)
	}
	registerQueues(api, s)
	registerProcesses(api, s, parts)
	registerLocks(api, s, parts)
	describeProblems(api.OpenAPI().Components.Schemas)
	mux.Handle("GET /metrics", promhttp.HandlerFor(parts.Metrics, promhttp.HandlerOpts{}))
	console.Register(mux, s.cfg.authenticates())
	if err := mux.checkScopes(); err != nil {
		return nil, err
	}
	mux.HandleFunc("/", notFound(mux.ServeMux))
	if s.node != nil {
		s.liveQueries.port = mux // a Port replaces it
		return s.handlers.adopt(mux), nil
	}
	g := newGate(s.cfg, s.log, s.metrics, nil)
	g.limiter = s.liveQueries.limiter // a caller has one rate, with and without tickets
	s.liveQueries.port = g.guard(mux)
	return s.liveQueries.port, nil
}

func apiConfig(cfg *Config) huma.Config {
	conf := huma.DefaultConfig("Lanternist", cfg.Version)
	conf.Info.Description = description
	conf.Info.License = &huma.License{Name: "Apache-2.0", Identifier: "Apache-2.0"}
	conf.DocsPath, conf.SchemasPath = "", ""
	conf.OnAddOperation = append(conf.OnAddOperation, describeDocumentID, describeAnswers)
	conf.Transformers = append(conf.Transformers, finishProblem)
	format := huma.Format{Marshal: marshalJSON, Unmarshal: huma.DefaultJSONFormat.Unmarshal}
	conf.Formats = map[string]huma.Format{"application/json": format, "json": format}
	conf.CreateHooks = nil // no $schema in bodies
	if cfg.Prefix != "" {
		conf.Servers = []*huma.Server{{URL: cfg.Prefix}}
	}
	if cfg.authenticates() {
		conf.Components.SecuritySchemes = map[string]*huma.SecurityScheme{"bearer": {Type: "http", Scheme: "bearer"}}
		conf.Security = []map[string][]string{{"bearer": {}}}
	}
	return conf
}

// get describes an operation that reads. errors are those of its handler; describeAnswers adds the others.
func get(id, path, tag, summary string, errors ...int) huma.Operation {
	return huma.Operation{
		OperationID: id, Method: http.MethodGet, Path: path, Tags: []string{tag}, Summary: summary, Errors: errors,
		MaxBodyBytes: maxBodyBytes,
	}
}

// notFound answers requests that match no route: with 405 if the path exists for other methods, else with 404.
func notFound(mux *http.ServeMux) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var allowed []string
		for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodDelete} {
			other := &http.Request{Method: method, URL: r.URL, Host: r.Host}
			if _, pattern := mux.Handler(other); pattern != "" && pattern != "/" {
				allowed = append(allowed, method)
			}
		}
		if len(allowed) == 0 {
			writeProblem(w, problem(codeRouteNotFound, "there is nothing at %s; see /openapi.json", r.URL.Path))
			return
		}
		list := strings.Join(allowed, ", ")
		p := problem(codeMethodNotAllowed, "%s takes %s, and not %s", r.URL.Path, list, r.Method)
		p.headers.Set("Allow", list)
		writeProblem(w, p)
	}
}
