package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views/query"
)

func TestCodesAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/errors.md")
	must(t, err)
	documented := map[string]string{}
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\| (\\d+) \\| .+ \\| .+ \\|$").FindAllStringSubmatch(string(page), -1) {
		documented[row[1]] += row[2]
	}
	api := into[struct {
		Components struct {
			Schemas struct {
				ErrorModel struct {
					Properties struct{ Code struct{ Examples []string } }
				}
			}
		}
	}](t, newWorld(t, nil).get("/openapi.json").want(t, 200))
	for _, code := range errorCodes {
		if got := documented[code.name]; got != fmt.Sprint(code.status) {
			t.Errorf("docs/reference/errors.md has the status %q for %s, want %d", got, code.name, code.status)
		}
		delete(documented, code.name)
		if !slices.Contains(api.Components.Schemas.ErrorModel.Properties.Code.Examples, code.name) {
			t.Errorf("/openapi.json lacks %s", code.name)
		}
	}
	if len(documented) > 0 {
		t.Errorf("docs/reference/errors.md has more: %v", documented)
	}
}

func TestCodesOfWrongRequests(t *testing.T) {
	w := newWorld(t, nil)
	const sync = "/v1/views/orders/sync"
	w.get("/nothing").want(t, 404).code(t, "route_not_found")
	w.get("/v1/views/nothing/1").want(t, 404).code(t, "view_not_found")
	w.get("/v1/views/orders/rebuild").want(t, 404).code(t, "job_not_found")
	w.get("/v1/views/orders/1?wait=soon").want(t, 422).code(t, "invalid_request")
	w.do(http.MethodDelete, "/v1/views").want(t, 405).code(t, "method_not_allowed")
	w.send(http.MethodPost, sync, "{").want(t, 400).code(t, "malformed_body")
	w.send(http.MethodPost, sync, `{"token": 7}`).want(t, 422).code(t, "invalid_request")
	w.send(http.MethodPost, sync, strings.Repeat(" ", maxBodyBytes+1)).want(t, 413).code(t, "body_too_large")
}

func TestCodesOfRestrictedCallers(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1")))
	const late = "/1?after=FF/0&wait=1ms"
	check := func(path string, status int, forKey, forClaims string) {
		t.Helper()
		w.as("reader", path).want(t, status).code(t, forKey)
		w.as("member", path).want(t, status).code(t, forClaims)
	}
	check("/2", 404, "document_not_found", "document_not_found")
	check(late, 504, "token_not_reached", "token_not_reached")
	w.status.Paused = []string{marker}
	check(late, 504, "view_paused", "view_paused")
	w.status.Paused, w.status.Generation = nil, 0
	w.down.Store(new(query.ErrNotReady))
	check("/1", 503, "view_building", "unavailable")
	w.down.Store(new(projectors.ErrForeign))
	check("/1", 503, "view_failed", "unavailable")
	w.down.Store(new(error(&sink.OpenError{})))
	check("/1", 503, "sink_unavailable", "unavailable")
	w.down.Store(new(context.DeadlineExceeded))
	check("/1", 504, "timeout", "timeout")
}
