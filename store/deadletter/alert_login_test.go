package deadletter

import (
	"io"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/test/outgoingtest"
)

func TestRotation(t *testing.T) {
	var key atomic.Value
	key.Store("old")
	s := outgoingtest.NewService(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.Header.Get(HeaderSignature) != SignNotice(key.Load().(string), r.Header.Get(HeaderTimestamp), body) {
			w.WriteHeader(http.StatusForbidden)
		}
	})
	a, err := NewAlert(AlertConfig{
		URL: s.SecretURL().Text(), Secret: "old", Depth: 1, CAFile: s.CAFile, RenewableURL: s.SecretURL(),
		RenewableSecret: secret.New("old", func() (string, error) { return key.Load().(string), nil }),
	}, nil, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	s.CheckRotation(t, func() error { return a.post(t.Context(), Notice{}) })
	key.Store("new")
	if err := a.post(t.Context(), Notice{}); err != nil {
		t.Errorf("after the key of the signature has changed: %v", err)
	}
}
