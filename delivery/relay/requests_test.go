package relay_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
)

// messages returns messages with the given keys. A key such as "a@t" has the topic t.
func messages(keys string) (all []relay.Message) {
	for key := range strings.FieldsSeq(keys) {
		key, topic, _ := strings.Cut(key, "@")
		all = append(all, relay.Message{Key: key, Topic: topic, Body: []byte(key)})
	}
	return all
}

// service stores messages in requests, and refuses those that begin with "bad", "busy" or "fatal".
type service struct {
	mu       sync.Mutex
	requests []string
	partial  bool // answers for each message
}

func (s *service) call(_ context.Context, all []*relay.Message) (rejected []relay.Rejected, whole error) {
	var keys []string
	for i, m := range all {
		var err error
		switch {
		case strings.HasPrefix(m.Key, "bad"):
			err = sink.Permanentf("%s", m.Key)
		case strings.HasPrefix(m.Key, "busy"):
			err = errors.New(m.Key)
		case strings.HasPrefix(m.Key, "fatal"):
			err = sink.Fatalf("", "%s", m.Key)
		}
		if err != nil && !s.partial {
			return nil, err
		}
		if err != nil {
			rejected = append(rejected, relay.Rejected{Index: i, Err: err})
			continue
		}
		keys = append(keys, m.Key)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests = append(s.requests, strings.Join(keys, " "))
	return rejected, nil
}

func TestRequestsSend(t *testing.T) {
	for _, test := range []struct {
		name, keys       string
		partial          bool
		requests         []string
		rejected, failed string
	}{
		{name: "full requests", keys: "a b c d e", requests: []string{"a b c", "d e"}},
		{name: "many bytes", keys: "aaaa bbbb c dddddddddddddddddddd e", requests: []string{"aaaa bbbb c", "dddddddddddddddddddd", "e"}},
		{name: "topics", keys: "a b@t c d@t e f", requests: []string{"a c e", "b d", "f"}},
		{name: "one spoils its request", keys: "a bad b c", requests: []string{"a", "b", "c"}, rejected: "1:bad"},
		{name: "all are bad", keys: "bad1 bad2", rejected: "0:bad1 1:bad2"},
		{name: "partial answers", keys: "a bad busy b fatal", partial: true, requests: []string{"a", "b"}, rejected: "1:bad 2:busy 4:fatal"},
		{name: "a request fails", keys: "a b c busy", requests: []string{"a b c"}, rejected: "3:busy"},
		{name: "the service is down", keys: "busy1 busy2 c busy4", failed: "busy1"},
		{name: "a person must act", keys: "busy b c fatal", failed: "fatal"},
		{name: "nothing to send"},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := &service{partial: test.partial}
			limits := relay.RequestLimits{Messages: 3, Bytes: 10, Parallel: 1}
			rejected, err := relay.SendBatches(t.Context(), messages(test.keys), limits, func(m *relay.Message) int { return len(m.Body) }, s.call)
			var got []string
			for _, r := range rejected {
				got = append(got, fmt.Sprintf("%d:%v", r.Index, r.Err))
			}
			if strings.Join(got, " ") != test.rejected || (err == nil) != (test.failed == "") || err != nil && err.Error() != test.failed {
				t.Errorf("rejected %v, want %s; error %v, want %s", got, test.rejected, err, test.failed)
			}
			if !slices.Equal(s.requests, test.requests) {
				t.Errorf("requests %q, want %q", s.requests, test.requests)
			}
		})
	}
}

// TestRequestsParallel sends requests that wait for each other.
func TestRequestsParallel(t *testing.T) {
	const parallel = 4
	var running, most atomic.Int32
	together := make(chan struct{})
	rejected, err := relay.SendBatches(t.Context(), messages("a b c d e f g h"), relay.RequestLimits{Messages: 1, Parallel: parallel}, (*relay.Message).Size,
		func(context.Context, []*relay.Message) ([]relay.Rejected, error) {
			n := running.Add(1)
			defer running.Add(-1)
			if n > most.Load() {
				most.Store(n)
			}
			if n == parallel {
				select {
				case <-together:
				default:
					close(together)
				}
			}
			<-together
			return nil, nil
		})
	if err != nil || len(rejected) > 0 || most.Load() != parallel {
		t.Errorf("%d requests at the same time, rejected %v, %v", most.Load(), rejected, err)
	}
}
