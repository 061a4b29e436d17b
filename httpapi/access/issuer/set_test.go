package issuer

import (
	"crypto/sha256"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/internal/lru"
	"github.com/lanternist/lanternist/test/jwttest"
)

func TestRememberedTokenExpires(t *testing.T) {
	for key, w := range map[string]*world{"": newWorld(t, nil), testSecret: newWorld(t, useSecret)} {
		payload := object{"exp": epoch.Unix() + 60}
		token := sign(ecKey, nil, payload)
		if key != "" {
			token = sign([]byte(key), nil, payload)
		}
		first := w.accepts(token)
		w.pass(time.Minute + tolerance - time.Millisecond)
		if w.accepts(token) != first {
			t.Error("the token was verified again")
		}
		w.refuses(token[:strings.LastIndexByte(token, '.')+1], "does not match")
		w.pass(time.Millisecond)
		w.refuses(token, reasonExpired)
	}
}

func TestRememberedTokensAreBounded(t *testing.T) {
	w := newWorld(t, useSecret)
	w.set.remembered = lru.New[[sha256.Size]byte, *accepted](2 * MaxTokenBytes)
	token := sign([]byte(testSecret), nil, nil)
	first := w.accepts(token)
	for i := range 2 {
		w.accepts(sign([]byte(testSecret), nil, object{"jti": i, "x": strings.Repeat("x", 12000)}))
	}
	if w.accepts(token) == first {
		t.Error("the oldest token is still remembered")
	}
}

func TestReload(t *testing.T) {
	w := newWorld(t, nil)
	token := sign(ecKey, nil, nil)
	w.accepts(token)
	w.fail()

	w.reload(func(s *Settings) { s.Name, s.Claims = "store", map[string]string{"id": "jwt.sub"} })
	if p := w.accepts(token); p.Issuer != "store" || p.Claims["id"] != "u1" {
		t.Errorf("the principal is %+v", p)
	}
	w.reload(func(s *Settings) { s.Audience = "web" })
	w.refuses(token, "its aud is")
	w.wantRequests(1)

	w.reload(func(s *Settings) { s.Audience, s.JWKS = "api", s.JWKS+"2" })
	w.cannotCheck(token, "status 502")
	w.reload(useSecret)
	w.refuses(token, "allows only HS256")
}

func TestSeveralIssuers(t *testing.T) {
	a, b := jwttest.New(t), jwttest.New(t)
	set, err := NewSet([]Settings{
		{Name: "a", Issuer: a.URL, Audience: jwttest.Audience},
		{Name: "b", Issuer: b.URL, Audience: jwttest.Audience, JWKS: b.JWKS},
		{Name: "c", Issuer: "backend", Audience: jwttest.Audience, Secret: testSecret},
	}, access.Limits{}, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	expect := func(token, want string) {
		t.Helper()
		if p, err := set.Authenticate(t.Context(), token); (err == nil) != (want != "") || err == nil && p.Issuer != want {
			t.Errorf("got %+v, %v; want the issuer %q", p, err, want)
		}
	}
	b.SetDown(true)
	expect(b.Token(nil), "")
	old := a.Token(nil)
	expect(old, "a")
	expect(jwttest.Signed(t, testSecret, "backend", nil), "c")
	a.Rotate()
	expect(a.Token(nil), "a")
	expect(old, "")
	expect(b.Token(object{"iss": a.URL}), "")
	expect(jwttest.Signed(t, testSecret, a.URL, nil), "")
	if a.Fetches() != 2 || b.Fetches() != 1 {
		t.Errorf("the issuers got %d and %d fetches", a.Fetches(), b.Fetches())
	}
}

func BenchmarkAuthenticate(b *testing.B) {
	w := newWorld(b, func(s *Settings) { s.Claims = map[string]string{"id": "jwt.sub", "tenant": "jwt.app.tenant"} })
	token := sign(ecKey, nil, object{"app": object{"tenant": "acme"}, "x": strings.Repeat("x", 500)})
	w.accepts(token)
	b.Run("remembered", func(b *testing.B) {
		for b.Loop() {
			if _, err := w.set.Authenticate(b.Context(), token); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("new", func(b *testing.B) {
		for b.Loop() {
			if _, _, err := w.set.verify(b.Context(), token); err != nil {
				b.Fatal(err)
			}
		}
	})
}
