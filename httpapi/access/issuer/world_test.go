package issuer

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/httpapi/access"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type object = map[string]any

const (
	testIssuer = "https://login.example" // never fetched
	testSecret = "0123456789abcdef0123456789abcdef"
)

var (
	epoch = time.Date(2026, 1, 5, 12, 0, 0, 0, time.UTC)
	b64   = base64.RawURLEncoding.EncodeToString

	rsaKey   = must(rsa.GenerateKey(rand.Reader, 2048))
	ecKey    = newECKey()
	otherKey = newECKey()
	edKey    = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newECKey() *ecdsa.PrivateKey { return must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)) }

// with returns base with changes. A change to nil removes the member.
func with(base, changes object) object {
	o := maps.Clone(base)
	maps.Copy(o, changes)
	maps.DeleteFunc(o, func(_ string, v any) bool { return v == nil })
	return o
}

// jwkOf returns the smallest JWK of a key, with the kid "a", and with changes.
func jwkOf(private crypto.Signer, changes object) object {
	var o object
	switch k := private.Public().(type) {
	case *rsa.PublicKey:
		o = object{"kty": "RSA", "n": b64(k.N.Bytes()), "e": "AQAB"}
	case *ecdsa.PublicKey:
		point := must(k.Bytes())
		o = object{"kty": "EC", "crv": "P-256", "x": b64(point[1:33]), "y": b64(point[33:])}
	case ed25519.PublicKey:
		o = object{"kty": "OKP", "crv": "Ed25519", "x": b64(k)}
	}
	o["kid"] = "a"
	return with(o, changes)
}

func keysOf(keys ...any) string {
	return string(must(json.Marshal(object{"keys": append([]any{}, keys...)})))
}

// sign returns a token that is valid for two days from epoch, with changes to its header and payload.
func sign(key any, header, payload object) string { return signWith(b64, key, header, payload) }

func signWith(encode func([]byte) string, key any, header, payload object) string {
	var method jwt.SigningMethod
	switch key.(type) {
	case *rsa.PrivateKey:
		method = jwt.SigningMethodRS256
	case *ecdsa.PrivateKey:
		method = jwt.SigningMethodES256
	case ed25519.PrivateKey:
		method = jwt.SigningMethodEdDSA
	default:
		method = jwt.SigningMethodHS256
	}
	header = with(object{"alg": method.Alg(), "kid": "a"}, header)
	payload = with(object{"iss": testIssuer, "aud": "api", "sub": "u1", "exp": epoch.Unix() + 48*3600}, payload)
	text := encode(must(json.Marshal(header))) + "." + encode(must(json.Marshal(payload)))
	return text + "." + encode(must(method.Sign(text, key)))
}

// world is a Set with a provider on loopback and a clock that the test moves.
type world struct {
	t        testing.TB
	server   *httptest.Server
	handler  atomic.Value // http.HandlerFunc
	requests atomic.Int64
	elapsed  atomic.Int64
	log      bytes.Buffer // read it only after settle
	settings Settings
	set      *Set
}

// newWorld returns a world whose provider serves ecKey. edit may be nil.
func newWorld(t testing.TB, edit func(*Settings)) *world {
	return startWorld(t, (*httptest.Server).Start, edit)
}

func startWorld(t testing.TB, start func(*httptest.Server), edit func(*Settings)) *world {
	w := &world{t: t}
	w.serve(keysOf(jwkOf(ecKey, nil)))
	w.server = httptest.NewUnstartedServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		w.requests.Add(1)
		w.handler.Load().(http.HandlerFunc)(rw, r)
	}))
	w.server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	start(w.server)
	t.Cleanup(func() { w.settle(); w.server.Close() })
	w.settings = Settings{Name: "shop", Issuer: testIssuer, Audience: "api", JWKS: w.server.URL + "/keys"}
	w.reload(edit)
	return w
}

func useSecret(s *Settings) { s.JWKS, s.Secret = "", testSecret }

func (w *world) useDiscovery(suffix string) {
	w.reload(func(s *Settings) { s.Issuer, s.JWKS = w.server.URL+suffix, "" })
}

func (w *world) reload(edit func(*Settings)) {
	w.t.Helper()
	if edit != nil {
		edit(&w.settings)
	}
	set, err := NewSet([]Settings{w.settings}, access.Limits{Rate: 5}, w.set, slog.New(slog.NewTextHandler(&w.log, nil)))
	if err != nil {
		w.t.Fatal(err)
	}
	w.set, set.now = set, w.now
	if keys := w.keys(); keys != nil {
		keys.now = w.now
	}
}

func (w *world) keys() *keyCache           { return w.set.issuers[w.settings.Issuer].keys }
func (w *world) now() time.Time            { return epoch.Add(time.Duration(w.elapsed.Load())) }
func (w *world) pass(d time.Duration)      { w.elapsed.Add(int64(d)) }
func (w *world) handle(h http.HandlerFunc) { w.handler.Store(h) }

func (w *world) serve(body string) {
	w.handle(func(rw http.ResponseWriter, _ *http.Request) { io.WriteString(rw, body) })
}

func (w *world) fail() {
	w.handle(func(rw http.ResponseWriter, _ *http.Request) { rw.WriteHeader(http.StatusBadGateway) })
}

// hold delays the provider's answers until release is called.
func (w *world) hold() (release func()) {
	h, released := w.handler.Load().(http.HandlerFunc), make(chan struct{})
	w.handle(func(rw http.ResponseWriter, r *http.Request) {
		select {
		case <-released:
			h(rw, r)
		case <-r.Context().Done():
		}
	})
	return func() { close(released) }
}

// settle waits for the running fetch.
func (w *world) settle() {
	if keys := w.keys(); keys != nil {
		keys.mu.Lock()
		pending := keys.pending
		keys.mu.Unlock()
		if pending != nil {
			<-pending
		}
	}
}

func (w *world) wantRequests(n int64) {
	w.t.Helper()
	w.settle()
	if got := w.requests.Load(); got != n {
		w.t.Fatalf("the provider got %d requests, want %d", got, n)
	}
}

func (w *world) accepts(token string) *access.Principal {
	w.t.Helper()
	p, err := w.set.Authenticate(w.t.Context(), token)
	if err != nil {
		w.t.Fatalf("the token is not accepted: %v", err)
	}
	return p
}

func (w *world) refuses(token, want string) *access.Refusal {
	w.t.Helper()
	p, err := w.set.Authenticate(w.t.Context(), token)
	refusal, ok := errors.AsType[*access.Refusal](err)
	if p != nil || !ok || !strings.Contains(err.Error(), want) {
		w.t.Fatalf("got %v, %v; want a refusal with %q", p, err, want)
	}
	if len(token) > 20 && strings.Contains(err.Error(), token[len(token)-20:]) {
		w.t.Errorf("the refusal shows the token: %v", err)
	}
	return refusal
}

// answers expects a refusal with the text want, or a principal if want is empty.
func (w *world) answers(token, want string) {
	w.t.Helper()
	if want == "" {
		w.accepts(token)
	} else {
		w.refuses(token, want)
	}
}

func (w *world) cannotCheck(token, want string) error {
	w.t.Helper()
	p, err := w.set.Authenticate(w.t.Context(), token)
	if _, refused := errors.AsType[*access.Refusal](err); p != nil || err == nil || refused || !strings.Contains(err.Error(), want) {
		w.t.Fatalf("got %v, %v; want an error with %q that is no refusal", p, err, want)
	}
	return err
}
