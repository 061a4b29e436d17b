package tracing

import (
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/test/outgoingtest"
)

func TestRotation(t *testing.T) {
	for _, inURL := range []bool{false, true} {
		s := outgoingtest.NewService(t, func(http.ResponseWriter, *http.Request) {})
		cfg := Config{URL: s.URL, RenewableHeaders: map[string]*secret.Value{"authorization": s.Secret("Bearer %s")}}
		if inURL {
			cfg = Config{URL: s.SecretURL().Text() + "/v1/traces", RenewableURL: s.SecretURL()}
		}
		cfg, err := cfg.WithEnvironment(func(name string) string {
			return map[string]string{"OTEL_EXPORTER_OTLP_CERTIFICATE": s.CAFile}[name]
		})
		if err != nil {
			t.Fatal(err)
		}
		tracer := New(cfg, slog.New(slog.DiscardHandler))
		s.CheckRotation(t, func() error {
			_, err := tracer.export(t.Context(), make([]span, 1))
			if strings.Contains(fmt.Sprint(err), "second") {
				t.Errorf("the renewed secret is in %v", err)
			}
			return err
		})
	}
}
