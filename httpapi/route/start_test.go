package route_test

import (
	"log/slog"
	"maps"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/route"
)

// It changes routeNeeds, so it must not be parallel.
func TestRouteWithoutScopeStopsTheStart(t *testing.T) {
	parts := httpapi.Parts{Metrics: prometheus.NewRegistry()}
	quiet := slog.New(slog.DiscardHandler)
	complete := *route.RouteNeeds
	defer func() { *route.RouteNeeds = complete }()
	*route.RouteNeeds = maps.Clone(complete)
	for _, text := range []string{"erase", "monitor", "credential", "nothing"} {
		delete(*route.RouteNeeds, text)
	}
	(*route.RouteNeeds)["read"] = []string{"GET /v1/views/{view}/gone"}
	_, ofServer := httpapi.New(route.Config{Epoch: "1-1"}, parts, quiet)
	_, ofPort := httpapi.OpenPort(t.Context(), route.Config{Listen: "127.0.0.1:0"}, struct{ httpapi.Node }{}, prometheus.NewRegistry(), quiet)
	for _, err := range []error{ofServer, ofPort} {
		for _, want := range []string{
			"POST /v1/erasures has no scope", "GET /metrics has no scope", "GET /openapi.yaml has no scope", "GET /ui/ has no scope",
			"GET /v1/views/{view}/gone does not exist",
		} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("error %v, want %q", err, want)
			}
		}
	}
}
