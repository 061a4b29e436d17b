package live

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/lanternist/lanternist/store/mirror"
)

// many returns pairs for round: n documents with one body, whose ids begin with a prefix.
func many(prefix string, n int, body string) (pairs []string) {
	for _, id := range numbers(n) {
		pairs = append(pairs, prefix+id, body)
	}
	return pairs
}

func manyOfAda(n int) (documents []Document) {
	for _, id := range numbers(n) {
		documents = append(documents, adas(id, "a", 1))
	}
	return documents
}

func kib(n int) string { return strings.Repeat("x", n<<10) }

func TestResultLimit(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		for _, n := range []int{MaxDocuments + 1, readMax + 1} {
			if o := <-begin(w.subscribe(ownedBy("ada")), 0, reads(manyOfAda(n)...)); !errors.Is(o.err, ErrTooLarge) {
				t.Errorf("a first result of %d documents: %v", n, o.err)
			}
		}
		s := w.follow(ownedBy("ada"), manyOfAda(MaxDocuments)...)
		w.round("new", order("ada", "a", ""), "0", "") // too many only within the round
		w.want(s, "+new -0 @2")
		w.round("0", order("ada", "a", ""))
		w.wantEnd(s, ErrTooLarge)
	})
}

func TestNumberOfSubscriptions(t *testing.T) {
	inWorld(t, Config{Subscriptions: MaxBroad + 2}, func(t *testing.T, w *world) {
		var last *Subscription
		for range MaxBroad {
			last = w.subscribe(everything())
		}
		if _, err := w.hubs.Subscribe(w.fakeSource, everything()); !errors.Is(err, ErrTooBroad) {
			t.Errorf("another one without an equality: %v", err)
		}
		w.subscribe(ownedBy("ada"))
		w.subscribe(Query{HasID: true, Select: everything().Select})
		if _, err := w.hubs.Subscribe(&fakeSource{}, ownedBy("ada")); !errors.Is(err, ErrTooMany) {
			t.Errorf("another one of another view: %v", err)
		}
		last.Close()
		w.follow(everything())
		if got := w.hubs.Stats(); got.Subscriptions != MaxBroad+2 || got.Starting != MaxBroad+1 {
			t.Errorf("%+v", got)
		}
	})
}

func TestNumberOfFirstReads(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		var started atomic.Int32
		proceed := make(chan struct{})
		var all []<-chan outcome
		for range 40 {
			all = append(all, begin(w.subscribe(ownedBy("ada")), 0, func(context.Context, mirror.Progress, func(Document) error) error {
				started.Add(1)
				<-proceed
				return nil
			}))
		}
		if synctest.Wait(); started.Load() != 32 {
			t.Errorf("%d reads at once", started.Load())
		}
		close(proceed)
		for _, done := range all {
			if o := <-done; text(o.Batch) != "[] @1" {
				t.Errorf("%s: %v", text(o.Batch), o.err)
			}
		}
	})
}

func TestSlowClientIsDisconnected(t *testing.T) {
	inWorld(t, Config{}, func(_ *testing.T, w *world) {
		slow, healthy := w.follow(ownedBy("ada")), w.follow(ownedBy("ada"))
		for _, id := range numbers(4) {
			w.round(id, order("ada", kib(400), ""))
			w.want(healthy, text(Batch{Puts: []Document{{ID: id}}, Position: at(w.watermark)}))
		}
		w.wantEnd(slow, ErrBacklog)
	})
}

func TestBacklogExcludesOneRoundAndReplacedChanges(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		s := w.follow(ownedBy("ada"), manyOfAda(MaxDocuments)...)
		w.round("0", order("ada", "b", ""))
		w.round(many("", MaxDocuments, order("ada", kib(4), ""))...)
		for _, n := range numbers(20) {
			w.round("0", order("ada", kib(100)+n, ""))
		}
		synctest.Wait()
		if b, err := s.Take(); err != nil || len(b.Puts) != MaxDocuments {
			t.Errorf("%d puts: %v", len(b.Puts), err)
		}
	})
}

func TestLargestBacklogIsDisconnected(t *testing.T) {
	inWorld(t, Config{Memory: 1 << 20}, func(t *testing.T, w *world) {
		large, small, last := w.follow(ownedBy("ada")), w.follow(ownedBy("bea")), w.follow(ownedBy("cy"))
		w.round("1", order("ada", kib(500), ""))
		synctest.Wait()
		if _, err := large.Take(); err != nil { // it counts until it is sent
			t.Fatal(err)
		}
		w.round("2", order("bea", kib(200), ""))
		synctest.Wait()
		w.round("3", order("cy", kib(300), ""))
		w.wantEnd(large, ErrMemory)
		w.want(small, "+2 @4")
		w.want(last, "+3 @4")

		if o := <-begin(w.subscribe(ownedBy("ada")), 0, reads(adas("1", kib(1000), 1))); !errors.Is(o.err, ErrMemory) {
			t.Errorf("a first result above the limit: %v", o.err)
		}
		w.want(small, "@4")
	})
}

func TestFullMemoryRefusesSubscriptions(t *testing.T) {
	inWorld(t, Config{Memory: 64 << 10}, func(t *testing.T, w *world) {
		var all []*Subscription
		for {
			s, err := w.hubs.Subscribe(w.fakeSource, ownedBy("ada"))
			if errors.Is(err, ErrMemory) {
				break
			}
			if err != nil || (<-begin(s, 0, reads())).err != nil {
				t.Fatalf("subscription %d: %v", len(all), err)
			}
			all = append(all, s)
		}
		for _, s := range all {
			w.want(s, "@1")
		}
	})
}

// stop blocks the goroutine of the hub in a Select, until resume is called.
func (w *world) stop() (resume func()) {
	proceed := make(chan struct{})
	w.follow(Query{ID: "stop", HasID: true, Select: func([]byte) []byte {
		<-proceed
		return nil
	}})
	w.write("stop", "{}", w.mirror)
	synctest.Wait()
	return func() { close(proceed) }
}

func TestUnwatchedDocumentsAreNotQueued(t *testing.T) {
	inWorld(t, Config{Memory: 1 << 20}, func(t *testing.T, w *world) {
		s := w.follow(ownedBy("ada"))
		resume := w.stop()
		before := w.hubs.Stats().Bytes
		w.round(many("", 20_000, order("bea", "a", ""))...)
		if after := w.hubs.Stats().Bytes; after != before {
			t.Errorf("%d bytes, then %d", before, after)
		}
		// No index has document 1 yet when it leaves.
		w.round("1", order("ada", "a", ""), "2", order("ada", "a", ""))
		w.round("1", order("bea", "a", ""))
		resume()
		w.want(s, "+2 @4")
	})
}

func TestFullQueueEndsOnlyTheSubscriptionsOfLostBodies(t *testing.T) {
	inWorld(t, Config{Memory: 1 << 20}, func(_ *testing.T, w *world) {
		flooded, other := w.follow(ownedBy("bea")), w.follow(ownedBy("ada"), adas("mine", "a", 1))
		resume := w.stop()
		w.round(append(many("", 20, order("bea", kib(10), "")), "mine", order("bea", kib(10), ""))...)
		resume()
		w.wantEnd(flooded, ErrOverrun)
		w.want(other, "-mine @2")
	})
}

func TestProjectorNeverWaits(t *testing.T) {
	inWorld(t, Config{Memory: 1 << 20}, func(t *testing.T, w *world) {
		flooded, other := w.follow(ownedBy("bea")), w.follow(ownedBy("ada"))
		resume := w.stop()
		w.hubs.mu.Lock()
		for _, id := range numbers(5000) {
			w.round(id, order("bea", "a", ""))
			if used := w.hubs.queues.used.Load(); used > w.hubs.queues.limit {
				t.Errorf("the queue has %d bytes", used)
			}
		}
		w.hubs.mu.Unlock()
		resume()
		w.wantEnd(flooded, ErrOverrun)
		w.wantEnd(other, ErrOverrun)
	})
}

func TestBulkUpdateEndsOnlyFirstReads(t *testing.T) {
	inWorld(t, Config{Memory: 1 << 20}, func(t *testing.T, w *world) {
		s := w.follow(ownedBy("ada"))
		before := w.hubs.Stats().Bytes
		reading := w.subscribe(ownedBy("ada"))
		for _, prefix := range numbers(20) {
			w.round(many(prefix+"-", 100, order("bea", "a", ""))...)
			synctest.Wait()
		}
		w.wantEnd(reading, ErrOverrun)
		w.want(s, "@21")
		if after := w.hubs.Stats().Bytes; after != before {
			t.Errorf("%d bytes, then %d", before, after)
		}
	})
}

// First reads overlap all the time, so the recent writes are never dropped as a whole.
func TestRecentWritesAreTrimmed(t *testing.T) {
	inWorld(t, Config{Memory: 1 << 20}, func(t *testing.T, w *world) {
		older := w.subscribe(ownedBy("ada"))
		for _, prefix := range numbers(50) {
			newer := w.subscribe(ownedBy("ada"))
			w.round(many(prefix+"-", 100, "")...)
			synctest.Wait()
			if o := <-begin(older, 0, reads(adas(prefix+"-0", "a", 1))); o.err != nil || len(o.IDs) > 0 {
				t.Fatalf("%s: %v", text(o.Batch), o.err)
			}
			older = newer
		}
	})
}
