package httpapi

import (
	"net/http"
	"strings"

	"github.com/lanternist/lanternist/httpapi/console"
)

// The paths that the gate treats specially.
const (
	healthPath  = "/healthz"
	readyPath   = "/readyz"
	whoamiPath  = "/v1/whoami"
	streamsPath = "/v1/streams"
	// sharedLivePath opens a connection that carries several live queries.
	sharedLivePath = "/v1/live"
	// subscriptionsPath begins the URL of a ticket.
	subscriptionsPath = "/v1/subscriptions/"
	// NodesPath begins the paths of the routes between the nodes of a cluster.
	NodesPath = "/v1/cluster/internal/"
)

// isPublic reports whether a request needs no credential. The route of subscriptions checks its ticket itself.
func isPublic(r *http.Request) bool {
	return isProbe(r.URL.Path) || console.Serves(r.URL.EscapedPath()) || strings.HasPrefix(r.URL.Path, subscriptionsPath)
}

// isApply reports whether a request, whose path has no prefix, starts an apply.
func isApply(r *http.Request) bool { return r.Method == http.MethodPost && r.URL.Path == "/v1/apply" }

// isProbe reports whether a path is that of health or readiness.
func isProbe(path string) bool { return path == healthPath || path == readyPath }

// isAppend reports whether a POST request to a path is an append.
func isAppend(path string) bool {
	return path == streamsPath || strings.HasPrefix(path, streamsPath+"/")
}
