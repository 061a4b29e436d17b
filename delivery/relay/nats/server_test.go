package nats

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/natstest"
	"github.com/lanternist/lanternist/test/relaytest"
)

// reader reads a stream as its consumers do.
type reader struct {
	js     jetstream.JetStream
	stream jetstream.Stream
}

// newStream creates a stream on a server.
func newStream(t *testing.T, url string, config jetstream.StreamConfig) *reader {
	t.Helper()
	conn, err := nats.Connect(url, nats.Timeout(time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	js, err := jetstream.New(conn)
	if err != nil {
		t.Fatal(err)
	}
	stream, err := js.CreateStream(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	return &reader{js, stream}
}

func (r *reader) received(ctx context.Context) (messages []relay.Message, err error) {
	info, err := r.stream.Info(ctx)
	if err != nil {
		return nil, err
	}
	for sequence := info.State.FirstSeq; sequence > 0 && sequence <= info.State.LastSeq; sequence++ {
		stored, err := r.stream.GetMsg(ctx, sequence)
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		m := relay.Message{ID: stored.Header.Get(jetstream.MsgIDHeader), Topic: stored.Subject, ContentType: stored.Header.Get("Content-Type"), Body: stored.Data}
		for name, values := range stored.Header {
			for _, value := range values {
				m.Headers = append(m.Headers, relay.Header{Name: name, Value: value})
			}
		}
		messages = append(messages, m)
	}
	return messages, nil
}

func open(t *testing.T, url string) *target {
	t.Helper()
	opened, err := Open(t.Context(), relay.Address{URL: url})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = opened.Close() })
	return opened.(*target)
}

func TestSuite(t *testing.T) {
	relaytest.Run(t, func(t *testing.T) relaytest.Service {
		s := natstest.Start(t, 0)
		config := jetstream.StreamConfig{Name: "ORDERS", Subjects: []string{"orders.>"}, MaxMsgSize: 10_000}
		r := newStream(t, s.URL(), config)
		return relaytest.Service{
			Kind: "nats", Name: "nats-server " + server.VERSION, Target: open(t, s.URL()+"/orders.placed"), Received: r.received, TooLarge: 20_000, Reason: "code=400 err_code=10054",
			Accept: func(t *testing.T) {
				config.MaxMsgSize = 30_000
				if _, err := r.js.UpdateStream(t.Context(), config); err != nil {
					t.Fatal(err)
				}
			},
			Interrupt: func(*testing.T) {
				s.Stop()
				s.Restart()
			},
		}
	})
}

func TestLongAttribute(t *testing.T) {
	s := natstest.Start(t, 0)
	r := newStream(t, s.URL(), jetstream.StreamConfig{Name: "ORDERS", Subjects: []string{"orders"}})
	relaytest.LongAttribute(t, open(t, s.URL()+"/orders"), 66_000, r.received)
}
