package natstest

import (
	"sync/atomic"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
)

// oneSecret accepts the clients that have a text as their password or token.
type oneSecret struct{ text atomic.Value }

// Check implements server.Authentication.
func (s *oneSecret) Check(c server.ClientAuthentication) bool {
	return c.GetOpts().Password+c.GetOpts().Token == s.text.Load()
}

// StartWithSecret starts a server with JetStream that requires a password or token. require replaces that secret, and
// disconnects all clients.
func StartWithSecret(t testing.TB, text string) (s *server.Server, require func(text string)) {
	t.Helper()
	secret := &oneSecret{}
	secret.text.Store(text)
	s = StartWith(t, server.Options{JetStream: true, CustomClientAuthentication: secret, AuthTimeout: 20})
	return s, func(text string) {
		t.Helper()
		secret.text.Store(text)
		clients, err := s.Connz(nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range clients.Conns {
			if err := s.DisconnectClientByID(c.Cid); err != nil {
				t.Logf("client %d has left: %v", c.Cid, err)
			}
		}
	}
}
