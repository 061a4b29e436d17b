package outgoing

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
)

func TestCloseEndsConnectionsAndAttempts(t *testing.T) {
	dialing := make(chan struct{})
	g := NewSockets(func(ctx context.Context, _, address string) (net.Conn, error) {
		if address == "silent" {
			close(dialing)
			<-ctx.Done()
			return nil, ctx.Err()
		}
		client, _ := net.Pipe()
		return client, nil
	})
	closed, errClosed := g.Dial("pipe", "first")
	open, errOpen := g.Dial("pipe", "second")
	if err := errors.Join(errClosed, errOpen); err != nil {
		t.Fatal(err)
	}
	if err := closed.Close(); err != nil || len(g.open) != 1 {
		t.Errorf("error %v; the group has %d connections, want only the open one", err, len(g.open))
	}
	go func() {
		<-dialing
		g.Close()
	}()
	if _, err := g.Dial("pipe", "silent"); !errors.Is(err, context.Canceled) {
		t.Errorf("an attempt during Close: %v", err)
	}
	if _, err := open.Write([]byte("x")); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("a write during Close: %v", err)
	}
	if _, err := g.Dial("pipe", "late"); !errors.Is(err, net.ErrClosed) {
		t.Errorf("an attempt after Close: %v", err)
	}
}
