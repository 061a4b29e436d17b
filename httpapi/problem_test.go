package httpapi

import (
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/route"
)

// TestProblemSchema checks that the described errors have every member that errors have.
func TestProblemSchema(t *testing.T) {
	api := into[struct {
		Components struct {
			Schemas map[string]struct{ Properties map[string]any }
		}
		Paths map[string]map[string]struct {
			Responses map[string]struct {
				Content map[string]struct {
					Schema struct {
						Ref string `json:"$ref"`
					}
				}
			}
		}
	}](t, newWorld(t, nil).get("/openapi.json").want(t, 200))
	ref := api.Paths["/v1/views/{view}/{id}"]["get"].Responses["504"].Content["application/problem+json"].Schema.Ref
	described := api.Components.Schemas[strings.TrimPrefix(ref, "#/components/schemas/")].Properties
	for _, field := range reflect.VisibleFields(reflect.TypeFor[route.Problem]()) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name != "" && name != "-" && described[name] == nil {
			t.Errorf("%s has no member %s", ref, name)
		}
	}
	for _, name := range []string{"wanted", "reached", "current_version"} {
		if described[name] == nil {
			t.Errorf("%s has no member %s", ref, name)
		}
	}
}

func TestManyMistakesGetAShortAnswer(t *testing.T) {
	members := make([]string, 2000)
	for i := range members {
		members[i] = fmt.Sprintf(`"k%d":0`, i)
	}
	w := newWorld(t, nil)
	for _, path := range []string{"/v1/views/orders/sync", "/v1/live"} {
		p := into[route.Problem](t, w.send(http.MethodPost, path, "{"+strings.Join(members, ",")+"}").want(t, 422))
		if len(p.Errors) != 20 || !strings.Contains(p.Detail, "only the first 20 errors") {
			t.Fatalf("%s: %d errors: %s", path, len(p.Errors), p.Detail)
		}
		if last := p.Errors[19]; last.Value != 0.0 || !strings.HasPrefix(last.Location, "body.k") {
			t.Errorf("%s: the last error is %.200s", path, last)
		}
	}
	if p := into[route.Problem](t, w.send(http.MethodPost, "/v1/views/orders/sync", `{"token": 7}`).want(t, 422)); fmt.Sprint(p.Errors[0].Value) != "7" {
		t.Errorf("a small value is left out: %v", p.Errors)
	}
}
