package redis

import (
	"fmt"
	"net/url"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/relaytest"
)

// TestRejectsOneMessage checks that only the message that Redis refuses is returned, even if it is the first one.
func TestRejectsOneMessage(t *testing.T) {
	s := start(t)
	must(t, s.client.Set(t.Context(), "customers", "1", 0).Err())
	target := open(t, s.url("/0?stream=orders"))
	for refused := range 3 {
		messages := []relay.Message{relaytest.Message(target, "a", 1), relaytest.Message(target, "b", 2), relaytest.Message(target, "c", 3)}
		messages[refused].Topic = "customers"
		rejected, err := target.Send(t.Context(), messages)
		if err != nil || len(rejected) != 1 || rejected[0].Index != refused || sink.Class(rejected[0].Err) != sink.Permanent {
			t.Errorf("rejected %v, %v, want message %d", rejected, err, refused)
		}
	}
	if n := s.client.XLen(t.Context(), "orders").Val(); n != 6 {
		t.Errorf("the stream has %d entries, want 6", n)
	}
}

// TestStreamIsTrimmed checks that old entries are removed, and that maxlen=0 keeps all.
func TestStreamIsTrimmed(t *testing.T) {
	s := start(t)
	short, all := open(t, s.url("/0?stream=short&maxlen=100")), open(t, s.url("/0?stream=all&maxlen=0"))
	const rounds = 10
	for round := range rounds {
		var messages []relay.Message
		for i := range maxMessages {
			messages = append(messages, relaytest.Message(short, fmt.Sprint(i), round*maxMessages+i))
		}
		for _, target := range []*target{short, all} {
			if rejected, err := target.Send(t.Context(), messages); err != nil || len(rejected) > 0 {
				t.Fatalf("rejected %v, %v", rejected, err)
			}
		}
	}
	if n := s.client.XLen(t.Context(), "short").Val(); n < 100 || n >= rounds*maxMessages {
		t.Errorf("the stream has %d entries, want about 100", n)
	}
	if n := s.client.XLen(t.Context(), "all").Val(); n != rounds*maxMessages {
		t.Errorf("the stream has %d entries, want all", n)
	}
}

// TestReplicas checks that an event counts as stored only when a replica has it.
func TestReplicas(t *testing.T) {
	primary, replica := start(t), start(t)
	target := open(t, primary.url("/0?stream=orders&replicas=1"))
	err := refused(t, target, "")
	wantClass(t, err, sink.Transient, "0 replicas have it, want 1")

	u, err := url.Parse(primary.Redis())
	must(t, err)
	must(t, replica.client.Do(t.Context(), "REPLICAOF", u.Hostname(), u.Port()).Err())
	devstack.Eventually(t, time.Minute, func() error {
		rejected, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, "a", 1)})
		if len(rejected) > 0 {
			return rejected[0].Err
		}
		return err
	})
	if n, err := replica.client.XLen(t.Context(), "orders").Result(); err != nil || n < 2 {
		t.Errorf("the replica has %d entries, %v", n, err)
	}
	wantClass(t, refused(t, open(t, replica.url("/0?stream=orders")), ""), sink.Transient, "READONLY")
}

// TestRepeatedMessages loses the answers to messages. Redis 8.6 and later store them once when they are sent again, even
// after a restart. With replicas, they are stored again.
func TestRepeatedMessages(t *testing.T) {
	s := startNew(t)
	proxy, _ := faultproxy.ForURL(t, s.Redis())
	to := open(t, "redis://"+proxy.Address()+"/0?stream=orders")
	messages := make([]relay.Message, maxMessages)
	for i := range messages {
		messages[i] = relaytest.Message(to, fmt.Sprint(i), i)
	}
	if rejected, err := to.Send(t.Context(), messages[:1]); err != nil || len(rejected) > 0 {
		t.Fatalf("rejected %v, %v", rejected, err)
	}
	proxy.ResetAfter(faultproxy.ToClient, 1)
	rejected, err := to.Send(t.Context(), messages[1:])
	if err != nil || len(rejected) != maxMessages-1 {
		t.Fatalf("rejected %d messages, %v, want all", len(rejected), err)
	}
	must(t, s.KillRedis())
	must(t, s.StartRedis(t.Context()))
	if n := s.client.XLen(t.Context(), "orders").Val(); n < 2 {
		t.Fatalf("the stream has %d entries, want some whose answers were lost", n)
	}
	if rejected, err := to.Send(t.Context(), messages[1:]); err != nil || len(rejected) > 0 {
		t.Fatalf("rejected %v, %v", rejected, err)
	}
	if n := s.client.XLen(t.Context(), "orders").Val(); n != maxMessages {
		t.Errorf("the stream has %d entries, want %d", n, maxMessages)
	}
	wantClass(t, refused(t, open(t, s.url("/0?stream=orders&replicas=1")), ""), sink.Transient, "0 replicas have it")
	if n := s.client.XLen(t.Context(), "orders").Val(); n != maxMessages+1 {
		t.Errorf("the stream has %d entries, want one more", n)
	}
}

// TestRepeatAfterCrash sends events one by one, and then all of them again, as after a crash: the first of each key, the
// second of each key, and so on. Redis remembers only some of them. It must not drop the latest event of a key if it stores
// an earlier one again.
func TestRepeatAfterCrash(t *testing.T) {
	s := startNew(t)
	committed, numbers := map[string][]string{}, map[string][]int{}
	to := open(t, s.url("/0?stream=orders"))
	for number := range 120 {
		key := "b"
		if number == 0 || number == 60 {
			key = "a"
		}
		m := relaytest.Message(to, key, number)
		if rejected, err := to.Send(t.Context(), []relay.Message{m}); err != nil || rejected != nil {
			t.Fatal(rejected, err)
		}
		committed[key], numbers[key] = append(committed[key], m.ID), append(numbers[key], number)
	}
	again := open(t, s.url("/0?stream=orders"))
	for round := range numbers["b"] {
		var messages []relay.Message
		for _, key := range []string{"a", "b"} {
			if round < len(numbers[key]) {
				messages = append(messages, relaytest.Message(again, key, numbers[key][round]))
			}
		}
		if rejected, err := again.Send(t.Context(), messages); err != nil || rejected != nil {
			t.Fatal(rejected, err)
		}
	}
	messages, err := s.received("orders")(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var received []relaytest.Delivery
	for _, m := range messages {
		received = append(received, relaytest.Delivery{Key: m.Key, Change: m.ID, ID: m.ID})
	}
	if err := relaytest.Compare(committed, received).Err(); err != nil {
		t.Error(err)
	}
}

// Without maxlen, an old entry is removed only after every consumer group has acknowledged it.
func TestOnlyAcknowledgedEntriesAreTrimmed(t *testing.T) {
	s, ctx := start(t), t.Context()
	to := open(t, s.url("/0?stream=orders"))
	to.trimmer.keep = 2500
	sent := 0
	removedAfterSending := func() int {
		for range 2 * trimEvery / maxMessages {
			var messages []relay.Message
			for ; len(messages) < maxMessages; sent++ {
				messages = append(messages, relaytest.Message(to, fmt.Sprint(sent), sent))
			}
			if rejected, err := to.Send(ctx, messages); err != nil || len(rejected) > 0 {
				t.Fatalf("rejected %v, %v", rejected, err)
			}
		}
		return sent - int(s.client.XLen(ctx, "orders").Val())
	}
	read := func(group string, count, acknowledged int) {
		streams, err := s.client.XReadGroup(ctx, &redis.XReadGroupArgs{Group: group, Consumer: "c", Streams: []string{"orders", ">"}, Count: int64(count)}).Result()
		must(t, err)
		for _, entry := range streams[0].Messages[:acknowledged] {
			must(t, s.client.XAck(ctx, "orders", group, entry.ID).Err())
		}
	}
	if n := removedAfterSending() + removedAfterSending(); n != 0 {
		t.Errorf("%d entries were removed without a group", n)
	}
	for _, group := range []string{"fast", "slow"} {
		must(t, s.client.XGroupCreate(ctx, "orders", group, "0").Err())
	}
	read("fast", 4000, 4000)
	if n := removedAfterSending(); n != 0 {
		t.Errorf("%d entries were removed that one group has not read", n)
	}
	read("slow", 1000, 500)
	if n := removedAfterSending(); n < 400 || n > 500 {
		t.Errorf("%d entries were removed, want about the 500 that both groups have acknowledged", n)
	}
	must(t, s.client.XGroupDestroy(ctx, "orders", "slow").Err())
	must(t, s.client.XGroupSetID(ctx, "orders", "fast", "$").Err())
	removed := removedAfterSending()
	if n := sent - removed; n < 2500 || n > 2600+trimEvery {
		t.Errorf("%d entries are left, want the newest 2500", n)
	}
}
