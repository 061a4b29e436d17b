package issuer

import (
	"strings"
	"testing"
)

func TestProbe(t *testing.T) {
	private := jwkOf(ecKey, object{"d": "AQ"})
	for body, want := range map[string]string{
		"{}": "not a JWKS", keysOf(): "is empty", keysOf(private): "its private part is published", keysOf(private, jwkOf(edKey, nil)): "",
	} {
		w := newWorld(t, nil)
		w.serve(body)
		got := Probe(t.Context(), []Settings{{Issuer: w.server.URL, Secret: testSecret}, w.settings})
		if len(got) != min(1, len(want)) || want != "" && (got[0].Setting != "jwks" || !strings.Contains(got[0].Message, want)) {
			t.Errorf("%s: %v", body, got)
		}
		w.wantRequests(1)
	}
}
