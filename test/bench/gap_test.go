package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestGapFindsWrongDocuments(t *testing.T) {
	changed := changedDocuments(
		[]document{{"same", `{"n":1}`}, {"updated", `{"n":1}`}, {"deleted", `{"n":1}`}},
		[]document{{"same", `{"n":1}`}, {"updated", `{"n":2}`}, {"added", `{"n":3}`}})
	for name, c := range map[string]struct {
		sink map[string]string
		want string // part of the error; "" for none
	}{
		"right":       {map[string]string{"updated": `{"n":2}`, "added": `{"n":3}`}, ""},
		"outdated":    {map[string]string{"updated": `{"n":1}`, "added": `{"n":3}`}, "of 3 changed documents, 1 differ"},
		"not added":   {map[string]string{"updated": `{"n":2}`}, "1 are missing"},
		"not deleted": {map[string]string{"updated": `{"n":2}`, "added": `{"n":3}`, "deleted": `{"n":1}`}, "1 were not deleted"},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				body, ok := c.sink[strings.TrimPrefix(r.URL.Path, "/v1/views/"+gapView+"/")]
				if !ok {
					w.WriteHeader(http.StatusNotFound)
				}
				fmt.Fprint(w, body)
			}))
			defer server.Close()
			err := (&daemon{base: server.URL}).compareChanged(t.Context(), changed)
			if (err != nil) != (c.want != "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
