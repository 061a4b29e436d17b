package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	natsclient "github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/redis/go-redis/v9"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/natstest"
	"github.com/lanternist/lanternist/test/relaytest"
)

// relayTarget is a server that a relay sends to, through a proxy. The test reads from the server itself.
type relayTarget struct {
	name  string
	proxy *faultproxy.Proxy
	to    string // URL for the relay
	kill  func() error
	start func() error // again, with its data
	read  func() error // appends to received what has arrived since the last call
	// starting has the result of start. It is nil if the server runs.
	starting chan error
	// received has the events in the order of a consumer.
	received []relaytest.Delivery
}

// add appends an event. data has the row before and after the change.
func (r *relayTarget) add(id string, data []byte) error {
	var change struct{ Before, After *struct{ ID, N int64 } }
	if err := json.Unmarshal(data, &change); err != nil {
		return fmt.Errorf("%s: event %s: %w", r.name, id, err)
	}
	d := relaytest.Delivery{ID: id}
	switch {
	case change.Before == nil && change.After == nil:
		return fmt.Errorf("%s: event %s has no row: %s", r.name, id, data)
	case change.After == nil:
		d.Key, d.Change = strconv.FormatInt(change.Before.ID, 10), fmt.Sprint("DELETE ", change.Before.N)
	case change.Before == nil:
		d.Key, d.Change = strconv.FormatInt(change.After.ID, 10), fmt.Sprint("INSERT ", change.After.N)
	default:
		d.Key, d.Change = strconv.FormatInt(change.After.ID, 10), fmt.Sprint("UPDATE ", change.After.N)
	}
	r.received = append(r.received, d)
	return nil
}

// behindProxy returns a target whose relay connects to a server's URL through a proxy. tail follows the host in the URL.
func behindProxy(t *testing.T, name, server, tail string) *relayTarget {
	t.Helper()
	proxy := proxyTo(t, server)
	return &relayTarget{name: name, proxy: proxy, to: throughProxy(t, server, proxy) + tail}
}

// hookServer receives webhooks. It can be killed and started again.
type hookServer struct {
	*relayTarget
	address string

	mu      sync.Mutex
	server  *http.Server // nil while it is killed
	arrived []hookRequest
}

type hookRequest struct {
	id   string
	body []byte
}

func newHookTarget(t *testing.T) *relayTarget {
	t.Helper()
	h := &hookServer{address: harness.Address(t)}
	h.relayTarget = behindProxy(t, "webhook", "http://"+h.address, "/events")
	h.start, h.kill, h.read = h.listen, h.close, h.take
	if err := h.listen(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := h.close(); err != nil {
			t.Error(err)
		}
	})
	return h.relayTarget
}

func (h *hookServer) listen() error {
	listener, err := net.Listen("tcp", h.address)
	if err != nil {
		return err
	}
	server := &http.Server{}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		body, err := io.ReadAll(q.Body)
		h.mu.Lock()
		defer h.mu.Unlock()
		if err == nil && h.server == server { // otherwise the connection is broken, or the server was killed
			h.arrived = append(h.arrived, hookRequest{q.Header.Get("Webhook-Id"), body})
		}
	})
	h.mu.Lock()
	h.server = server
	h.mu.Unlock()
	go func() { _ = server.Serve(listener) }() // until it is closed
	return nil
}

func (h *hookServer) close() error {
	h.mu.Lock()
	server := h.server
	h.server = nil
	h.mu.Unlock()
	if server == nil {
		return nil
	}
	return server.Close()
}

func (h *hookServer) take() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, one := range h.arrived {
		if err := h.add(one.id, one.body); err != nil {
			return err
		}
	}
	h.arrived = nil
	return nil
}

func newRedisTarget(t *testing.T) *relayTarget {
	t.Helper()
	stack := devstack.PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{Version: "8.8.0", Persist: true}})
	r := behindProxy(t, "redis", stack.Redis(), "/0?stream=items")
	o, err := redis.ParseURL(stack.Redis())
	if err != nil {
		t.Fatal(err)
	}
	client := redis.NewClient(o)
	t.Cleanup(func() { client.Close() })
	// By default, Redis answers before it writes its file while an earlier fsync runs. A kill then loses entries.
	ctx := context.WithoutCancel(t.Context())
	durable := func() error { return client.ConfigSet(ctx, "appendfsync", "always").Err() }
	check(t, durable())
	r.kill, r.start = stack.KillRedis, func() error { return errors.Join(stack.StartRedis(ctx), durable()) }
	last := "-"
	r.read = func() error {
		entries, err := client.XRange(t.Context(), "items", last, "+").Result()
		if err != nil {
			return err
		}
		for _, e := range entries {
			var structured struct{ Data json.RawMessage }
			if err := json.Unmarshal([]byte(fmt.Sprint(e.Values["body"])), &structured); err != nil {
				return err
			}
			if err := r.add(fmt.Sprint(e.Values["id"]), structured.Data); err != nil {
				return err
			}
			last = "(" + e.ID
		}
		return nil
	}
	return r
}

func newNATSTarget(t *testing.T) *relayTarget {
	t.Helper()
	server := natstest.Start(t, 0)
	r := behindProxy(t, "nats", server.URL(), "/items.changed")
	conn, err := natsclient.Connect(server.URL(), natsclient.MaxReconnects(-1))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	js, err := jetstream.New(conn)
	if err != nil {
		t.Fatal(err)
	}
	stream, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "ITEMS", Subjects: []string{"items.>"}})
	if err != nil {
		t.Fatal(err)
	}
	r.kill = func() error {
		r.proxy.Cut() // the server runs in this process, and would say goodbye
		server.Stop()
		return nil
	}
	r.start = func() error { server.Restart(); return nil }
	next := uint64(1)
	r.read = func() error {
		for ; ; next++ {
			stored, err := stream.GetMsg(t.Context(), next)
			if errors.Is(err, jetstream.ErrMsgNotFound) {
				return nil
			}
			if err != nil {
				return err
			}
			id, _, _ := strings.Cut(stored.Header.Get(jetstream.MsgIDHeader), "@")
			if err := r.add(id, stored.Data); err != nil {
				return err
			}
		}
	}
	return r
}

// newKafkaTarget starts a Kafka, which tells the relay to connect to the proxy.
func newKafkaTarget(t *testing.T) *relayTarget {
	t.Helper()
	r := behindProxy(t, "kafka", "kafka://"+harness.Address(t), "/items") // the server gets its own address below
	server := devstack.KafkaBehind(t, r.proxy.Address())
	r.proxy.SetTarget(strings.TrimPrefix(server.URL(), "kafka://"))
	login, err := url.Parse(server.LoginURL())
	if err != nil {
		t.Fatal(err)
	}
	password, _ := login.User.Password()
	client, err := kgo.NewClient(kgo.SeedBrokers(login.Host), kgo.SASL(plain.Auth{User: login.User.Username(), Pass: password}.AsMechanism()),
		kgo.ConsumeTopics("items"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: "items", NumPartitions: 3, ReplicationFactor: 1}}
	answer, err := request.RequestWith(t.Context(), client)
	if err != nil {
		t.Fatal(err)
	}
	if err := kerr.ErrorForCode(answer.Topics[0].ErrorCode); err != nil {
		t.Fatal(err)
	}
	r.kill, r.start = server.Kill, func() error { return server.Start(context.WithoutCancel(t.Context())) }
	r.read = func() error {
		for {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			records := client.PollFetches(ctx).Records()
			cancel()
			if len(records) == 0 {
				return t.Context().Err()
			}
			for _, record := range records {
				id := slices.IndexFunc(record.Headers, func(h kgo.RecordHeader) bool { return h.Key == "ce_id" })
				if err := r.add(string(record.Headers[id].Value), record.Value); err != nil {
					return err
				}
			}
		}
	}
	return r
}

// newRabbitMQTarget starts a RabbitMQ with a queue that gets all messages of an exchange.
func newRabbitMQTarget(t *testing.T) *relayTarget {
	t.Helper()
	server := devstack.RabbitMQ(t)
	r := behindProxy(t, "rabbitmq", server.URL(), "?exchange=items")
	do := func(f func(*amqp.Channel) error) error {
		conn, err := amqp.Dial(server.URL())
		if err != nil {
			return err
		}
		defer conn.Close()
		channel, err := conn.Channel()
		if err != nil {
			return err
		}
		return f(channel)
	}
	if err := do(func(c *amqp.Channel) error {
		_, declaring := c.QueueDeclare("items", true, false, false, false, nil)
		return errors.Join(declaring, c.ExchangeDeclare("items", "topic", true, false, false, false, nil), c.QueueBind("items", "#", "items", false, nil))
	}); err != nil {
		t.Fatal(err)
	}
	r.kill, r.start = server.Kill, func() error { return server.Start(context.WithoutCancel(t.Context())) }
	r.read = func() error {
		return do(func(c *amqp.Channel) error {
			for {
				message, found, err := c.Get("items", true)
				if err != nil || !found {
					return err
				}
				if err := r.add(message.MessageId, message.Body); err != nil {
					return err
				}
			}
		})
	}
	return r
}

// startTargets starts servers at the same time. The functions may end the test.
func startTargets(t *testing.T, start ...func(*testing.T) *relayTarget) []*relayTarget {
	t.Helper()
	targets := make([]*relayTarget, len(start))
	var starting sync.WaitGroup
	for i, f := range start {
		starting.Go(func() { targets[i] = f(t) })
	}
	starting.Wait()
	if t.Failed() || t.Skipped() {
		runtime.Goexit() // like the goroutine that has ended the test
	}
	return targets
}

// variable names the environment variable with the URL, because a configuration file must not have passwords.
func (r *relayTarget) variable() string { return "RELAY_" + strings.ToUpper(r.name) }
