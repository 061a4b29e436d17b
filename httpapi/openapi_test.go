package httpapi

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/eventstore/process/inspect"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/test/openapitest"
)

var openAPI struct {
	sync.Once
	document *openapitest.Document
}

// describedAPI returns the OpenAPI document. It asks a server of its own, so that no test counts the request.
func describedAPI(t *testing.T, parts Parts) *openapitest.Document {
	openAPI.Do(func() {
		parts.Metrics = prometheus.NewRegistry()
		s, err := New(route.Config{Epoch: epoch}, parts, quiet)
		must(t, err)
		answer := httptest.NewRecorder()
		s.Handler().ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/openapi.json", nil))
		openAPI.document, err = openapitest.Parse(answer.Body.Bytes())
		must(t, err)
	})
	return openAPI.document
}

// The world's client checks each of these answers.
func TestSharedAnswersAreDescribed(t *testing.T) {
	w := newWorld(t, func(cfg *route.Config, _ *Parts) { cfg.Token = "s3cret" })
	token := []string{"Authorization", "Bearer s3cret"}
	var api struct {
		Paths map[string]map[string]struct {
			Security    *[]any
			RequestBody *struct{ Required bool }
		}
	}
	must(t, json.Unmarshal(w.get("/openapi.json", token...).want(t, 200).body, &api))
	for pattern, methods := range api.Paths {
		path := regexp.MustCompile(`\{\w+\}`).ReplaceAllString(pattern, "orders")
		for method, op := range methods {
			method = strings.ToUpper(method)
			if open := op.Security != nil && len(*op.Security) == 0; open != (w.do(method, path).StatusCode != http.StatusUnauthorized) {
				t.Errorf("%s %s: described as needing no token: %v", method, pattern, open)
			}
			w.do(method, path+"?no_such_parameter=1", token...)
			if method != http.MethodGet {
				w.do(method, path, asks(other, token...)...).want(t, 403)
			}
			if op.RequestBody != nil {
				w.do(method, path, token...)
				w.send(method, path, "{", token...).want(t, 400)
				w.send(method, path, "a=1", append(token, "Content-Type", "text/plain")...).want(t, 415)
			}
		}
	}
}

// heldLocks has locks that are all held by another owner.
type heldLocks struct{ Locks }

func (heldLocks) Take(_ context.Context, subject, _ string, _ time.Duration, _ string) (inspect.Lock, error) {
	return inspect.Lock{}, &inspect.HeldError{Subject: subject, Owner: "bo", Reason: "edits", Fence: 7, ExpiresAt: time.Now()}
}

func TestLockConflictIsDescribed(t *testing.T) {
	w := newWorld(t, func(_ *route.Config, parts *Parts) { parts.Locks = heldLocks{} })
	if got := into[inspect.Lock](t, w.send(http.MethodPut, "/v1/locks/x", `{"owner":"al"}`).want(t, 409).code(t, "lock_held")); got.Owner != "bo" {
		t.Errorf("the conflict has %+v", got)
	}
}

func TestUndescribedAnswersAreFound(t *testing.T) {
	document := describedAPI(t, (&world{t: t, source: &apitest.Source{}, cache: apitest.NewProjector("a"), search: apitest.NewProjector("b")}).parts())
	for _, c := range []struct {
		status     int
		kind, body string
		want       string
	}{
		{418, "application/problem+json", `{}`, "status 418 is not described"},
		{200, "text/plain", `ok`, "Content-Type"},
		{200, "application/json", `{"status":"ok","mood":"fine"}`, "mood"},
	} {
		err := document.Check(&http.Response{
			Request: httptest.NewRequestWithContext(t.Context(), http.MethodGet, route.HealthPath, nil), StatusCode: c.status,
			Header: http.Header{"Content-Type": {c.kind}}, Body: io.NopCloser(strings.NewReader(c.body)),
		}, "")
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
