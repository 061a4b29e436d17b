package search

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/cloud/outgoing/outgoingtest"
	"github.com/lanternist/lanternist/projectors"
)

func TestRotation(t *testing.T) {
	for name, configure := range map[string]func(*Config, *outgoingtest.Service){
		"password": func(c *Config, s *outgoingtest.Service) {
			c.Username, c.Password, c.RenewablePassword = "user", "first", s.Secret("%s")
		},
		"API key, compressed": func(c *Config, s *outgoingtest.Service) {
			c.APIKey, c.RenewableAPIKey, c.Compress = "first", s.Secret("%s"), true
		},
		"URLs": func(c *Config, s *outgoingtest.Service) {
			node := strings.Replace(s.URL, "//", "//user:%[1]s@", 1)
			c.RenewableURLs = s.Secret(node + "/a/," + node)
			c.URLs, c.APIKey = strings.Split(c.RenewableURLs.Text(), ","), "unused"
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := outgoingtest.NewService(t, func(w http.ResponseWriter, r *http.Request) {
				if body, err := io.ReadAll(r.Body); err != nil || r.Method == http.MethodPost && len(body) == 0 {
					t.Errorf("the request has lost its body: %v", err)
				}
				w.Header().Set(elasticHeader, "Elasticsearch")
			})
			cfg := Config{URLs: []string{s.URL}, CAFile: s.CAFile}
			configure(&cfg, s)
			c := clientOf(t, cfg)
			send := func() error {
				return classify(c.do(t.Context(), call{method: http.MethodPost, path: "/_search", body: struct{}{}}, nil))
			}
			s.CheckRotation(t, send)

			s.Accept("fourth")
			var stopped interface{ Corrected(context.Context) bool }
			if err := send(); projectors.Class(err) != projectors.Fatal || !errors.As(err, &stopped) || stopped.Corrected(t.Context()) {
				t.Fatalf("want a fatal error that is not corrected yet, got %v", err)
			}
			if s.Store("fourth"); !stopped.Corrected(t.Context()) {
				t.Error("a stopped projector would not start again")
			}
		})
	}
}
