// Package jwttest is an identity provider on loopback for tests. It signs JWTs, and serves its keys and a discovery
// document.
package jwttest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// Audience is the default aud of tokens.
const Audience = "lanternist"

// Issuer signs tokens with ES256. It is safe for concurrent use.
type Issuer struct {
	URL  string // the iss of its tokens
	JWKS string // the URL of its key set

	t       testing.TB
	mu      sync.Mutex
	key     *ecdsa.PrivateKey
	keyID   string
	down    bool
	fetches int
}

// New starts an issuer that stops at the end of the test.
func New(t testing.TB) *Issuer {
	t.Helper()
	i := &Issuer{t: t}
	i.Rotate()
	server := httptest.NewUnstartedServer(http.HandlerFunc(i.serve))
	i.URL = "http://" + server.Listener.Addr().String()
	i.JWKS = i.URL + "/keys"
	server.Start()
	t.Cleanup(server.Close)
	return i
}

// Token returns a signed token. By default, iss is URL, aud is Audience, sub is "user", and exp is in an hour. A claim
// that is nil is left out.
func (i *Issuer) Token(claims map[string]any) string {
	i.t.Helper()
	i.mu.Lock()
	defer i.mu.Unlock()
	token := newToken(jwt.SigningMethodES256, i.URL, claims)
	token.Header["kid"] = i.keyID
	return sign(i.t, token, i.key)
}

// Signed returns a token that is signed with a shared secret. The defaults are those of Issuer.Token.
func Signed(t testing.TB, secret, issuer string, claims map[string]any) string {
	t.Helper()
	return sign(t, newToken(jwt.SigningMethodHS256, issuer, claims), []byte(secret))
}

// Rotate replaces the key. The key set no longer has the key of earlier tokens.
func (i *Issuer) Rotate() {
	i.t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		i.t.Fatal(err)
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	i.key, i.keyID = key, rand.Text()
}

// SetDown begins or ends an outage, during which every request gets 503.
func (i *Issuer) SetDown(down bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.down = down
}

// Fetches returns the number of requests for the key set, including those during an outage.
func (i *Issuer) Fetches() int {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.fetches
}

func (i *Issuer) serve(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if r.URL.Path == "/keys" {
		i.fetches++
	}
	var err error
	switch {
	case i.down:
		http.Error(w, "down", http.StatusServiceUnavailable)
	case r.URL.Path == "/.well-known/openid-configuration":
		err = json.NewEncoder(w).Encode(map[string]string{"issuer": i.URL, "jwks_uri": i.JWKS})
	case r.URL.Path == "/keys":
		err = i.writeKeys(w)
	default:
		http.NotFound(w, r)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

func (i *Issuer) writeKeys(w http.ResponseWriter) error {
	point, err := i.key.PublicKey.Bytes() // 4, x and y
	if err != nil {
		return err
	}
	encode := base64.RawURLEncoding.EncodeToString
	key := map[string]string{"kty": "EC", "crv": "P-256", "kid": i.keyID, "x": encode(point[1:33]), "y": encode(point[33:])}
	return json.NewEncoder(w).Encode(map[string]any{"keys": []any{key}})
}

func newToken(method jwt.SigningMethod, issuer string, claims map[string]any) *jwt.Token {
	all := jwt.MapClaims{"iss": issuer, "aud": Audience, "sub": "user", "exp": time.Now().Add(time.Hour).Unix()}
	maps.Copy(all, claims)
	maps.DeleteFunc(all, func(_ string, value any) bool { return value == nil })
	return jwt.NewWithClaims(method, all)
}

func sign(t testing.TB, token *jwt.Token, key any) string {
	t.Helper()
	text, err := token.SignedString(key)
	if err != nil {
		t.Fatal(err)
	}
	return text
}
