package route

import (
	"net/http"
	"strings"

	"github.com/lanternist/lanternist/httpapi/console"
)

// The paths that the gate treats specially.
const (
	HealthPath  = "/healthz"
	ReadyPath   = "/readyz"
	WhoamiPath  = "/v1/whoami"
	StreamsPath = "/v1/streams"
	// SharedLivePath opens a connection that carries several live queries.
	SharedLivePath = "/v1/live"
	// SubscriptionsPath begins the URL of a ticket.
	SubscriptionsPath = "/v1/subscriptions/"
	// NodesPath begins the paths of the routes between the nodes of a cluster.
	NodesPath = "/v1/cluster/internal/"
)

// isPublic reports whether a request needs no credential. The route of subscriptions checks its ticket itself.
func isPublic(r *http.Request) bool {
	return IsProbe(r.URL.Path) || console.Serves(r.URL.EscapedPath()) || strings.HasPrefix(r.URL.Path, SubscriptionsPath)
}

// IsApply reports whether a request, whose path has no prefix, starts an apply.
func IsApply(r *http.Request) bool { return r.Method == http.MethodPost && r.URL.Path == "/v1/apply" }

// IsProbe reports whether a path is that of health or readiness.
func IsProbe(path string) bool { return path == HealthPath || path == ReadyPath }

// isAppend reports whether a POST request to a path is an append.
func isAppend(path string) bool {
	return path == StreamsPath || strings.HasPrefix(path, StreamsPath+"/")
}
