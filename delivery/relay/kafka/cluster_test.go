package kafka

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/relaytest"
)

// cluster starts brokers in this process. They have the topic orders with three partitions.
func cluster(t *testing.T, options ...kfake.Opt) *kfake.Cluster {
	t.Helper()
	c, err := kfake.NewCluster(append([]kfake.Opt{kfake.NumBrokers(3), kfake.SeedTopics(3, "orders")}, options...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// target opens a target. rest follows the brokers in the URL.
func target(t *testing.T, brokers []string, login, rest string) *Target {
	t.Helper()
	opened, err := open(t.Context(), relay.Address{URL: "kafka://" + login + strings.Join(brokers, ",") + rest})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := opened.Close(); err != nil {
			t.Error(err)
		}
	})
	return opened
}

// numbered returns messages with different keys, beginning with a number.
func numbered(target relay.Target, from, count int) (messages []relay.Message) {
	for i := range count {
		messages = append(messages, relaytest.Message(target, fmt.Sprintf("order-%d", i), from+i))
	}
	return messages
}

// consumer reads a topic from its beginning.
type consumer struct {
	client *kgo.Client
	got    []relay.Message
}

func newConsumer(t *testing.T, brokers []string, topic string) *consumer {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.FetchMaxWait(100*time.Millisecond)) // it finds new partitions and leaders soon
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return &consumer{client: client}
}

// received returns all messages so far. It waits a short time for new ones.
func (c *consumer) received(ctx context.Context) ([]relay.Message, error) {
	ctx, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	fetches := c.client.PollFetches(ctx)
	fetches.EachRecord(func(r *kgo.Record) {
		m := relay.Message{Key: string(r.Key), Body: r.Value}
		for _, h := range r.Headers {
			m.Headers = append(m.Headers, relay.Header{Name: h.Key, Value: string(h.Value)})
			switch h.Key {
			case "ce_id":
				m.ID = string(h.Value)
			case contentType:
				m.ContentType = string(h.Value)
			}
		}
		c.got = append(c.got, m)
	})
	return c.got, nil
}

// all returns the keys of a topic's messages when there are at least as many as wanted.
func (c *consumer) all(t *testing.T, want int) (keys []string) {
	t.Helper()
	for len(c.got) < want {
		if _, err := c.received(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	for _, m := range c.got {
		keys = append(keys, m.Key)
	}
	return keys
}
