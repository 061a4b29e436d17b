package front

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/lanternist/lanternist/httpapi/access"
)

// destination is the rule that selects the node for a route.
type destination int

const (
	toSelf      destination = iota // the node that was asked
	toLeader                       //
	toSinks                        // the sinks; with a token, the holder of the view in the path
	toView                         // the holder of the view in the path
	toProjector                    // the holder of the projector's view; the leader for projectors of events
	toLetters                      // the holder of the view that the id or the filter names; otherwise the leader
	toLatestJob                    // the node that started the latest job of the kind at the end of the path
	toStepDown                     // the leader's Front; without a leader, the node whose settings are adopted
)

// Routes that need more than their destination.
const (
	documentRoute = "GET /v1/views/{view}/{id}"
	statusRoute   = "GET /v1/status"
	whoamiRoute   = "GET /v1/whoami"
	syncRoute     = "POST /v1/views/{view}/sync"
	applyRoute    = "POST /v1/apply"
	previewRoute  = "POST /v1/preview"

	liveDocumentRoute   = "GET /v1/live/{view}/{id}"
	liveListRoute       = "GET /v1/live/{view}"
	documentTicketRoute = "POST /v1/live/{view}/{id}"
	listTicketRoute     = "POST /v1/live/{view}"
	sharedLiveRoute     = "POST /v1/live"
	subscriptionRoute   = "GET " + subscriptionsPath + "{view}"
)

// destinations has every route of the API. A test compares it with the OpenAPI document.
var destinations = map[destination][]string{
	toSelf:  {"GET /healthz", "GET /readyz", "GET /v1/cluster", whoamiRoute, sharedLiveRoute},
	toSinks: {documentRoute, "GET /v1/views/{view}", "GET /v1/views/{view}/search"},
	toView: {
		liveDocumentRoute, liveListRoute, documentTicketRoute, listTicketRoute, subscriptionRoute,
		syncRoute, "GET /v1/views/{view}/{id}/sources", "GET /v1/views/{view}/generations",
		"GET /v1/views/{view}/rebuild", "POST /v1/views/{view}/rebuild",
		"GET /v1/views/{view}/rollback", "POST /v1/views/{view}/rollback",
		"GET /v1/views/{view}/retire", "POST /v1/views/{view}/retire",
		"GET /v1/views/{view}/verify", "POST /v1/views/{view}/verify", "DELETE /v1/views/{view}/verify",
		"GET /v1/views/{view}/verify/sinks", "GET /v1/views/{view}/verify/ids", "POST /v1/views/{view}/verify/documents",
	},
	toProjector: {"GET /v1/projectors/{projector}/replay", "POST /v1/projectors/{projector}/replay", "GET /v1/events/wait"},
	toLetters: {
		"GET /v1/deadletters", "DELETE /v1/deadletters", "GET /v1/deadletters/groups", "GET /v1/deadletters/changes",
		"POST /v1/deadletters/redrive", "GET /v1/deadletters/{id}", "DELETE /v1/deadletters/{id}", "POST /v1/deadletters/{id}/redrive",
	},
	toLatestJob: {"GET /v1/deadletters/redrive", "GET /v1/deadletters/discard"},
	toStepDown:  {"POST /v1/cluster/step-down"},
	toLeader: {
		statusRoute, "GET /v1/status/stream", "GET /v1/views", "GET /v1/projectors", "GET /v1/jobs",

		"GET /v1/views/{view}/{id}/history", "GET /v1/views/{view}/{id}/diff",
		"GET /v1/views/{view}/asof", "POST /v1/views/{view}/asof", "DELETE /v1/views/{view}/asof",

		"GET /v1/deployment", "GET /v1/apply", applyRoute, previewRoute, "PUT /v1/definitions/{view}", "GET /v1/tables",
		"GET /v1/schemas", "GET /v1/schemas/{table}", "POST /v1/schemas/{table}/ack", "POST /v1/source/accept-gap",

		"GET /v1/events", "GET /v1/events/stream", "GET /v1/events/chain", "GET /v1/event-types", "GET /v1/asyncapi.json",
		"GET /v1/streams", "POST /v1/streams", "GET /v1/streams/{stream}", "POST /v1/streams/{stream}", "GET /v1/folds/{fold}/{stream}",

		"GET /v1/consumers", "GET /v1/consumers/{consumer}/existing-rows",
		"POST /v1/consumers/{consumer}/existing-rows", "DELETE /v1/consumers/{consumer}/existing-rows",
		"GET /v1/queues", "POST /v1/queues/{queue}/pull", "POST /v1/queues/{queue}/ack",
		"POST /v1/queues/{queue}/nack", "POST /v1/queues/{queue}/extend",

		"GET /v1/processes", "GET /v1/processes/{name}", "GET /v1/processes/{name}/graph",
		"GET /v1/processes/{name}/{key}", "GET /v1/processes/{name}/{key}/inputs",
		"POST /v1/processes/{name}/{key}/resume", "POST /v1/processes/{name}/{key}/skip",
		"POST /v1/processes/{name}/{key}/undo", "POST /v1/processes/{name}/{key}/cancel",
		"POST /v1/processes/{name}/pause", "POST /v1/processes/{name}/continue", "POST /v1/processes/{name}/purge",
		"POST /v1/process-services/{name}/pause", "POST /v1/process-services/{name}/continue",
		"GET /v1/locks", "GET /v1/locks/{subject}", "PUT /v1/locks/{subject}", "DELETE /v1/locks/{subject}",

		"GET /v1/journal/archive", "POST /v1/journal/archive", "GET /v1/erasures", "POST /v1/erasures",
		"GET /v1/mirror/checkpoints", "POST /v1/mirror/checkpoints", "GET /v1/mirror/checkpoints/making",
	},
}

// routes returns the handler of all requests.
func (f *Front) routes() *http.ServeMux {
	mux := http.NewServeMux()
	for to, patterns := range destinations {
		handler := func(w http.ResponseWriter, r *http.Request) { f.dispatch(w, r, to) }
		if to == toSelf {
			handler = f.serveSelf
		}
		for _, pattern := range patterns {
			mux.HandleFunc(pattern, handler)
		}
	}
	mux.HandleFunc("GET /metrics", f.serveMetrics)
	mux.HandleFunc("GET "+positionsPath, f.forNodes(f.servePositions))
	mux.HandleFunc("GET "+reportsPath, f.forNodes(f.serveReports))
	mux.HandleFunc("POST "+confirmPath, f.forNodes(f.serveConfirm))
	for _, path := range ownPaths {
		mux.HandleFunc("GET "+ownPrefix+path, f.forNodes(func(w http.ResponseWriter, r *http.Request) { f.serveOwn(w, r, path) }))
	}
	mux.Handle("/", f.port.General()) // OpenAPI, the console, and paths without a route
	return mux
}

// serveSelf answers a request about this node. Only a Server knows the state of the disks, and the claims from a view. A shared connection
// outlasts the Server, and each of its queries comes back to dispatch.
func (f *Front) serveSelf(w http.ResponseWriter, r *http.Request) {
	if p := access.FromContext(r.Context()); r.Pattern == whoamiRoute && p != nil && p.ClaimsFrom != nil {
		f.dispatch(w, r, toLeader)
		return
	}
	if local := f.state.Load().local; local != nil && r.URL.Path != "/v1/cluster" && r.Pattern != sharedLiveRoute {
		answer := newAttempt(w, func(int, http.Header) bool { return local.Serves("") })
		if answer.run(local.Handler(), r) {
			return
		}
	}
	f.port.General().ServeHTTP(w, r)
}

// viewOf returns the view whose holder answers a request, or "" for the leader.
func viewOf(r *http.Request, query url.Values, to destination) string {
	parameter := func(name string) string {
		if value := r.PathValue(name); value != "" {
			return value
		}
		return strings.TrimSpace(query.Get(name))
	}
	switch to {
	case toSinks, toView:
		if r.Pattern == documentRoute && query.Has("as_of") {
			return ""
		}
		return r.PathValue("view")
	case toProjector:
		return viewOfProjector(parameter("projector"))
	case toLetters:
		if id := parameter("id"); id != "" {
			return viewOfProjector(projectorOfLetter(id))
		}
		if view := parameter("view"); view != "" && parameter("projector") == "" { // the leader has the letters of consumers
			return view
		}
		return viewOfProjector(parameter("projector"))
	default:
		return ""
	}
}

// viewOfProjector returns the view in a name such as "orders.cache" or "orders.cache-g3", or "".
func viewOfProjector(name string) string {
	dot := strings.LastIndexByte(name, '.')
	sink, _, _ := strings.Cut(name[dot+1:], "-g")
	if dot < 0 || sink != "cache" && sink != "search" && sink != "postgres" {
		return ""
	}
	return name[:dot]
}

// projectorOfLetter returns the projector in the id of a dead letter, or "". The id escapes its dot as "=2E".
func projectorOfLetter(id string) string {
	escaped, _, _ := strings.Cut(id, ".")
	name, err := url.PathUnescape(strings.ReplaceAll(escaped, "=", "%"))
	if err != nil {
		return "" // the leader answers that there is no such letter
	}
	return name
}
