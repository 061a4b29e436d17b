package control_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"

	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/test/natstest"
)

// firstLine is a log's destination whose channel is closed by the first line.
type firstLine chan struct{}

func (l firstLine) Write(line []byte) (int, error) {
	select {
	case <-l:
	default:
		close(l)
	}
	return len(line), nil
}

// TestChangesWaitForServer: a change waits while no server answers, until one does or its context ends.
func TestChangesWaitForServer(t *testing.T) {
	changes := map[string]func(ctx context.Context, s control.Store) error{
		"put":    func(ctx context.Context, s control.Store) error { return s.Put(ctx, "k", []byte("new")) },
		"delete": func(ctx context.Context, s control.Store) error { return s.Delete(ctx, "k") },
	}
	for name, change := range changes {
		t.Run(name, func(t *testing.T) {
			server := natstest.Start(t, 0)
			failed := make(firstLine)
			// Disconnecting logs, too: only warnings of the store count.
			log := slog.New(onlyStore{slog.NewTextHandler(failed, nil)})
			s, err := control.OpenJetStream(t.Context(), server.URL(), control.JetStreamConfig{Bucket: "control", Replicas: 1}, log)
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			if err := s.Put(t.Context(), "k", []byte("old")); err != nil {
				t.Fatal(err)
			}
			server.Stop()
			done := make(chan error)
			go func() { done <- change(t.Context(), s) }()
			select {
			case <-failed:
			case err := <-done:
				t.Fatalf("the change did not wait: %v", err)
			}
			stopped := errors.New("stopped")
			ended, cancel := context.WithCancelCause(t.Context())
			cancel(stopped)
			if err := change(ended, s); !errors.Is(err, stopped) {
				t.Errorf("a change with an ended context: %v", err)
			}
			server.Restart()
			if err := <-done; err != nil {
				t.Fatal(err)
			}
			if got, found, err := s.Get(t.Context(), "k"); err != nil || found != (name == "put") || found && string(got) != "new" {
				t.Errorf("the value is %q, %t, %v", got, found, err)
			}
		})
	}
}

// onlyStore passes on what the store logs, and not what its connection does.
type onlyStore struct{ slog.Handler }

func (h onlyStore) Handle(ctx context.Context, r slog.Record) error {
	if r.Message != "control store does not answer, trying again" {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}
