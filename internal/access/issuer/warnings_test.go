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

func TestEditableClaimOfClerk(t *testing.T) {
	w := newWorld(t, func(s *Settings) {
		s.Require = "jwt['unsafe_metadata'].org != ''"
		s.Claims = map[string]string{"org": "jwt.unsafe_metadata.org", "role": "jwt.public_metadata.role"}
	})
	if got := Warnings([]Settings{w.settings}); len(got) != 2 || got[0].Setting != "claims.org" || got[1].Setting != "require" {
		t.Errorf("warnings: %v", got)
	}
	w.accepts(sign(ecKey, nil, object{"unsafe_metadata": object{"org": "acme"}}))
}
