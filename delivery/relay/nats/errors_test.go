package nats

import (
	"strings"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/natstest"
	"github.com/lanternist/lanternist/test/relaytest"
)

// refused sends a message and returns the error that it is rejected with.
func refused(t *testing.T, target *target, topic string, size int) error {
	t.Helper()
	m := relaytest.Message(target, "a", 1)
	m.Topic, m.Body = topic, append(m.Body, make([]byte, size)...)
	rejected, err := target.Send(t.Context(), []relay.Message{m})
	if err != nil {
		return err
	}
	if len(rejected) != 1 {
		t.Fatalf("topic %q: rejected %v, want the message", topic, rejected)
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

func TestErrorClasses(t *testing.T) {
	s := natstest.Start(t, 0)
	config := jetstream.StreamConfig{Name: "ORDERS", Subjects: []string{"orders"}, MaxMsgs: 1, Discard: jetstream.DiscardNew, MaxMsgSize: 1000}
	r := newStream(t, s.URL(), config)

	target := open(t, s.URL()+"/orders")
	wantClass(t, refused(t, target, "", 1000), sink.Permanent, "10054")
	wantClass(t, refused(t, target, "", 1<<20), sink.Permanent, "max_payload is 1048576")
	wantClass(t, refused(t, target, "payments", 0), sink.Permanent, "no stream has it")
	wantClass(t, refused(t, target, "orders..placed", 0), sink.Permanent, "empty")
	wantClass(t, refused(t, target, "$JS.API.INFO", 0), sink.Permanent, "begins with $")
	wantClass(t, refused(t, target, strings.Repeat("a", 5000), 0), sink.Permanent, "5000 bytes")

	if _, err := r.js.Publish(t.Context(), "orders", nil); err != nil {
		t.Fatal(err)
	}
	wantClass(t, refused(t, target, "", 0), sink.Transient, "10077") // the stream is full
	config.Sealed = true
	if _, err := r.js.UpdateStream(t.Context(), config); err != nil {
		t.Fatal(err)
	}
	wantClass(t, refused(t, target, "", 0), sink.Fatal, "10109")

	wantClass(t, refused(t, open(t, s.URL()+"/payments"), "", 0), sink.Fatal, "no stream has it")
	wantClass(t, refused(t, open(t, s.URL()), "", 0), sink.Fatal, "subject")
	s.Stop()
	wantClass(t, refused(t, target, "", 0), sink.Transient, "")
}

func TestPermissions(t *testing.T) {
	publish := func(subjects ...string) *server.Permissions {
		return &server.Permissions{Publish: &server.SubjectPermission{Allow: append(subjects, "$JS.API.>")}}
	}
	s := natstest.StartWith(t, server.Options{JetStream: true, Users: []*server.User{
		{Username: "admin", Password: "right"}, {Username: "relay", Password: "right", Permissions: publish("orders.placed")},
		{Username: "deaf", Password: "right", Permissions: &server.Permissions{Subscribe: &server.SubjectPermission{Allow: []string{"none"}}}},
	}})
	as := func(user string) string { return strings.Replace(s.ClientURL(), "://", "://"+user+"@", 1) }
	newStream(t, as("admin:right"), jetstream.StreamConfig{Name: "ORDERS", Subjects: []string{"orders.*"}})

	target := open(t, as("relay:right")+"/orders.placed")
	if rejected, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, "a", 1)}); err != nil || len(rejected) > 0 {
		t.Errorf("rejected %v, %v", rejected, err)
	}
	wantClass(t, refused(t, target, "orders.shipped", 0), sink.Permanent, "permissions violation")
	wantClass(t, refused(t, open(t, as("relay:right")+"/orders.shipped"), "", 0), sink.Fatal, "permissions violation")
	deaf := open(t, as("deaf:right")+"/orders.placed")
	for range 2 {
		wantClass(t, refused(t, deaf, "", 0), sink.Fatal, "permissions violation")
	}
	wrong := open(t, as("relay:hidden")+"/orders.placed")
	for _, err := range []error{refused(t, wrong, "", 0), wrong.Check(t.Context())} {
		wantClass(t, err, sink.Fatal, "Authorization Violation")
		if strings.Contains(err.Error(), "hidden") {
			t.Errorf("the password is in the error: %v", err)
		}
	}
}

func TestCheck(t *testing.T) {
	s := natstest.Start(t, 0)
	newStream(t, s.URL(), jetstream.StreamConfig{Name: "ORDERS", Subjects: []string{"orders.*"}})
	for _, path := range []string{"", "/orders.placed"} {
		if err := open(t, s.URL()+path).Check(t.Context()); err != nil {
			t.Errorf("%q: %v", path, err)
		}
	}
	wantClass(t, open(t, s.URL()+"/payments").Check(t.Context()), sink.Fatal, "no stream has it")
	without := natstest.StartWith(t, server.Options{})
	wantClass(t, open(t, without.ClientURL()).Check(t.Context()), sink.Fatal, "jetstream not enabled")
	stopped := open(t, s.URL()+"/orders.placed")
	s.Stop()
	wantClass(t, stopped.Check(t.Context()), sink.Transient, "no servers available")
}
