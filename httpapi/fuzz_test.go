package httpapi

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/views/query"
)

// FuzzCursor checks that the text of a cursor is refused, or is read as a cursor that this server could have made.
func FuzzCursor(f *testing.F) {
	f.Add(encodeSearchCursor(position{lsn: 7, offset: 9, at: time.UnixMilli(5)}, "inner"))
	for _, text := range []string{"", "e30", "eyJvIjotMX0", "eyJsIjoxODQ0Njc0NDA3MzcwOTU1MTYxNn0", "bnVsbA", "W10", "*", "YQ=="} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if after, err := decodeLookupCursor(text); err == nil && after == "" && len(text) > 1 {
			t.Fatalf("lookup cursor %q reads as nothing", text)
		}
		pos, inner, err := decodeSearchCursor(text)
		if err != nil {
			return
		}
		again, innerAgain, err := decodeSearchCursor(encodeSearchCursor(pos, inner))
		if err != nil || innerAgain != inner || again.lsn != pos.lsn || again.offset != pos.offset || !again.at.Equal(pos.at) {
			t.Fatalf("%q is %+v %q, and then %+v %q, %v", text, pos, inner, again, innerAgain, err)
		}
	})
}

// FuzzParameters checks that the query of a request is read as values, or refused with a problem for the client.
func FuzzParameters(f *testing.F) {
	for _, raw := range []string{"", "customer_id=7", "customer_id=7&status=paid", "customer_id=1&customer_id=2", "q=a&filter=b:c&sort=-d&facets=e",
		"filter=a:%22b%22c&sort=,", "after=0/16B3748%407-1&wait=2s", "after=xid:0&wait=-1s", "wait=9999999999h", "%zz=1", "id=%00"} {
		f.Add(raw)
	}
	compiled, err := compileView(ordersYAML)
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		values, err := url.ParseQuery(raw)
		if err != nil {
			return
		}
		lookup, parts, err := lookupOf(compiled, compiled.Cache().Lookups, values, fixedParameters)
		var problem *Problem
		switch {
		case err == nil && (len(lookup.Fields) == 0 || lookup.Value(parts...) == ""):
			t.Fatalf("%q is lookup %v with %q", raw, lookup, parts)
		case err != nil && (!errors.As(err, &problem) || problem.Status != http.StatusUnprocessableEntity):
			t.Fatalf("%q: %v", raw, err)
		}
		in := searchInput{Text: values.Get("q"), Filter: values.Get("filter"), Sort: values.Get("sort"), Facets: values["facets"]}
		if _, err := in.request(); err != nil && !errors.Is(err, query.ErrBadQuery) {
			t.Fatalf("%q: %v", raw, err)
		}
		if token, err := ParseToken(values.Get("after")); err == nil && token.LSN == 0 && token.XID == 0 && values.Get("after") == "" {
			t.Fatal("nothing is a token")
		}
	})
}

// FuzzBodies checks that a body causes no server error and no large refusal. TestMutatedBodies in e2e also has the
// routes that need a source.
func FuzzBodies(f *testing.F) {
	paths := []string{"/v1/views/orders/sync", "/v1/live", "/v1/preview"}
	f.Add(uint8(0), `{"token": "0/1", "ids": ["1"], "wait": "1ms", "wait_for": "mirror"}`)
	f.Add(uint8(1), `{"queries": [{"key": "a", "path": "/v1/live/orders/1"}]}`)
	f.Add(uint8(2), `{"yaml": "{view: v, from: orders, fields: [nothing], search: {}}", "members": true}`)
	f.Fuzz(func(t *testing.T, route uint8, body string) {
		w := newWorld(t, func(_ *Config, parts *Parts) { parts.Designer = ordersDesigner{} })
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond) // ends streams and waits
		defer cancel()
		answer, path := httptest.NewRecorder(), paths[int(route)%len(paths)]
		w.server.Handler().ServeHTTP(answer, httptest.NewRequestWithContext(ctx, http.MethodPost, w.http.URL+path, strings.NewReader(body)))
		if answer.Code == http.StatusInternalServerError || answer.Code >= http.StatusBadRequest && answer.Body.Len() > 32<<10+6*len(body) {
			t.Errorf("%s: %d with %d bytes: %.500s", path, answer.Code, answer.Body.Len(), answer.Body)
		}
	})
}
