package control_test

import (
	"fmt"
	"log/slog"
	"testing"

	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/test/natstest"
)

// TestReplicasReadWhatWasWritten: with replicas, a read and a listing have every write that was acknowledged before
// them, whichever server answers.
func TestReplicasReadWhatWasWritten(t *testing.T) {
	cluster := natstest.StartCluster(t, 3)
	s, err := control.OpenJetStream(t.Context(), cluster.URL(), control.JetStreamConfig{Bucket: "control", Replicas: 3}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	const reads, every = 300, 5
	old, incomplete := 0, 0
	for i := range reads {
		value := fmt.Sprint(i)
		if err := s.Put(t.Context(), "position", []byte(value)); err != nil {
			t.Fatal(err)
		}
		if got, _, err := s.Get(t.Context(), "position"); err != nil {
			t.Fatal(err)
		} else if string(got) != value {
			old++
		}
		if i%every != 0 {
			continue
		}
		if err := s.Put(t.Context(), "letters/"+value, nil); err != nil {
			t.Fatal(err)
		}
		keys := 0
		if err := control.ListKeys(t.Context(), s, "letters/", func(string) error { keys++; return nil }); err != nil {
			t.Fatal(err)
		}
		if keys != i/every+1 {
			incomplete++
		}
	}
	if old > 0 || incomplete > 0 {
		t.Errorf("%d of %d reads returned an older value, %d of %d listings lacked a key", old, reads, incomplete, reads/every)
	}
}
