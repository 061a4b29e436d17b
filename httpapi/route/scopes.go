package route

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
)

// Needs that are not scopes of keys.
const (
	needsNothing    = "nothing"
	needsCredential = "credential" // any principal
	needsClaims     = "claims"     // a restricted principal; the handler applies the rules
	needsTicket     = "ticket"     // the handler checks it
	needsNode       = "node"       // Config.Token; the node also checks the sender
)

// Routes that need more than their entry in routeNeeds.
const (
	documentRoute     = "GET /v1/views/{view}/{id}"
	searchRoute       = "GET /v1/views/{view}/search"
	historyRoute      = "GET /v1/views/{view}/{id}/history"
	diffRoute         = "GET /v1/views/{view}/{id}/diff"
	appendRoute       = "POST /v1/streams/{stream}"
	stepDownRoute     = "POST /v1/cluster/step-down"
	eventStreamRoute  = "GET /v1/events/stream"
	statusStreamRoute = "GET /v1/status/stream"
	liveDocumentRoute = "GET /v1/live/{view}/{id}"
	liveListRoute     = "GET /v1/live/{view}"
	sharedLiveRoute   = "POST " + SharedLivePath
	subscriptionRoute = "GET " + SubscriptionsPath + "{view}"
)

// liveRoutePatterns are the routes of live queries that need a credential.
var liveRoutePatterns = []string{liveDocumentRoute, liveListRoute, "POST /v1/live/{view}/{id}", "POST /v1/live/{view}"}

// routeNeeds has every route, by what a caller needs for it. "and" binds tighter than "or". The first alternative that
// the caller has decides whether the call is audited. A name in braces comes from the request, and * is any name.
//
// Tests compare it with docs/reference/routes.md and testdata/matrix.txt.
var routeNeeds = map[string][]string{
	needsNothing: {"GET " + HealthPath, "GET " + ReadyPath, "GET /ui", "GET /ui/"},
	needsCredential: {
		"GET " + WhoamiPath, "GET /openapi.json", "GET /openapi.yaml", "GET /openapi-3.0.json", "GET /openapi-3.0.yaml",
	},

	"read:* or inspect or operate or claims": {"GET /v1/views"},
	"read:{view} or claims": append([]string{
		documentRoute, "GET /v1/views/{view}", "POST /v1/views/{view}/sync", searchRoute, historyRoute, diffRoute,
	}, liveRoutePatterns...),
	"read:* or claims": {sharedLiveRoute}, // each query needs the scope of its own route
	needsTicket:        {subscriptionRoute},

	"events:{consumer} or inspect": {"GET /v1/events", eventStreamRoute},
	"queue:{queue}": {
		"POST /v1/queues/{queue}/pull", "POST /v1/queues/{queue}/ack", "POST /v1/queues/{queue}/nack", "POST /v1/queues/{queue}/extend",
	},
	"append:{category}": {appendRoute},
	"append:*":          {"POST /v1/streams"}, // the handler checks each stream
	"locks":             {"PUT /v1/locks/{subject}", "DELETE /v1/locks/{subject}"},
	"locks or inspect":  {"GET /v1/locks", "GET /v1/locks/{subject}"},

	"monitor":            {"GET /metrics", "GET /v1/status", statusStreamRoute, "GET /v1/projectors", "GET /v1/jobs", "GET /v1/cluster"},
	"monitor or inspect": {"GET /v1/queues"},
	"inspect": {
		"GET /v1/views/{view}/{id}/sources", "POST /v1/preview", "GET /v1/deployment", "GET /v1/apply",
		"GET /v1/tables", "GET /v1/schemas", "GET /v1/schemas/{table}",
		"GET /v1/events/wait", "GET /v1/events/chain", "GET /v1/event-types", "GET /v1/asyncapi.json",
		"GET /v1/streams", "GET /v1/streams/{stream}", "GET /v1/folds/{fold}/{stream}", "GET /v1/consumers",
		"GET /v1/processes", "GET /v1/processes/{name}", "GET /v1/processes/{name}/graph",
		"GET /v1/processes/{name}/{key}", "GET /v1/processes/{name}/{key}/inputs",
		"GET /v1/deadletters", "GET /v1/deadletters/groups", "GET /v1/deadletters/changes", "GET /v1/deadletters/{id}",
	},
	"operate": {
		"POST /v1/views/{view}/rebuild", "POST /v1/views/{view}/rollback", "POST /v1/views/{view}/retire", "DELETE /v1/views/{view}/asof",
		"POST /v1/projectors/{projector}/replay", "POST /v1/schemas/{table}/ack",
		"POST /v1/deadletters/redrive", "POST /v1/deadletters/{id}/redrive", "DELETE /v1/deadletters", "DELETE /v1/deadletters/{id}",
		"POST /v1/consumers/{consumer}/existing-rows", "DELETE /v1/consumers/{consumer}/existing-rows",
		"POST /v1/processes/{name}/{key}/resume", "POST /v1/processes/{name}/{key}/skip",
		"POST /v1/processes/{name}/{key}/undo", "POST /v1/processes/{name}/{key}/cancel",
		"POST /v1/processes/{name}/pause", "POST /v1/processes/{name}/continue", "POST /v1/processes/{name}/purge",
		"POST /v1/process-services/{name}/pause", "POST /v1/process-services/{name}/continue",
		"POST /v1/journal/archive", "POST /v1/mirror/checkpoints", stepDownRoute,
	},
	// These routes show the progress of work that the scope operate starts.
	"operate or inspect": {
		"GET /v1/views/{view}/generations", "GET /v1/views/{view}/rebuild", "GET /v1/views/{view}/rollback",
		"GET /v1/views/{view}/retire", "GET /v1/views/{view}/asof", "GET /v1/projectors/{projector}/replay",
		"GET /v1/deadletters/redrive", "GET /v1/deadletters/discard", "GET /v1/consumers/{consumer}/existing-rows",
		"GET /v1/journal/archive", "GET /v1/mirror/checkpoints", "GET /v1/mirror/checkpoints/making",
	},
	// A comparison returns the values of fields. A view as of a moment copies documents to a name that the caller chooses.
	"operate and read:{view}": {
		"POST /v1/views/{view}/verify", "DELETE /v1/views/{view}/verify", "POST /v1/views/{view}/asof",
		"GET /v1/views/{view}/verify/sinks", "GET /v1/views/{view}/verify/ids", "POST /v1/views/{view}/verify/documents",
	},
	"operate and read:{view} or inspect": {"GET /v1/views/{view}/verify"},

	"erase": {"POST /v1/erasures", "GET /v1/erasures"}, // the progress names the person
	"admin": {"POST /v1/apply", "POST /v1/source/accept-gap", "PUT /v1/definitions/{view}"},
}

// Patterns returns the patterns of all routes, in no order.
func Patterns() []string { return slices.Concat(slices.Collect(maps.Values(routeNeeds))...) }

// Mux is a ServeMux that records its patterns.
type Mux struct {
	*http.ServeMux
	patterns []string
}

// Handle is like that of ServeMux.
func (m *Mux) Handle(pattern string, handler http.Handler) {
	m.patterns = append(m.patterns, pattern)
	m.ServeMux.Handle(pattern, handler)
}

// HandleFunc is like that of ServeMux.
func (m *Mux) HandleFunc(pattern string, handler func(http.ResponseWriter, *http.Request)) {
	m.Handle(pattern, http.HandlerFunc(handler))
}

// CheckScopes returns an error unless routeNeeds has exactly the patterns of the mux. With any difference, the gate
// could check a request as one route, and the mux answer it as another.
func (m *Mux) CheckScopes() error {
	var errs []error
	declared := Patterns()
	for _, pattern := range m.patterns {
		if !slices.Contains(declared, pattern) {
			errs = append(errs, fmt.Errorf("http: route %s has no scope: add it to routeNeeds", pattern))
		}
	}
	for _, pattern := range declared {
		if !slices.Contains(m.patterns, pattern) {
			errs = append(errs, fmt.Errorf("http: route %s does not exist: remove it from routeNeeds", pattern))
		}
	}
	return errors.Join(errs...)
}
