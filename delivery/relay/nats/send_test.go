package nats

import (
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/natstest"
	"github.com/lanternist/lanternist/test/relaytest"
)

// TestSubjectsOfOneStream checks that a stream stores an event once for each subject that relays send it to.
func TestSubjectsOfOneStream(t *testing.T) {
	s := natstest.Start(t, 0)
	r := newStream(t, s.URL(), jetstream.StreamConfig{Name: "ORDERS", Subjects: []string{"orders.>"}})
	for _, topic := range []string{"", "orders.large", "orders.Zoë 2", "", "orders.large"} {
		target := open(t, s.URL()+"/orders.all")
		m := relaytest.Message(target, "a", 1)
		m.Topic = topic
		if rejected, err := target.Send(t.Context(), []relay.Message{m}); err != nil || len(rejected) > 0 {
			t.Fatalf("topic %q: rejected %v, %v", topic, rejected, err)
		}
	}
	got, err := r.received(t.Context())
	if err != nil || len(got) != 3 || got[0].Topic != "orders.all" || got[1].Topic != "orders.large" || got[2].Topic != "orders.Zoë%202" {
		t.Errorf("the stream has %v, %v", got, err)
	}
}

// TestOtherForms checks the content type of messages that are no CloudEvents in binary mode.
func TestOtherForms(t *testing.T) {
	target := open(t, "nats://nats.example/orders")
	m := relaytest.Message(target, "a", 1)
	binary, err := target.message(&draft{}, &m)
	if err != nil {
		t.Fatal(err)
	}
	m.Headers = []relay.Header{{Name: "id", Value: m.ID}}
	bare, err := target.message(&draft{}, &m)
	if err != nil {
		t.Fatal(err)
	}
	if got := binary.Header.Get("Content-Type"); got != "" {
		t.Errorf("a CloudEvent in binary mode has Content-Type %s", got)
	}
	if got := bare.Header.Get("Content-Type"); got != "application/json" {
		t.Errorf("Content-Type is %q", got)
	}
}

func TestReplies(t *testing.T) {
	for text, stored := range map[string]bool{
		`{"stream":"A","seq":7}`: true, `{"stream":"A", "seq":7,"duplicate": true}`: true,
		`{"stream":"A","seq":0,"error":{"code":503}}`: false, `{"error":{"code":400},"stream":"A","seq":0}`: false,
		`{"stream":"","seq":7}`: false, `{"stream":"A","seq":}`: false, `ok`: false, ``: false,
	} {
		if err := replyError(&nats.Msg{Data: []byte(text)}); (err == nil) != stored {
			t.Errorf("%s: error %v, want stored: %t", text, err, stored)
		}
	}
	in := &inbox{prefix: "in."}
	late := &nats.Msg{Subject: in.subject(in.begin(1))}
	if _, ok := in.index(late, in.begin(1)); ok {
		t.Error("a reply to an earlier call confirms a new message")
	}
}
