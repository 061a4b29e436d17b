package vectors

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/test/outgoingtest"
	"github.com/lanternist/lanternist/views/embedding"
)

func TestRotation(t *testing.T) {
	for _, inURL := range []bool{false, true} {
		s := outgoingtest.NewService(t, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"data":[{"embedding":%s}]}`, embedding.AppendValues(nil, embedtest.Vector("a", 32)))
		})
		secrets := Secrets{URL: secret.Fixed(s.URL), Key: s.Secret("%s")}
		if inURL {
			secrets = Secrets{URL: s.SecretURL()}
		}
		cfg := &Config{URL: secrets.URL.Text(), Key: secrets.Key.Text(), CAFile: s.CAFile, Renewable: secrets}
		set := setOf(cfg)
		s.CheckRotation(t, func() error {
			c, err := set.caller(settings, false)
			if err == nil {
				_, err = c.embed(t.Context(), []string{"a"})
			}
			return err
		})

		s.Accept("fourth")
		if results, err := set.Documents(t.Context(), settings, []string{"a"}); err == nil || results[0].Refusal != nil {
			t.Errorf("a refused key must not count against a text: %+v, %v", results, err)
		}
		before := set.clients["small"]
		cfg.Renewable.URL = secret.Fixed(cfg.URL)
		if c, err := set.caller(settings, false); err != nil || c.client != before {
			t.Errorf("equal settings have replaced the client: %v", err)
		}
	}
}
