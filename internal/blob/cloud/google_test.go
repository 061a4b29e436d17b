package cloud

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/test/blobtest"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestGoogle(t *testing.T) {
	testplan.Subject(t, "events/brokers")
	server := devstack.FakeGCS(t)
	isolate(t, "STORAGE_EMULATOR_HOST="+strings.TrimPrefix(server, "http://"))
	client := outgoing.Options{NoKeepAlive: true}.Client()
	created, err := client.Post(server+"/storage/v1/b", "application/json", strings.NewReader(`{"name":"bucket"}`))
	must(t, err)
	must(t, created.Body.Close())
	blobtest.Run(t, openURL(t, "gs://bucket"))
	t.Run("names", func(t *testing.T) {
		checkObjectNames(t, "gs://bucket", func() (names []string) {
			answer, err := client.Get(server + "/storage/v1/b/bucket/o")
			must(t, err)
			defer answer.Body.Close()
			var all struct{ Items []struct{ Name string } }
			must(t, json.NewDecoder(answer.Body).Decode(&all))
			for _, o := range all.Items {
				names = append(names, o.Name)
			}
			return names
		})
	})
}

// TestServiceAccount authenticates a request with the key of a service account.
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
	isolate(t, "GOOGLE_APPLICATION_CREDENTIALS="+file)
	r, err := firstRequest(t, "gs://bucket", reading("a/b"))
	must(t, err)
	if got := r.Host + r.URL.EscapedPath(); got != "storage.example.com/storage/v1/b/bucket/o/a%2Fb" || r.Header.Get("Authorization") != "Bearer token" {
		t.Errorf("the object is at %s, with authorization %q", got, r.Header.Get("Authorization"))
	}
}
