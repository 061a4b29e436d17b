package executor

import (
	"errors"
	"io"
	"net/http"
	"testing"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/test/outgoingtest"
)

func TestRotation(t *testing.T) {
	one := &call{Key: "k", HTTP: &process.HTTPRequest{Method: http.MethodPost, Path: "/pay", Body: []byte("{}")}}
	for _, inURL := range []bool{false, true} {
		s := outgoingtest.NewService(t, func(_ http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); string(body) != "{}" || r.URL.Path != "/pay" || r.Header.Get("Idempotency-Key") != "k" {
				t.Errorf("request to %s with %v and %q", r.URL, r.Header, body)
			}
		})
		service := Service{URL: s.URL, CAFile: s.CAFile, RenewableHeaders: map[string]*secret.Value{"authorization": s.Secret("Bearer %s")}}
		if inURL {
			service = Service{URL: s.SecretURL().Text(), CAFile: s.CAFile, RenewableURL: s.SecretURL()}
		}
		c := newClient(service)
		s.CheckRotation(t, func() error {
			o := c.send(t.Context(), one)
			if o.class == blocked {
				return errors.New(o.reason)
			}
			if o.class != answered {
				t.Errorf("the attempt counts against the step: %+v", o)
			}
			return nil
		})
		service.CAFile += ".missing"
		if o := newClient(service).send(t.Context(), one); o.class != blocked {
			t.Errorf("without the CA file: %+v", o)
		}
	}
}
