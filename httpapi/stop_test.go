package httpapi

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process/inspect"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/test/devstack"
)

// run runs the world's server on a port of its own. stop returns when Run has.
func (w *world) run() (address string, stop func()) {
	ctx, cancel := context.WithCancel(w.t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := w.server.Run(ctx); !errors.Is(err, context.Canceled) {
			w.t.Errorf("Run: %v", err)
		}
	}()
	stop = func() {
		cancel()
		<-ended
	}
	w.t.Cleanup(stop)
	devstack.Eventually(w.t, time.Minute, func() error {
		if w.server.Address() == nil {
			return errors.New("the server does not listen")
		}
		return nil
	})
	return w.server.Address().String(), stop
}

// dialAndAsk opens a connection and sends one request. It does not read the answer.
func dialAndAsk(t *testing.T, address, path, headers string) net.Conn {
	t.Helper()
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
	must(t, err)
	t.Cleanup(func() { must(t, conn.Close()) })
	must(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	_, err = fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: localhost\r\n%s\r\n", path, headers)
	must(t, err)
	return conn
}

// answerOn reads one answer.
func answerOn(t *testing.T, conn net.Conn) (status int, closes bool) {
	t.Helper()
	answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
	must(t, err)
	defer answer.Body.Close()
	_, err = io.Copy(io.Discard, answer.Body)
	must(t, err)
	return answer.StatusCode, answer.Close
}

// slowLocks reads a lock until its context ends, and then needs a moment to return.
type slowLocks struct {
	Locks
	began    chan struct{}
	returned atomic.Bool
}

func (l *slowLocks) Get(ctx context.Context, _ string) (inspect.Lock, error) {
	close(l.began)
	<-ctx.Done()
	<-time.After(100 * time.Millisecond)
	l.returned.Store(true)
	return inspect.Lock{}, ctx.Err()
}

func TestStopWaitsForHandlersThatItCutsOff(t *testing.T) {
	slow := &slowLocks{began: make(chan struct{})}
	w := newWorld(t, func(cfg *route.Config, parts *Parts) {
		cfg.Listen, cfg.StopTimeout, cfg.ReadTimeout, parts.Locks = "127.0.0.1:0", time.Millisecond, time.Hour, slow
	})
	address, stop := w.run()
	dialAndAsk(t, address, "/v1/locks/x", "")
	<-slow.began
	stop()
	if !slow.returned.Load() {
		t.Error("Run has returned while a handler could still use the stores")
	}
}

func TestConnectionsWithoutTokenAreClosed(t *testing.T) {
	w := newWorld(t, func(cfg *route.Config, _ *Parts) {
		cfg.Listen, cfg.Token, cfg.MaxConnections = "127.0.0.1:0", "s3cret", 2
	})
	w.server.strangers.Idle = time.Millisecond
	address, _ := w.run()
	const token = "Authorization: Bearer s3cret\r\n"
	trusted := dialAndAsk(t, address, route.HealthPath, token)
	answerOn(t, trusted)

	// Each client keeps its connection, and the next one needs the same place.
	for _, path := range []string{"/v1/status", route.HealthPath, "/v1/status", "/ui/", route.HealthPath} {
		status, closes := answerOn(t, dialAndAsk(t, address, path, ""))
		if refused := path == "/v1/status"; refused != (status == http.StatusUnauthorized) || refused != closes {
			t.Errorf("%s: status %d, closes its connection: %v", path, status, closes)
		}
	}
	_, err := fmt.Fprintf(trusted, "GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n", route.HealthPath)
	must(t, err)
	if status, _ := answerOn(t, trusted); status != http.StatusOK {
		t.Errorf("the connection with the token answers %d", status)
	}
}
