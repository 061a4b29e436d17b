package devstack

import (
	"context"
	"errors"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
)

// OwnServer is a server that belongs to one test, which may kill it and start it again. Its URL stays the same.
type OwnServer struct{ *servers.Daemon }

// Ports returns the ports of the server. They stay the same.
func (s *OwnServer) Ports() []int { return s.ChosenPorts() }

// ownServer starts a server for one test, and ends it when the test ends.
func ownServer(t testing.TB, program string, start servers.Starter) *OwnServer {
	t.Helper()
	return &OwnServer{forTest(t, program, start)}
}

// forTest calls start with a new host, which is closed when the test ends.
func forTest[T any](t testing.TB, program string, start func(context.Context, *servers.Host) (T, error)) T {
	t.Helper()
	needServices(t)
	ctx, cancel := context.WithTimeout(context.Background(), serviceWithin)
	defer cancel()
	dir, err := servers.NewDir("", "own-*")
	requireService(t, program, err)
	h, err := servers.NewHost(dir, nil, report)
	if err != nil {
		requireService(t, program, errors.Join(err, dir.Remove()))
	}
	t.Cleanup(func() {
		if err := h.Close(); err != nil {
			t.Errorf("close %s: %v", program, err)
		}
	})
	started, err := start(ctx, h)
	requireService(t, program, err)
	return started
}
