package relay

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors/sink"
)

var (
	errCrash    = errors.New("500")
	errNotFound = fmt.Errorf("404: %w", ErrUnavailable)
	errRefused  = fmt.Errorf("connection refused: %w", ErrBusy)
)

// simulation runs a dispatcher with the default settings on the clock of a bubble. It is also the receiver.
type simulation struct {
	t          *testing.T
	ctx        context.Context
	dispatcher *dispatcher
	deliveries map[messageRef]*delivery
	pending    []string // keys
	dead       []stream.FailedEvent

	mu         sync.Mutex
	answer     func(key string) (time.Duration, error)
	requests   map[string]int
	arrived    map[string]time.Time
	open, most int
	calls      int
}

func simulate(t *testing.T, answer func(key string) (time.Duration, error), test func(*simulation)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		s := &simulation{t: t, ctx: ctx, answer: answer, deliveries: map[messageRef]*delivery{}, requests: map[string]int{}, arrived: map[string]time.Time{}}
		s.dispatcher = newDispatcher(s, newHealth(3, backoff.Config{}))
		defer s.dispatcher.requests.Wait()
		defer cancel()
		test(s)
	})
}

func (*simulation) Capabilities() Capabilities { return Capabilities{Concurrency: 16} }
func (*simulation) Close() error               { return nil }

func (s *simulation) Send(ctx context.Context, messages []Message) ([]Rejected, error) {
	s.mu.Lock()
	var takes time.Duration
	var err error
	for _, m := range messages {
		if s.requests[m.Key]++; err == nil {
			takes, err = s.answer(m.Key)
		}
	}
	s.calls++
	s.open++
	s.most = max(s.most, s.open)
	s.mu.Unlock()
	select {
	case <-time.After(takes):
	case <-ctx.Done():
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open--; err == nil {
		for _, m := range messages {
			s.arrived[m.Key] = time.Now()
		}
	}
	return nil, err
}

func (s *simulation) change(answer func(string) (time.Duration, error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answer = answer
}

func (s *simulation) add(prefix string, n int) {
	for i := range n {
		s.pending = append(s.pending, fmt.Sprint(prefix, i))
	}
}

// run does what a projector does, for at least the given time.
func (s *simulation) run(length time.Duration) {
	end := time.Now().Add(length)
	for len(s.pending) > 0 && time.Now().Before(end) {
		b := newBatch(Capabilities{})
		for i, key := range s.pending {
			b.newMessage(key, &Order{Key: key})
			b.add(i, event.Offset(1), i, nil, nil)
		}
		err := s.dispatcher.send(s.ctx, b, s.deliveries)
		left, ok := errors.AsType[*stream.PendingError](err)
		if err != nil && !ok {
			s.t.Fatal(err)
		}
		var keys []string
		if ok {
			s.dead = append(s.dead, left.Failed...)
			for _, i := range left.Pending {
				keys = append(keys, s.pending[i])
			}
		}
		s.pending = keys
	}
	<-time.After(time.Until(end))
}

func (s *simulation) want(arrived, dead int) {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.arrived) != arrived || len(s.dead) != dead {
		s.t.Fatalf("%d messages have arrived and %d are dead, want %d and %d", len(s.arrived), len(s.dead), arrived, dead)
	}
}

func (s *simulation) total() (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, requests := range s.requests {
		n += requests
	}
	return n
}

const latency = 2 * time.Millisecond

// failing returns answers that fail for the keys that begin with "bad".
func failing(after time.Duration, err error) func(string) (time.Duration, error) {
	return func(key string) (time.Duration, error) {
		if key[0] == 'b' {
			return after, err
		}
		return latency, nil
	}
}

func TestFailingMessageBecomesDead(t *testing.T) {
	for _, test := range []struct {
		err      error
		attempts int
	}{{errCrash, 3}, {sink.Permanentf("422"), 3}, {errNotFound, 3 + unavailableAttempts}} {
		simulate(t, failing(latency, test.err), func(s *simulation) {
			s.add("bad", 1)
			s.add("good", 2)
			s.run(5 * time.Minute)
			s.want(2, 1)
			if l := s.dead[0]; l.Attempts != test.attempts || s.requests["bad0"] != test.attempts || !errors.Is(l.Err, test.err) {
				s.t.Errorf("%v: the letter is %+v after %d requests", test.err, l, s.requests["bad0"])
			}
		})
	}
}

func TestSlowMessageDelaysNoOther(t *testing.T) {
	simulate(t, failing(30*time.Second, errors.New("no answer")), func(s *simulation) {
		s.add("bad", 3)
		for i := range 100 {
			s.run(time.Second)
			added, key := time.Now(), fmt.Sprint("good", i)
			s.pending = append(s.pending, key)
			s.run(patience)
			if at := s.arrived[key]; at.Sub(added) != latency {
				s.t.Fatalf("%s has arrived after %s", key, at.Sub(added))
			}
		}
		s.want(100, 3)
	})
}

// Without another message, a failing one cannot be told from an outage.
func TestLoneMessageWaitsForAnother(t *testing.T) {
	simulate(t, failing(latency, errCrash), func(s *simulation) {
		s.add("bad", 2)
		s.run(10 * time.Minute)
		s.want(0, 0)
		s.add("good", 1)
		s.run(10 * time.Second)
		s.want(1, 2)
	})
}

func TestManyFailingMessages(t *testing.T) {
	simulate(t, failing(latency, errCrash), func(s *simulation) {
		s.add("bad", 60)
		s.add("good", 900)
		s.run(5 * time.Minute)
		s.want(900, 60)
		if s.most != 16 {
			s.t.Errorf("%d requests were open at once", s.most)
		}
	})
}

func TestOutageMakesNoDeadLetters(t *testing.T) {
	for _, err := range []error{errCrash, errNotFound, errRefused} {
		for _, keys := range []int{1, 5, 200} {
			simulate(t, failing(latency, err), func(s *simulation) {
				s.add("good", 20)
				s.run(time.Second)
				s.add("bad", keys)
				s.run(2 * time.Minute)
				if n := s.total() - 20; n > 120 {
					s.t.Errorf("%v for %d keys: %d requests in two minutes", err, keys, n)
				}
				s.change(func(string) (time.Duration, error) { return latency, nil })
				s.run(time.Minute)
				s.want(20+keys, 0)
			})
		}
	}
}

// The outage begins while other requests are open, and one request succeeds in its middle.
func TestOutageWithSomeSuccesses(t *testing.T) {
	requests := 0
	simulate(t, func(string) (time.Duration, error) {
		if requests++; requests <= 40 || requests == 120 {
			return 5 * latency, nil
		}
		return latency, errCrash
	}, func(s *simulation) {
		s.add("key", 100)
		s.run(30 * time.Minute)
		s.want(41, 0)
	})
}

func TestRollingDeploymentMakesNoDeadLetters(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	simulate(t, func(string) (time.Duration, error) {
		return latency, slices.Concat([]error{errNotFound}, make([]error, 3))[random.IntN(4)]
	}, func(s *simulation) {
		s.add("key", 300)
		s.run(10 * time.Minute)
		s.want(300, 0)
	})
}

// The events behind a failing one cannot show that the receiver works, and there may never be others.
func TestLoneMessageWithFollowers(t *testing.T) {
	for _, test := range []struct {
		err        error
		keys, dead int
	}{{errCrash, 1, 1}, {errCrash, 2, 0}, {errNotFound, 1, 0}, {errRefused, 1, 0}} {
		simulate(t, failing(latency, test.err), func(s *simulation) {
			s.add("bad", test.keys)
			s.add("bad", test.keys)
			s.run(stalledWaits*backoff.DefaultMax - time.Minute)
			s.want(0, 0)
			s.run(10 * time.Minute)
			s.want(0, test.dead)
		})
	}
}

func TestLoneMessageWithoutFollowersIsRepeated(t *testing.T) {
	simulate(t, failing(latency, errCrash), func(s *simulation) {
		s.add("bad", 1)
		s.run(10 * time.Minute)
		s.want(0, 0)
	})
}

// The events behind a discarded letter are sent as a redrive. They show that the receiver works.
func TestLoneMessageAfterRedrive(t *testing.T) {
	simulate(t, failing(latency, errCrash), func(s *simulation) {
		for i, key := range []string{"bad0", "bad1"} {
			s.pending = []string{key, key}
			for range 600 {
				if s.run(time.Second); len(s.dead) > i {
					break
				}
			}
			if rejected, err := s.dispatcher.redrive(s.ctx, []Message{{Key: "good"}}); err != nil || len(rejected) > 0 {
				s.t.Fatal(rejected, err)
			}
			s.want(1, i+1)
		}
	})
}

func TestBatchesAreHalvedUntilFailingMessagesAreAlone(t *testing.T) {
	for _, bad := range []int{0, 1, 20, 100} {
		simulate(t, failing(latency, errCrash), func(s *simulation) {
			s.dispatcher.limits.MaxMessages = 100
			for i := range 2000 {
				s.add(fmt.Sprint(map[bool]string{true: "bad", false: "good"}[bad > 0 && i%(2000/bad) == 7], i, "-"), 1)
			}
			s.run(2 * time.Minute)
			if len(s.arrived) != 2000-bad || bad == 0 && s.calls != 20 {
				t.Fatalf("with %d bad messages, %d have arrived in %d requests", bad, len(s.arrived), s.calls)
			}
			for i := range 200 {
				s.add(fmt.Sprint("later", i, "-"), 1)
				s.run(time.Second)
			}
			s.want(2200-bad, bad)
		})
	}
}

// One batch is accepted after all others have failed.
func TestOutageParksNoMessageOfBatches(t *testing.T) {
	for _, err := range []error{errCrash, errNotFound, errRefused} {
		for _, n := range []int{3, 300} {
			simulate(t, func(key string) (time.Duration, error) {
				if key[0] == 'b' {
					return latency, err
				}
				return 3 * latency / 2, nil
			}, func(s *simulation) {
				s.dispatcher.limits.MaxMessages = 100
				s.add("good", 100)
				s.add("bad", n)
				s.run(15 * time.Minute)
				if s.want(100, 0); s.calls > 250 {
					t.Errorf("%v: %d requests in a quarter of an hour", err, s.calls)
				}
				s.change(failing(latency, nil))
				s.run(time.Minute)
				s.want(100+n, 0)
			})
		}
	}
}
