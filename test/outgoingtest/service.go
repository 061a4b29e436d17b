// Package outgoingtest checks that the client of an HTTP service trusts a CA file, and follows a rotation of its secret.
package outgoingtest

import (
	"crypto/tls"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
)

// Service is an HTTPS server with a private authority. It answers 401 unless a request has the present secret as its
// password, or as the last word of the header Authorization. The first secret is "first".
type Service struct {
	URL, CAFile string
	Refusals    atomic.Int64

	accepted, stored atomic.Value // string
}

// NewService starts a service that passes accepted requests to a handler.
func NewService(t *testing.T, handler http.HandlerFunc) *Service {
	t.Helper()
	ca := tlsproxy.NewAuthority(t)
	s := &Service{CAFile: ca.File}
	s.Rotate("first")
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, sent, isBasic := r.BasicAuth()
		if !isBasic {
			_, sent, _ = strings.Cut(r.Header.Get("Authorization"), " ")
		}
		if sent != s.accepted.Load() {
			s.Refusals.Add(1)
			http.Error(w, "wrong secret "+sent, http.StatusUnauthorized)
			return
		}
		handler(w, r)
	}))
	server.TLS, server.Config.ErrorLog = ca.Server(tls.NoClientCert), slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.StartTLS()
	t.Cleanup(server.Close)
	s.URL = server.URL
	return s
}

// Accept changes the secret in the service.
func (s *Service) Accept(text string) { s.accepted.Store(text) }

// Store changes the secret that clients read. "" makes it unreadable, with the error os.ErrNotExist.
func (s *Service) Store(text string) { s.stored.Store(text) }

// Rotate calls Store and Accept.
func (s *Service) Rotate(text string) {
	s.Store(text)
	s.Accept(text)
}

// Secret returns a value that has the stored secret in place of the %s in a format.
func (s *Service) Secret(format string) *secret.Value {
	return secret.New(fmt.Sprintf(format, s.stored.Load()), func() (string, error) {
		if s.stored.Load() == "" {
			return "", os.ErrNotExist
		}
		return fmt.Sprintf(format, s.stored.Load()), nil
	})
}

// SecretURL returns the service's URL with the stored secret as password.
func (s *Service) SecretURL() *secret.Value {
	return s.Secret(strings.Replace(s.URL, "//", "//user:%s@", 1))
}

// CheckRotation checks a client that uses a value of Secret or SecretURL. send makes it send a request.
func (s *Service) CheckRotation(t *testing.T, send func() error) {
	t.Helper()
	for i, step := range []struct {
		stored, accepted, wantError string
		refusals                    int64
	}{
		{"first", "first", "", 0},
		{"second", "first", "", 0}, // the file changes before the service
		{"second", "second", "", 1},
		{"second", "second", "", 0},
		{"second", "third", "401", 1}, // the service changes before the file
		{"", "third", os.ErrNotExist.Error(), 1},
		{"wrong", "third", "401", 2},
		{"two\nlines", "third", "401", 2},
		{"third", "third", "", 1},
	} {
		s.Store(step.stored)
		s.Accept(step.accepted)
		err := send()
		refusals := s.Refusals.Swap(0)
		if (err == nil) != (step.wantError == "") || !strings.Contains(fmt.Sprint(err), step.wantError) || refusals != step.refusals {
			t.Fatalf("step %d, %+v: got %d refusals and the error %v", i, step, refusals, err)
		}
	}
}
