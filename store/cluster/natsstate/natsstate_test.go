package natsstate

import (
	"bytes"
	"errors"
	"fmt"
	"hash/fnv"
	"log/slog"
	"strings"
	"testing"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"
	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	journalstream "github.com/lanternist/lanternist/store/journal/jetstream"
	"github.com/lanternist/lanternist/test/clustertest"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/journaltest"
	"github.com/lanternist/lanternist/test/natstest"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m,
		// The embedded nats-server keeps these for the life of a process.
		goleak.IgnoreAnyFunction("github.com/nats-io/nats-server/v2/server.(*Server).startGoRoutine"),
		goleak.IgnoreAnyFunction("github.com/nats-io/nats-server/v2/server.init.0.func1"))
}

var quiet = slog.New(slog.DiscardHandler)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func streamOf(home string) string {
	hash := fnv.New64a()
	hash.Write([]byte(home))
	return fmt.Sprintf("S%x", hash.Sum64())
}

func open(t *testing.T, cfg Config) *State {
	t.Helper()
	s, err := Open(t.Context(), cfg, quiet)
	check(t, err)
	t.Cleanup(func() { s.Close() })
	return s
}

// take takes Source, and returns its fence and both stores.
func take(t *testing.T, s *State) (cluster.Fence, control.Store, journal.Log) {
	t.Helper()
	r, err := s.Roster(t.Context())
	check(t, err)
	seen := r.Duty(cluster.Source)
	next := cluster.Duty{Name: seen.Name, Term: seen.Term + 1, Node: "a", Instance: "1"}
	check(t, s.Swap(t.Context(), seen, next))
	fence := func() cluster.Duty { return next }
	store, err := s.Control(t.Context(), fence)
	check(t, err)
	log, err := s.Log(t.Context(), fence)
	check(t, err)
	return fence, store, log
}

func runSuite(t *testing.T, url string, replicas int) {
	clustertest.Run(t, func(t *testing.T, home string) (cluster.Backend, error) {
		return Open(t.Context(), Config{URL: url, Stream: streamOf(home), Replicas: replicas}, quiet)
	})
}

func TestConformance(t *testing.T) {
	t.Parallel()
	runSuite(t, natstest.Start(t, 0).URL(), 1)
}

// TestLog opens each log in a new term.
func TestLog(t *testing.T) {
	t.Parallel()
	url := natstest.Start(t, 0).URL()
	journaltest.Run(t, func(t *testing.T, home string) (journal.Log, error) {
		_, _, log := take(t, open(t, Config{URL: url, Stream: streamOf(home)}))
		return log, nil
	})
}

// TestSingleDaemonBecomesCluster: its entries and values stay, and it can neither append nor start again.
func TestSingleDaemonBecomesCluster(t *testing.T) {
	t.Parallel()
	ctx, url := t.Context(), natstest.Start(t, 0).URL()
	single, err := journalstream.Open(ctx, url, journalstream.Config{}, quiet)
	check(t, err)
	defer single.Close()
	bucket, err := control.OpenJetStream(ctx, url, control.JetStreamConfig{Bucket: "LANTERNIST", Replicas: 1}, quiet)
	check(t, err)
	defer bucket.Close()
	entry := func(sequence uint64) []byte {
		return bytes.Repeat(journaltest.Entry(sequence), 1+int(sequence%2)*single.MaxInline()/len(journaltest.Entry(sequence)))
	}
	for sequence := uint64(7); sequence <= 10; sequence++ {
		check(t, single.Append(ctx, sequence, entry(sequence)))
	}
	check(t, errors.Join(bucket.Put(ctx, "kept", []byte("1")), bucket.Put(ctx, "gone", nil), bucket.Delete(ctx, "gone")))

	_, store, log := take(t, open(t, Config{URL: url}))
	if err := single.Append(ctx, 11, []byte("late")); !errors.Is(err, journal.ErrFenced) {
		t.Errorf("append of the single daemon: %v", err)
	}
	check(t, errors.Join(log.Append(ctx, 11, entry(11)), log.Append(ctx, 12, entry(12)), log.Trim(ctx, 8)))
	for sequence := uint64(8); sequence <= 12; sequence++ {
		if got, err := log.Read(ctx, sequence); err != nil || !bytes.Equal(got, entry(sequence)) {
			t.Errorf("entry %d: %d bytes, %v", sequence, len(got), err)
		}
	}
	var listed string
	check(t, store.List(ctx, "", func(key string, value []byte) error { listed += key + "=" + string(value); return nil }))
	if listed != "kept=1" {
		t.Errorf("the control store has %q", listed)
	}
	_, err = journalstream.Open(ctx, url, journalstream.Config{}, quiet)
	wantText(t, err, "add a cluster section")
}

func wantText(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}

func TestVersions(t *testing.T) {
	for _, version := range []string{"2.12.1", "2.12.10-RC.1", "2.14.0", "3.0.0"} {
		check(t, checkVersion(version))
	}
	for _, version := range []string{"", "1.14.1", "2.9.25", "2.11.17", "2.12.0"} {
		wantText(t, checkVersion(version), "needs nats-server 2.12.1")
	}
}

func TestRefusals(t *testing.T) {
	t.Parallel()
	ctx, server := t.Context(), natstest.Start(t, 0)
	cfg := Config{URL: server.URL()}
	s := open(t, cfg)
	fence, store, _ := take(t, s)
	wantText(t, store.Put(ctx, dutyPrefix+cluster.Source, nil), "reserved")
	wantText(t, store.Put(ctx, "large", make([]byte, 1<<20)), "max_payload")

	stream, err := s.js.Stream(ctx, "LANTERNIST")
	check(t, err)
	newer := stream.CachedInfo().Config
	newer.Metadata["lanternist_format"] = "3"
	_, err = s.js.UpdateStream(ctx, newer)
	check(t, err)
	_, err = s.Log(ctx, fence)
	wantText(t, err, "newer Lanternist: the stream has format 3")

	_, err = s.publish(ctx, s.message(keyFormat, []byte("2")))
	check(t, err)
	_, err = Open(ctx, cfg, quiet)
	wantText(t, err, "newer Lanternist: duties and heartbeats have format 2")

	_, err = s.js.CreateKeyValue(ctx, jetstream.KeyValueConfig{Bucket: "expiring", TTL: time.Hour})
	check(t, err)
	_, err = Open(ctx, Config{URL: cfg.URL, Stream: "expiring"}, quiet)
	wantText(t, err, "set its TTL to 0")

	_, err = Open(ctx, Config{URL: natstest.StartWith(t, natsserver.Options{}).ClientURL()}, quiet)
	wantText(t, err, "JetStream is not enabled")

	server.Stop()
	if _, err = Open(ctx, cfg, quiet); !errors.Is(err, journal.ErrUnreachable) {
		t.Errorf("open without a server: %v", err)
	}
}

// TestLateWriteIsIgnored: an attempt that arrives after a later write does not overwrite it.
func TestLateWriteIsIgnored(t *testing.T) {
	t.Parallel()
	s := open(t, Config{URL: natstest.Start(t, 0).URL()})
	fence, store, _ := take(t, s)
	for _, ops := range [][]control.Op{{{Key: "a"}}, {{Key: "b"}, {Key: "a"}}} {
		id := fmt.Sprint(len(ops))
		check(t, s.write(t.Context(), fence(), id, ops))
		check(t, store.Put(t.Context(), "a", []byte("later")))
		check(t, s.write(t.Context(), fence(), id, ops))
		if got, _, err := store.Get(t.Context(), "a"); err != nil || string(got) != "later" {
			t.Errorf("after a late batch of %d, the value is %q, %v", len(ops), got, err)
		}
	}
}

// TestLostAnswers: a write waits, and an append is stored once.
func TestLostAnswers(t *testing.T) {
	t.Parallel()
	ctx, url := t.Context(), natstest.Start(t, 0).URL()
	proxy, err := faultproxy.New(strings.TrimPrefix(url, "nats://"))
	check(t, err)
	defer proxy.Close()
	_, store, log := take(t, open(t, Config{URL: "nats://" + proxy.Address()}))
	direct := open(t, Config{URL: url})
	reader, err := direct.Log(ctx, cluster.ReadOnly)
	check(t, err)

	proxy.Vanish(faultproxy.ToClient)
	results := make(chan error, 2)
	go func() { results <- log.Append(ctx, 1, []byte("1")) }()
	go func() { results <- control.Apply(ctx, store, control.Op{Key: "a"}, control.Op{Key: "b"}) }()
	devstack.Eventually(t, time.Minute, func() error {
		_, err := reader.Read(ctx, 1)
		return err
	})
	check(t, proxy.Heal())
	proxy.Cut()
	check(t, errors.Join(<-results, <-results))
	check(t, log.Append(ctx, 2, []byte("2")))
	if got, err := reader.Read(ctx, 2); err != nil || string(got) != "2" {
		t.Errorf("entry 2 is %q, %v", got, err)
	}
}

// TestRemovedStreams: a new journal continues under the same term, and an old journal under new duties.
func TestRemovedStreams(t *testing.T) {
	t.Parallel()
	ctx, cfg := t.Context(), Config{URL: natstest.Start(t, 0).URL()}
	s := open(t, cfg)
	take(t, s)
	fence, _, log := take(t, s)
	check(t, log.Append(ctx, 1, []byte("1")))
	check(t, journalstream.Remove(ctx, cfg.URL, journalstream.Config{Stream: "LANTERNIST"}, quiet))
	log, err := s.Log(ctx, fence)
	check(t, err)
	check(t, log.Append(ctx, 50, []byte("50")))

	check(t, journalstream.Remove(ctx, cfg.URL, journalstream.Config{Stream: "KV_LANTERNIST"}, quiet))
	_, _, log = take(t, open(t, cfg))
	check(t, log.Append(ctx, 51, []byte("51")))
	if r, err := s.Beat(ctx, cluster.Node{Name: "a"}); err != nil || r.Duty(cluster.Source).Term != 1 {
		t.Errorf("the first process sees %+v, %v", r, err)
	}
}
