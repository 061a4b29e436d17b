package search

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/outgoingtest"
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
			if err := send(); sink.Class(err) != sink.Fatal || !errors.As(err, &stopped) || stopped.Corrected(t.Context()) {
				t.Fatalf("want a fatal error that is not corrected yet, got %v", err)
			}
			if s.Store("fourth"); !stopped.Corrected(t.Context()) {
				t.Error("a stopped projector would not start again")
			}
		})
	}
}

func TestWhichRefusalsOpenTheCircuitOfReaders(t *testing.T) {
	const refusal = `{"error": {"type": "security_exception", "reason": "no"}}`
	for name, test := range map[string]struct {
		status int
		body   string
		want   sink.CircuitState
	}{
		"wrong password":            {http.StatusUnauthorized, refusal, sink.CircuitOpen},
		"wrong password at a proxy": {http.StatusUnauthorized, "Unauthorized", sink.CircuitOpen},
		"missing privilege":         {http.StatusForbidden, refusal, sink.CircuitClosed},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				http.Error(w, test.body, test.status)
			}))
			t.Cleanup(server.Close)
			c := clientOf(t, Config{URLs: []string{server.URL}})
			circuit := sink.NewCircuit(sink.CircuitConfig{Failures: 1})
			err := circuit.Read(t.Context(), func() error { return c.Ping(t.Context()) })
			if got := circuit.Status().Reads; got != test.want || sink.Class(err) != sink.Fatal {
				t.Errorf("the circuit is %s after %v; want %s after a fatal error", got, err, test.want)
			}
		})
	}
}
