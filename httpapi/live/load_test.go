package live

import (
	"errors"
	"fmt"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
)

const (
	crowdSize      = 10_000
	crowdDocuments = 20
)

func crowdID(owner, document int) string { return strconv.Itoa(owner*crowdDocuments + document) }

// crowd returns 10,000 subscriptions with 20 documents each. The owner of each is its index.
func (w *world) crowd() []*Subscription {
	all := make([]*Subscription, crowdSize)
	for i := range all {
		owner := strconv.Itoa(i)
		first, body := make([]Document, crowdDocuments), []byte(visible(owner, "a"))
		for k := range first {
			first[k] = Document{ID: crowdID(i, k), Version: 1, Body: body}
		}
		all[i] = w.follow(ownedBy(owner), first...)
	}
	return all
}

func heapBytes() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// TestLoad changes documents of 10,000 subscriptions. A tenth of them take nothing, and their backlogs would exceed the
// budget.
func TestLoad(t *testing.T) {
	const limit = 64 << 20
	inWorld(t, Config{Memory: limit}, func(t *testing.T, w *world) {
		base, goroutines := heapBytes(), runtime.NumGoroutine()
		wantBounded := func(when string) {
			counted, heap := w.hubs.Stats().Bytes, heapBytes()-base
			t.Logf("%s: %d KiB counted, %d KiB on the heap", when, counted>>10, heap>>10)
			if counted > limit || heap > counted*5/4 || runtime.NumGoroutine() > goroutines+10 {
				t.Errorf("%s: %d bytes counted, %d on the heap, %d goroutines", when, counted, heap, runtime.NumGoroutine())
			}
		}
		all := w.crowd()
		wantBounded("idle")
		for k := range crowdDocuments {
			changeCrowd(w, all, k)
		}
		wantBounded("with backlogs")
		evicted := 0
		for i, s := range all {
			if _, err := s.Take(); i%10 == 0 && errors.Is(err, ErrMemory) {
				evicted++
			} else if err != nil {
				t.Fatalf("subscription %d: %v", i, err)
			}
		}
		if evicted == 0 || evicted == crowdSize/10 {
			t.Errorf("%d stalled clients were disconnected", evicted)
		}
	})
}

// changeCrowd changes the k-th document of each stalled subscription, and of as many others, in rounds of 100 changes.
func changeCrowd(w *world, all []*Subscription, k int) {
	note := kib(1)
	for from := 0; from < crowdSize; from += 500 {
		var pairs []string
		for i := from; i < from+500; i += 10 {
			other := i + 1 + k%9
			pairs = append(pairs, crowdID(i, k), order(strconv.Itoa(i), note, ""), crowdID(other, k), order(strconv.Itoa(other), note, ""))
		}
		w.round(pairs...)
		synctest.Wait()
		for i := from + 1 + k%9; i < from+500; i += 10 {
			w.want(all[i], fmt.Sprintf("+%s @%d", crowdID(i, k), uint64(w.watermark)))
		}
	}
}

// BenchmarkChange measures one document of 1 KiB from the worker to the batches, among 10,000 subscriptions.
func BenchmarkChange(b *testing.B) {
	run := func(name string, subscribe func(*world) []*Subscription, receivers func(all []*Subscription) []*Subscription, owner string) {
		b.Run(name, func(b *testing.B) {
			w := &world{fakeSource: &fakeSource{}, t: b, hubs: New(Config{})}
			defer w.close()
			w.round()
			all := receivers(subscribe(w))
			bodies := []string{order(owner, kib(1), ""), order(owner, strings.ToUpper(kib(1)), "")}
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				version := w.commit()
				w.write("changed", bodies[i%2], version)
				if len(all) > 0 {
					w.reach(version)
				}
				for _, s := range all {
					<-s.Ready()
					if batch, err := s.Take(); err != nil || len(batch.Puts) != 1 {
						b.Fatalf("%s: %v", text(batch), err)
					}
					s.Sent()
				}
			}
		})
	}
	alike := func(w *world) (all []*Subscription) {
		q := ownedBy("ada")
		q.Key = "ada"
		for range crowdSize {
			all = append(all, w.follow(q))
		}
		return all
	}
	run("unwatched", (*world).crowd, func([]*Subscription) []*Subscription { return nil }, "nobody")
	run("one subscriber", (*world).crowd, func(all []*Subscription) []*Subscription { return all[:1] }, "0")
	run("all subscribers", alike, func(all []*Subscription) []*Subscription { return all }, "ada")
}
