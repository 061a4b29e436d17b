package kafka

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/relaytest"
)

// TestLeaderChanges runs the suite while partitions move to other brokers.
func TestLeaderChanges(t *testing.T) {
	relaytest.Run(t, func(t *testing.T) relaytest.Service {
		c := cluster(t)
		if err := c.CreateTopic("small", 3, map[string]string{"max.message.bytes": "5000"}); err != nil {
			t.Fatal(err)
		}
		return relaytest.Service{
			Name: "kfake (fake)", Target: target(t, c.ListenAddrs(), "", "/small?compression=none"),
			TooLarge: 6000, Reason: "MESSAGE_TOO_LARGE", Accept: func(t *testing.T) { allow(t, c.ListenAddrs(), "small", 10_000) },
			Received:  newConsumer(t, c.ListenAddrs(), "small").received,
			Interrupt: func(*testing.T) { c.ShufflePartitionLeaders() },
		}
	})
}

func TestErrorClasses(t *testing.T) {
	c := cluster(t)
	for _, test := range []struct {
		err   *kerr.Error
		class sink.ErrorClass
		hint  string
	}{
		{kerr.InvalidRecord, sink.Permanent, ""},
		{kerr.InvalidTimestamp, sink.Permanent, ""},
		{kerr.MessageTooLarge, sink.Permanent, ""},
		{kerr.TopicAuthorizationFailed, sink.Fatal, hintRights},
		{kerr.PolicyViolation, sink.Fatal, hintPolicy},
		{kerr.UnsupportedForMessageFormat, sink.Fatal, hintCompression},
		{kerr.UnknownServerError, sink.Transient, ""},
	} {
		to := target(t, c.ListenAddrs(), "", "/orders")
		fault := c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: test.err, Count: -1})
		rejected, err := to.Send(t.Context(), numbered(to, 0, 1))
		if err != nil || len(rejected) != 1 || sink.Class(rejected[0].Err) != test.class || sink.Hint(rejected[0].Err) != test.hint {
			t.Errorf("%v: rejected %v, error %v; want class %s and hint %q", test.err, rejected, err, test.class, test.hint)
		} else if !strings.Contains(rejected[0].Err.Error(), test.err.Message) {
			t.Errorf("%v: the error does not have Kafka's code: %v", test.err, rejected[0].Err)
		}
		fault.Remove()
		if rejected, err := to.Send(t.Context(), numbered(to, 0, 1)); err != nil || len(rejected) > 0 {
			t.Errorf("after %v: rejected %v, error %v", test.err, rejected, err)
		}
	}
	for _, repeated := range []*kerr.Error{kerr.NotLeaderForPartition, kerr.NotEnoughReplicas, kerr.KafkaStorageError, kerr.RequestTimedOut} {
		to := target(t, c.ListenAddrs(), "", "/orders")
		c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: repeated})
		if rejected, err := to.Send(t.Context(), numbered(to, 0, 1)); err != nil || len(rejected) > 0 {
			t.Errorf("%v is not repeated: rejected %v, error %v", repeated, rejected, err)
		}
	}
}

// TestRefusedBatch checks that only the record is rejected because of which Kafka refuses its batch.
func TestRefusedBatch(t *testing.T) {
	c := cluster(t)
	if err := c.CreateTopic("small", 1, map[string]string{"max.message.bytes": "5000"}); err != nil {
		t.Fatal(err)
	}
	to := target(t, c.ListenAddrs(), "", "/small?compression=none")
	messages := numbered(to, 0, 20)
	messages[7].Body = []byte(strings.Repeat("x", 6000))
	rejected, err := to.Send(t.Context(), messages)
	if err != nil || len(rejected) != 1 || rejected[0].Index != 7 {
		t.Fatalf("rejected %v, error %v; want only message 7", rejected, err)
	}
	if got := rejected[0].Err.Error(); !strings.Contains(got, "bytes to topic small") || !strings.Contains(got, "MESSAGE_TOO_LARGE") {
		t.Errorf("the error has no size, topic or code: %s", got)
	}
	keys := newConsumer(t, c.ListenAddrs(), "small").all(t, 19)
	slices.Sort(keys)
	if len(slices.Compact(keys)) != 19 || slices.Contains(keys, "order-7") {
		t.Errorf("received %v, want all but order-7, once", keys)
	}
}

func TestUnknownTopic(t *testing.T) {
	c := cluster(t)
	to := target(t, c.ListenAddrs(), "", "/missing")
	for _, err := range []error{to.Check(t.Context()), second(to.Send(t.Context(), numbered(to, 0, 1)))} {
		if sink.Class(err) != sink.Fatal || sink.Hint(err) != hintTopic || !strings.Contains(err.Error(), "UNKNOWN_TOPIC") {
			t.Errorf("topic of the address: %v (%s), want a fatal error", err, sink.Class(err))
		}
	}
	to = target(t, c.ListenAddrs(), "", "/orders")
	messages := numbered(to, 0, 4)
	messages[0].Topic, messages[1].Topic, messages[2].Topic = "missing", "not a topic", "orders"
	rejected, err := to.Send(t.Context(), messages)
	if err != nil || len(rejected) != 2 || rejected[0].Index != 0 || rejected[1].Index != 1 {
		t.Fatalf("rejected %v, error %v; want messages 0 and 1", rejected, err)
	}
	for _, r := range rejected {
		if sink.Class(r.Err) != sink.Permanent {
			t.Errorf("topic of a message: %v (%s), want a permanent error", r.Err, sink.Class(r.Err))
		}
	}
	if err := c.CreateTopic("missing", 1, nil); err != nil {
		t.Fatal(err)
	}
	if rejected, err := to.Send(t.Context(), messages[:1]); err != nil || len(rejected) > 0 {
		t.Errorf("after the topic was created: rejected %v, error %v", rejected, err)
	}
	to = target(t, c.ListenAddrs(), "", "")
	if rejected, err := to.Send(t.Context(), messages[2:]); err != nil || len(rejected) != 1 || sink.Class(rejected[0].Err) != sink.Fatal {
		t.Errorf("a message without a topic: rejected %v, error %v; want a fatal error", rejected, err)
	}
}

func second(_ []relay.Rejected, err error) error { return err }

// TestUnconfirmed loses the answers of the brokers until a call of Send gives up. The messages are stored once more, but
// not after later ones.
func TestUnconfirmed(t *testing.T) {
	c := cluster(t, kfake.SeedTopics(1, "orders"))
	to := target(t, c.ListenAddrs(), "", "/orders")
	if _, err := to.Send(t.Context(), numbered(to, 0, 1)); err != nil {
		t.Fatal(err)
	}
	var lost atomic.Bool
	lost.Store(true)
	c.ControlKey(int16(kmsg.Produce), func(kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		return nil, errors.New("closes the connection"), lost.Load()
	})
	to.patience = 100 * time.Millisecond
	rejected, err := to.Send(t.Context(), numbered(to, 1, 1))
	if err == nil || sink.Class(err) != sink.Transient || len(rejected) > 0 {
		t.Fatalf("rejected %v, error %v; want a transient error", rejected, err)
	}
	lost.Store(false)
	to.patience = patience
	for number := 1; number <= 2; number++ {
		if rejected, err := to.Send(t.Context(), numbered(to, number, 1)); err != nil || len(rejected) > 0 {
			t.Fatalf("rejected %v, error %v", rejected, err)
		}
	}
	consumer := newConsumer(t, c.ListenAddrs(), "orders")
	consumer.all(t, 3)
	last := consumer.got[len(consumer.got)-1]
	if want := numbered(to, 2, 1)[0]; string(last.Body) != string(want.Body) {
		t.Errorf("the last message is %s, want %s", last.Body, want.Body)
	}
}

func TestCancelled(t *testing.T) {
	c := cluster(t)
	to := target(t, c.ListenAddrs(), "", "/orders")
	ctx, cancel := context.WithCancel(t.Context())
	c.ControlKey(int16(kmsg.Produce), func(kmsg.Request) (kmsg.Response, error, bool) {
		cancel()
		return nil, nil, true // never answers
	})
	if _, err := to.Send(ctx, numbered(to, 0, 1)); !errors.Is(err, context.Canceled) {
		t.Errorf("error %v, want %v", err, context.Canceled)
	}
}

func TestRecord(t *testing.T) {
	to := &Target{address: &address{topic: "orders"}}
	r := to.records(&recordBuffer{}, []relay.Message{{Key: "k", ContentType: "application/cloudevents+json; charset=UTF-8"}}, []int{0})[0]
	if r.Value == nil {
		t.Error("an empty body deletes the key from a compacted topic")
	}
	if len(r.Headers) != 1 || r.Headers[0].Key != "content-type" || string(r.Headers[0].Value) != "application/cloudevents+json; charset=UTF-8" {
		t.Errorf("headers %v, want the content type of a structured event", r.Headers)
	}
	if !r.Timestamp.IsZero() {
		t.Error("the record has the event's time, by which Kafka would delete it")
	}
}

func TestTombstone(t *testing.T) { checkTombstone(t, cluster(t).ListenAddrs(), "orders") }

// checkTombstone checks that consumers get a null value for a tombstone, and an empty one for an empty body.
func checkTombstone(t *testing.T, brokers []string, topic string) {
	to := target(t, brokers, "", "/"+topic)
	for _, m := range []relay.Message{{Key: "k", ContentType: "application/json"}, {Key: "k", Body: []byte{}}, {Key: "k"}} {
		if rejected, err := to.Send(t.Context(), []relay.Message{m}); err != nil || len(rejected) > 0 {
			t.Fatal(rejected, err)
		}
	}
	c := newConsumer(t, brokers, topic)
	c.all(t, 3)
	for i, m := range c.got {
		if tombstone := i == 2; (m.Body == nil) != tombstone || m.Key != "k" || tombstone && len(m.Headers) > 0 {
			t.Errorf("record %d has the key %q, the value %#v and the headers %v", i, m.Key, m.Body, m.Headers)
		}
	}
}

func TestGapWithoutTopic(t *testing.T) {
	to := target(t, cluster(t).ListenAddrs(), "", "")
	rejected, err := to.Send(t.Context(), []relay.Message{{Key: "a", Type: "gap"}, {Key: "b", Type: "order.placed"}})
	if err != nil || len(rejected) != 2 || sink.Class(rejected[0].Err) != sink.Permanent || sink.Class(rejected[1].Err) != sink.Fatal {
		t.Errorf("rejected %v, %v; want a permanent error for the gap, and a fatal one for the event", rejected, err)
	}
}
