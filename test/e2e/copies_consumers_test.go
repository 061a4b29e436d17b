package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	lanternist "github.com/lanternist/lanternist/client"
)

// copyToken is the value of a secret header.
const copyToken = "token-of-the-partner"

// fate is what a consumer does with one attempt.
type fate string

const (
	fateAccept     fate = "accepted"
	fateDelay      fate = "delayed"         // it is applied a moment later, so that others can overtake it
	fateReject     fate = "rejected"        // until the next correction
	fateCrash      fate = "crashed"         // the same, with a status that may also mean an outage
	fateFail       fate = "failed once"     //
	fateLoseAnswer fate = "lost answers"    // it is applied, but the daemon does not learn that
	fateHang       fate = "without answers" // until the timeout, or the end of the lease
)

// copyFaults decides about the failures of consumers. A fate depends on the seed, the consumer, the event's data and the
// number of the attempt. So a repeated round has the same failures, as far as its timing allows.
type copyFaults struct {
	seed        uint64
	outage      atomic.Int32  // the status of all answers, or 0
	corrections atomic.Uint64 // each ends the lasting failures, and begins others
	ended       atomic.Bool
	activity    chan struct{}

	mu       sync.Mutex
	attempts map[uint64]uint64 // by hash of the consumer and the data
	counts   map[string]int
}

func newCopyFaults(seed uint64) *copyFaults {
	return &copyFaults{seed: seed, activity: make(chan struct{}), attempts: map[uint64]uint64{}, counts: map[string]int{}}
}

func (f *copyFaults) note(what string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.counts[what]++
}

func (f *copyFaults) String() (text string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, what := range slices.Sorted(maps.Keys(f.counts)) {
		text += fmt.Sprintf("%d %s, ", f.counts[what], what)
	}
	return text[:max(0, len(text)-2)]
}

// awaitActivity keeps the changes at the pace of the consumers, unless all of these are held.
func (f *copyFaults) awaitActivity() {
	limit := time.After(50 * time.Millisecond)
	for range 8 {
		select {
		case <-f.activity:
		case <-limit:
			return
		}
	}
}

func (f *copyFaults) fate(consumer string, data []byte) fate {
	select {
	case f.activity <- struct{}{}:
	default:
	}
	if f.ended.Load() {
		return fateAccept
	}
	hash := fnv.New64a()
	hash.Write([]byte(consumer))
	hash.Write(data)
	f.mu.Lock()
	defer f.mu.Unlock()
	sum := hash.Sum64()
	f.attempts[sum]++
	lasting, now := rand.New(rand.NewPCG(f.seed^sum, f.corrections.Load())).IntN(100), rand.New(rand.NewPCG(f.seed+f.attempts[sum], sum)).IntN(100)
	chosen := fateAccept
	switch {
	case lasting < 2:
		chosen = fateReject
	case lasting < 4:
		chosen = fateCrash
	case now < 6:
		chosen = fateFail
	case now < 9:
		chosen = fateLoseAnswer
	case now < 10:
		chosen = fateHang
	case now < 35:
		chosen = fateDelay
	}
	f.counts[string(chosen)]++
	return chosen
}

// linger lets other requests and workers run.
func linger(ctx context.Context) {
	select {
	case <-time.After(5 * time.Millisecond):
	case <-ctx.Done():
	}
}

// hookConsumer is the receiver of a webhook, in binary or structured mode.
type hookConsumer struct {
	copy   *tableCopy
	faults *copyFaults
}

func (h *hookConsumer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	e := struct {
		ID, Type string
		Data     json.RawMessage
	}{r.Header.Get("Ce-Id"), r.Header.Get("Ce-Type"), body}
	if err == nil && e.ID == "" {
		e.Data = nil // Unmarshal would write into body
		err = json.Unmarshal(body, &e)
	}
	if err != nil || r.Header.Get("Authorization") != "Bearer "+copyToken {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	if status := h.faults.outage.Load(); status != 0 && !h.faults.ended.Load() {
		h.faults.note("during outages")
		http.Error(w, "not now, "+copyToken, int(status))
		return
	}
	switch h.faults.fate(h.copy.name, e.Data) {
	case fateReject:
		w.WriteHeader(http.StatusUnprocessableEntity)
	case fateCrash:
		w.WriteHeader(http.StatusInternalServerError)
	case fateFail:
		w.WriteHeader(http.StatusBadGateway)
	case fateLoseAnswer:
		h.copy.apply(e.ID, e.Type, e.Data)
		panic(http.ErrAbortHandler)
	case fateHang:
		<-r.Context().Done()
		h.copy.apply(e.ID, e.Type, e.Data) // beside the next attempt
	case fateDelay:
		linger(r.Context())
		fallthrough
	case fateAccept:
		h.copy.apply(e.ID, e.Type, e.Data)
	}
}

// startQueueConsumers runs two workers of a queue until the test ends.
func startQueueConsumers(t *testing.T, in *installation, name string, c *tableCopy, faults *copyFaults) {
	api, err := lanternist.New(lanternist.Config{URL: in.base, HTTP: client})
	check(t, err)
	var workers sync.WaitGroup
	t.Cleanup(workers.Wait)
	for i := range uint64(2) {
		w := &queueConsumer{api.Queue(name), c, faults, rand.New(rand.NewPCG(faults.seed, i))}
		workers.Go(func() { w.run(t.Context()) })
	}
}

// queueConsumer is a worker. It ignores the errors of its requests, because the daemon is sometimes down, and leases expire.
type queueConsumer struct {
	queue  *lanternist.Queue
	copy   *tableCopy
	faults *copyFaults
	random *rand.Rand
}

func (w *queueConsumer) run(ctx context.Context) {
	for ctx.Err() == nil {
		messages, err := w.queue.Pull(ctx, lanternist.PullOptions{Limit: 1 + w.random.IntN(20), Wait: time.Second})
		if err != nil {
			linger(ctx)
		}
		var groups [][]lanternist.Message
		for i, m := range messages {
			if i == 0 || m.Group != messages[i-1].Group {
				groups = append(groups, nil)
			}
			groups[len(groups)-1] = append(groups[len(groups)-1], m)
		}
		w.random.Shuffle(len(groups), func(a, b int) { groups[a], groups[b] = groups[b], groups[a] })
		var done []lanternist.Message
		for _, group := range groups {
			done = append(done, w.process(ctx, group)...)
		}
		if len(done) > 0 && w.queue.Ack(ctx, done...) != nil {
			w.faults.note("refused acks")
		}
	}
}

// process applies the messages of a group until one fails, and returns those that are to be acknowledged.
func (w *queueConsumer) process(ctx context.Context, group []lanternist.Message) []lanternist.Message {
	for i, m := range group {
		switch w.faults.fate(w.copy.name, m.Event.Data) {
		case fateReject, fateCrash, fateFail:
			if w.queue.Nack(ctx, 0, "failed", m) != nil {
				w.faults.note("refused nacks")
			}
			return group[:i]
		case fateLoseAnswer:
			w.copy.apply(m.Event.ID, m.Event.Type, m.Event.Data)
			return group[:i]
		case fateHang:
			return group[:i]
		case fateDelay:
			linger(ctx)
		case fateAccept:
		}
		w.copy.apply(m.Event.ID, m.Event.Type, m.Event.Data)
	}
	return group
}

// streamConsumer reads a stream of Redis.
type streamConsumer struct {
	t      *testing.T
	client *redis.Client
	key    string
	after  string
	copy   *tableCopy
}

func newStreamConsumer(t *testing.T, in *installation, c *tableCopy) *streamConsumer {
	o, err := redis.ParseURL(in.cache)
	check(t, err)
	s := &streamConsumer{t: t, client: redis.NewClient(o), key: in.cachePrefix + "changes", after: "-", copy: c}
	t.Cleanup(func() { check(t, s.client.Close()) })
	return s
}

// read applies the new entries.
func (s *streamConsumer) read() {
	entries, err := s.client.XRange(s.t.Context(), s.key, s.after, "+").Result()
	check(s.t, err)
	for _, entry := range entries {
		var e struct {
			ID, Type string
			Data     json.RawMessage
		}
		check(s.t, json.Unmarshal([]byte(fmt.Sprint(entry.Values["body"])), &e))
		s.copy.apply(e.ID, e.Type, e.Data)
		s.after = "(" + entry.ID
	}
}
