package jetstream

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/natstest"
)

// TestReplicas: an entry can be read as soon as it is appended, also from a stream that was made to let any replica
// answer. The last entry is known for certain, also on an idle stream.
func TestReplicas(t *testing.T) {
	cluster := natstest.StartCluster(t, 3)
	conn, err := nats.Connect(cluster.URL(), nats.Timeout(time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		t.Fatal(err)
	}
	_, err = js.CreateStream(t.Context(), jetstream.StreamConfig{
		Name: "J", Subjects: []string{"J.batches"}, Discard: jetstream.DiscardNew, Replicas: 3, AllowDirect: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	log, err := Open(t.Context(), cluster.URL(), Config{Stream: "J", Replicas: 3}, discard())
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	const entries = 300
	missing := 0
	for sequence := uint64(1); sequence <= entries; sequence++ {
		if err := log.Append(t.Context(), sequence, fmt.Append(nil, sequence)); err != nil {
			t.Fatal(err)
		}
		if _, err := log.Read(t.Context(), sequence); errors.Is(err, journal.ErrNotFound) {
			missing++
		} else if err != nil {
			t.Fatal(err)
		}
	}
	if missing > 0 {
		t.Errorf("%d of %d entries were not found after their append", missing, entries)
	}
	for range 2 {
		if last, err := log.Last(t.Context()); err != nil || last != entries {
			t.Errorf("the last entry is %d, %v; want %d", last, err, entries)
		}
	}
}

// TestQuorum: a leader's answer counts when a majority has answered the leader since the first one.
func TestQuorum(t *testing.T) {
	const s = time.Second
	for name, test := range map[string]struct {
		answers [][]time.Duration // silence of the replicas, in one answer after the other
		want    bool
	}{
		"one server":                   {[][]time.Duration{{}}, true},
		"first answer":                 {[][]time.Duration{{s, s}}, false},
		"cut off":                      {[][]time.Duration{{s, s}, {2 * s, 2 * s}, {60 * s, 60 * s}}, false},
		"never heard of":               {[][]time.Duration{{0, 0}, {0, 0}}, false},
		"one of two answers":           {[][]time.Duration{{s, s}, {s / 2, 2 * s}}, true},
		"one of four answers":          {[][]time.Duration{{s, s, s, s}, {s / 2, 2 * s, 2 * s, 2 * s}}, false},
		"two of four, after another":   {[][]time.Duration{{s, s, s, s}, {s / 2, 2 * s, 2 * s, 2 * s}, {s, s / 2, 3 * s, 3 * s}}, true},
		"the same one of four answers": {[][]time.Duration{{s, s, s, s}, {s / 2, 2 * s, 2 * s, 2 * s}, {s / 4, 3 * s, 3 * s, 3 * s}}, false},
	} {
		var q quorum
		got := false
		for _, silence := range test.answers {
			c := &jetstream.ClusterInfo{Leader: "a"}
			for i, d := range silence {
				c.Replicas = append(c.Replicas, &jetstream.PeerInfo{Name: fmt.Sprint(i), Active: d})
			}
			got = q.confirms(c)
		}
		if got != test.want {
			t.Errorf("%s: confirmed is %t", name, got)
		}
	}
	var q quorum
	q.confirms(&jetstream.ClusterInfo{Leader: "a", Replicas: []*jetstream.PeerInfo{{Name: "b", Active: s}, {Name: "c", Active: s}}})
	if q.confirms(&jetstream.ClusterInfo{Leader: "b", Replicas: []*jetstream.PeerInfo{{Name: "a", Active: s}, {Name: "c", Active: s / 2}}}) {
		t.Error("answers of two leaders were compared")
	}
}

func TestAnAnswerWithoutALeaderConfirmsNothing(t *testing.T) {
	var q quorum
	for _, silent := range []time.Duration{time.Second, time.Millisecond} {
		if q.confirms(&jetstream.ClusterInfo{Replicas: []*jetstream.PeerInfo{{Name: "b", Active: silent}, {Name: "c", Active: silent}}}) {
			t.Errorf("replicas that were silent for %v confirm a server that does not lead", silent)
		}
	}
}
