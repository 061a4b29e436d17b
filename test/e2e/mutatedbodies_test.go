package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/mutate"
)

// exampleBodies returns a valid body for each route that takes one.
func exampleBodies(token, lease string) map[string]string {
	const (
		events = `"expected_version": -1, "events": [{"type": "a.b", "type_version": 1, "data": {"n": 1.5}, "metadata": {"by": "me"},
 "correlation_id": "c", "causation_id": "d"}]`
		why  = `{"why": "a test", "by": "me"}`
		view = `"yaml": "{view: v, from: t, fields: [id], search: {}}"`
	)
	leases := fmt.Sprintf(`{"lease_ids": [%q]`, lease)
	return map[string]string{
		"POST /v1/live":                             `{"queries": [{"key": "a", "path": "/v1/live/v/1"}, {"key": "b", "path": "/v1/live/v?filter=id:1"}]}`,
		"POST /v1/views/{view}/sync":                `{"token": "` + token + `", "ids": ["1", "2"], "wait": "20s", "wait_for": "sink"}`,
		"POST /v1/views/{view}/verify/documents":    `{"sink": "postgres", "ids": ["1", "2"]}`,
		"POST /v1/preview":                          `{` + view + `, "ids": ["1"], "limit": 2, "check": true, "plan": true, "members": true}`,
		"PUT /v1/definitions/{view}":                `{` + view + `, "replace": true}`,
		"POST /v1/streams/{stream}":                 `{` + events + `}`,
		"POST /v1/streams":                          `{"appends": [{"stream": "a-1", ` + events + `}]}`,
		"POST /v1/queues/{queue}/ack":               leases + `}`,
		"POST /v1/queues/{queue}/nack":              leases + `, "delay": "1s", "reason": "a test"}`,
		"POST /v1/queues/{queue}/extend":            leases + `, "lease": "1m"}`,
		"PUT /v1/locks/{subject}":                   `{"owner": "me", "lease": "1m", "reason": "a test"}`,
		"POST /v1/processes/{name}/{key}/resume":    `{"why": "a test", "event_id": "0b6a5b5e-6ac1-4d0c-8d5d-3a1f7c1d5c11"}`,
		"POST /v1/processes/{name}/{key}/skip":      `{"why": "a test", "step": "w"}`,
		"POST /v1/processes/{name}/{key}/undo":      why,
		"POST /v1/processes/{name}/{key}/cancel":    why,
		"POST /v1/processes/{name}/pause":           `{"why": "a test"}`,
		"POST /v1/processes/{name}/continue":        `{"why": "a test"}`,
		"POST /v1/process-services/{name}/pause":    `{"why": "a test"}`,
		"POST /v1/process-services/{name}/continue": `{"why": "a test"}`,
		"POST /v1/processes/{name}/purge":           `{"older": "90d"}`,
	}
}

// TestMutatedBodies checks that no body causes a server error, a panic, a large refusal or a large heap.
func TestMutatedBodies(t *testing.T) {
	t.Parallel()
	s := startLimitSite(t, func(s *limitSite) {
		s.addItems()
		withProcess("steps: [{w: {emit: {waiting: {}}, until: {never: }, undo: none}}]")(s)
		s.edit("views: [views/*.yaml]", "views: {files: [views/*.yaml], editable: true}")
	})
	s.Exec("INSERT INTO t (id) VALUES (2)")
	var pulled struct {
		Messages [1]struct {
			Lease string `json:"lease_id"`
		}
	}
	check(t, json.Unmarshal([]byte(s.request(limitToken, "POST", "/v1/queues/q/pull?wait=20s", "")[len("200 "):]), &pulled))
	bodies := exampleBodies(s.position(), pulled.Messages[0].Lease)
	var described struct {
		Paths map[string]map[string]struct{ RequestBody any }
	}
	check(t, s.get("/openapi.json", &described))
	for path, methods := range described.Paths {
		for method, operation := range methods {
			if route := strings.ToUpper(method) + " " + path; operation.RequestBody != nil && bodies[route] == "" {
				t.Errorf("%s has no example of its body", route)
			}
		}
	}

	instance, open := 0, false
	send := func(route, body string) string {
		asks := strings.Contains(route, "{key}")
		if asks && !open {
			instance, open = instance+1, true
			s.sendEvents(instance, "begun", 1)
			s.awaitInstance(instance, "w")
		}
		method, path, _ := strings.Cut(strings.NewReplacer("{view}", "v", "{stream}", "a-1", "{queue}", "q", "{subject}", "a-1",
			"services/{name}", "services/sized", "{name}", "p", "{key}", fmt.Sprint(instance)).Replace(route), " ")
		got := s.request(limitToken, method, path, body)
		open = open && !(asks && got[0] == '2')
		return got
	}
	routes := slices.Sorted(maps.Keys(bodies))
	var examples []string
	for _, route := range routes {
		examples = append(examples, bodies[route])
		if got := send(route, bodies[route]); got[0] != '2' && !strings.HasPrefix(got, "409") {
			t.Errorf("the example of %s: %s", route, got)
		}
	}
	for i, body := range mutate.Mutants(t, 500, examples) {
		if got := send(routes[i], body); got[0] == '5' && !strings.HasPrefix(got, "504") { // a body can name a short wait
			t.Errorf("%s: %.500s for %.2000s", routes[i], got, body)
		}
	}
	s.daemon.ready()
	s.checkMemory("all bodies", limitMemory)
}
