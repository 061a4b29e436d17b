package redis

import (
	"context"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/relaytest"
)

// refused sends a message and returns the error that it is rejected with.
func refused(t *testing.T, target *target, topic string) error {
	t.Helper()
	m := relaytest.Message(target, "a", 1)
	m.Topic = topic
	rejected, err := target.Send(t.Context(), []relay.Message{m})
	if err != nil || len(rejected) != 1 {
		t.Fatalf("topic %q: rejected %v, %v, want the message", topic, rejected, err)
	}
	return rejected[0].Err
}

func wantClass(t *testing.T, err error, want sink.ErrorClass, text string) {
	t.Helper()
	if err == nil || sink.Class(err) != want || !strings.Contains(err.Error(), text) {
		t.Errorf("%v is %v, want %v with %q", err, sink.Class(err), want, text)
	}
	if want == sink.Fatal && sink.Hint(err) == "" {
		t.Errorf("%v has no hint", err)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestErrorClasses(t *testing.T)         { testErrorClasses(t, start(t)) }
func TestErrorClassesNewRedis(t *testing.T) { testErrorClasses(t, startNew(t)) }

func testErrorClasses(t *testing.T, s server) {
	ctx := t.Context()
	must(t, s.client.SAdd(ctx, "customers", "1").Err())
	orders := open(t, s.url("/0?stream=orders"))
	must(t, orders.Check(ctx))

	customers := open(t, s.url("/0?stream=customers"))
	wantClass(t, refused(t, customers, ""), sink.Fatal, "WRONGTYPE")
	wantClass(t, customers.Check(ctx), sink.Fatal, "set")
	wantClass(t, refused(t, orders, "customers"), sink.Permanent, "WRONGTYPE")
	wantClass(t, refused(t, open(t, s.url("/0")), ""), sink.Fatal, "neither")
	must(t, open(t, s.url("/0")).Check(ctx))
	other := open(t, s.url("/99?stream=orders"))
	wantClass(t, refused(t, other, ""), sink.Fatal, "out of range")
	wantClass(t, other.Check(ctx), sink.Fatal, "out of range")

	must(t, s.client.ConfigSet(ctx, "maxmemory", "1").Err())
	wantClass(t, refused(t, orders, ""), sink.Transient, "OOM")
	must(t, s.client.ConfigSet(ctx, "maxmemory", "0").Err())
	if rejected, err := orders.Send(ctx, []relay.Message{relaytest.Message(orders, "a", 1)}); err != nil || len(rejected) > 0 {
		t.Errorf("rejected %v, %v", rejected, err)
	}
	if n := s.client.XLen(ctx, "orders").Val(); n != 1 {
		t.Errorf("the stream has %d entries, want the message that was refused before", n)
	}

	must(t, s.client.Do(ctx, "ACL", "SETUSER", "relay", "on", ">right", "~orders", "+xadd", "+ping").Err())
	limited := open(t, s.as(t, "relay", "right", "/0?stream=orders"))
	must(t, limited.Check(ctx))
	wantClass(t, refused(t, limited, "payments"), sink.Permanent, "NOPERM")
	wantClass(t, refused(t, open(t, s.as(t, "relay", "right", "/0?stream=payments")), ""), sink.Fatal, "NOPERM")
	wantClass(t, refused(t, open(t, s.as(t, "relay", "right", "/0?replicas=1")), "orders"), sink.Fatal, "'wait'")
	wrong := open(t, s.as(t, "relay", "hidden", "/0?stream=orders"))
	for _, err := range []error{refused(t, wrong, ""), wrong.Check(ctx)} {
		wantClass(t, err, sink.Fatal, "WRONGPASS")
		if strings.Contains(err.Error(), "hidden") {
			t.Errorf("the password is in the error: %v", err)
		}
	}
	must(t, s.client.ConfigSet(ctx, "requirepass", "right").Err())
	wantClass(t, open(t, s.url("/0?stream=orders")).Check(ctx), sink.Fatal, "NOAUTH")

	must(t, s.KillRedis())
	wantClass(t, refused(t, orders, ""), sink.Transient, "refused")
	wantClass(t, orders.Check(ctx), sink.Transient, "refused")
}

// TestUnsentCommands checks that nothing counts as stored without an answer to its own command. If Redis refuses a new
// connection, the Redis library returns an error for the pipeline, and none for its commands.
func TestUnsentCommands(t *testing.T) {
	s := start(t)
	for _, test := range []struct {
		name, tail, want string
		class            sink.ErrorClass
		hook             redis.Hook
	}{
		{name: "wrong database", tail: "/99?stream=orders", want: "out of range", class: sink.Fatal},
		{name: "wrong database, with replicas", tail: "/99?stream=orders&replicas=1", want: "out of range", class: sink.Fatal},
		{name: "error of the pipeline alone", tail: "/0?stream=orders", want: "LOADING", class: sink.Transient, hook: unsent{loading{}}},
		{name: "no error at all", tail: "/0?stream=orders", want: "not answered", class: sink.Transient, hook: unsent{}},
	} {
		t.Run(test.name, func(t *testing.T) {
			target := open(t, s.url(test.tail))
			if test.hook != nil {
				target.client.AddHook(test.hook)
			}
			messages := []relay.Message{relaytest.Message(target, "a", 1), relaytest.Message(target, "b", 2)}
			rejected, err := target.Send(t.Context(), messages)
			if err != nil || len(rejected) != len(messages) {
				t.Fatalf("rejected %v, %v, want all messages", rejected, err)
			}
			for _, r := range rejected {
				wantClass(t, r.Err, test.class, test.want)
			}
		})
	}
}

// unsent drops the commands of pipelines, and returns its error for the pipeline.
type unsent struct{ err error }

func (unsent) DialHook(next redis.DialHook) redis.DialHook          { return next }
func (unsent) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }
func (u unsent) ProcessPipelineHook(redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(context.Context, []redis.Cmder) error { return u.err }
}

// loading is the answer of a server that is starting.
type loading struct{}

func (loading) Error() string { return "LOADING Redis is loading the dataset in memory" }
func (loading) RedisError()   {}
