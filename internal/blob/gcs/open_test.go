package gcs

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestServiceAccount authenticates a request with the key of a service account. The request is not sent.
func TestServiceAccount(t *testing.T) {
	tokens := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("assertion") == "" {
			t.Errorf("request for a token: %v", r.Form)
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"access_token":"token","token_type":"Bearer","expires_in":3600}`)
	}))
	defer tokens.Close()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(map[string]string{
		"type": "service_account", "client_email": "someone@example.com", "token_uri": tokens.URL, "universe_domain": "example.com",
		"private_key": string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})),
	})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "account.json")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("STORAGE_EMULATOR_HOST", "")
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", file)
	opened, err := open(t.Context(), &url.URL{Scheme: "gs", Host: "bucket"})
	if err != nil {
		t.Fatal(err)
	}
	s := opened.(*store)
	r := s.object(http.MethodGet, "a/b", nil)
	if got := r.URL.String(); got != "https://storage.example.com/storage/v1/b/bucket/o/a%2Fb" {
		t.Errorf("the object is at %s", got)
	}
	signed := httptest.NewRequestWithContext(t.Context(), r.Method, r.URL.String(), nil)
	if err := s.client.Sign(signed, nil); err != nil || signed.Header.Get("Authorization") != "Bearer token" {
		t.Errorf("authorization %q, %v", signed.Header.Get("Authorization"), err)
	}
}

func TestParameters(t *testing.T) {
	for query, want := range map[string]string{
		"": "", "anonymous=true": "", "access_id=-": "", "universe_domain=example.com&grpc=true&private_key_path=x": "",
		"zonal=true": "zonal buckets", "anonymous=perhaps": "want true or false", "region=eu": `unknown parameter "region"`,
	} {
		o, err := parse(&url.URL{RawQuery: query})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", query, err, want)
		}
		if want := strings.Contains(query, "=true") && strings.HasPrefix(query, "anon") || query == "access_id=-"; o.anonymous != want {
			t.Errorf("%s: anonymous is %t", query, o.anonymous)
		}
	}
}
