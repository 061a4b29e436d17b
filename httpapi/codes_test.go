package httpapi

import (
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/route"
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
	for _, code := range route.Codes {
		if got := documented[code.Name]; got != fmt.Sprint(code.Status) {
			t.Errorf("docs/reference/errors.md has the status %q for %s, want %d", got, code.Name, code.Status)
		}
		delete(documented, code.Name)
		if !slices.Contains(api.Components.Schemas.ErrorModel.Properties.Code.Examples, code.Name) {
			t.Errorf("/openapi.json lacks %s", code.Name)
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
	w.send(http.MethodPost, sync, strings.Repeat(" ", route.MaxBodyBytes+1)).want(t, 413).code(t, "body_too_large")
}
