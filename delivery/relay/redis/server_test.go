package redis

import (
	"context"
	"fmt"
	"net/url"
	"regexp"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/relaytest"
)

// server is a Redis of one test, and a client of its own.
type server struct {
	*servers.Stack
	client *redis.Client
}

// start starts the installed Redis for one test. These tests change settings of the server, so they must never use the one
// that LANTERNIST_REDIS_URL names. The option Program prevents that.
func start(t *testing.T) server {
	t.Helper()
	return startWith(t, servers.RedisOptions{Program: "redis-server"})
}

// startNew starts a Redis that drops repeated messages.
func startNew(t *testing.T) server {
	t.Helper()
	return startWith(t, servers.RedisOptions{Version: "8.8.0"})
}

func startWith(t *testing.T, options servers.RedisOptions) server {
	t.Helper()
	options.Persist = true
	stack := devstack.PrivateStack(t, servers.Options{Redis: &options})
	o, err := redis.ParseURL(stack.Redis())
	if err != nil {
		t.Fatal(err)
	}
	o.DisableIdentity = true
	client := redis.NewClient(o)
	t.Cleanup(func() { _ = client.Close() })
	return server{stack, client}
}

// url returns the URL of the server with a path and options.
func (s server) url(tail string) string { return s.Redis() + tail }

// as returns the URL of the server for a user.
func (s server) as(t *testing.T, user, password, tail string) string {
	t.Helper()
	u, err := url.Parse(s.url(tail))
	if err != nil {
		t.Fatal(err)
	}
	u.User = url.UserPassword(user, password)
	return u.String()
}

func (s server) received(stream string) func(context.Context) ([]relay.Message, error) {
	return func(ctx context.Context) (messages []relay.Message, err error) {
		entries, err := s.client.XRange(ctx, stream, "-", "+").Result()
		for _, e := range entries {
			text := func(name string) string {
				value, _ := e.Values[name].(string)
				return value
			}
			messages = append(messages, relay.Message{Headers: []relay.Header{{Name: "x-region", Value: text("x-region")}}, ID: text("id"), Key: text("key"), ContentType: text("content-type"), Body: []byte(text("body"))})
		}
		return messages, err
	}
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

func TestSuite(t *testing.T)         { testSuite(t, start) }
func TestSuiteNewRedis(t *testing.T) { testSuite(t, startNew) }

// version finds the version of a server in its answer to INFO.
var version = regexp.MustCompile(`redis_version:([0-9.]+)`)

func testSuite(t *testing.T, start func(*testing.T) server) {
	relaytest.Run(t, func(t *testing.T) relaytest.Service {
		s := start(t)
		const limit = "proto-max-bulk-len"
		must(t, s.client.ConfigSet(t.Context(), limit, "1mb").Err())
		opened, err := Open(t.Context(), relay.Address{URL: s.url("/0?stream=orders")})
		if err != nil {
			t.Fatal(err)
		}
		return relaytest.Service{
			Kind: "redis", Name: "Redis " + version.FindStringSubmatch(s.client.Info(t.Context(), "server").Val())[1],
			Target: opened, Received: s.received("orders"), TooLarge: 2 << 20, Reason: "proto-max-bulk-len of 1048576 bytes: the event has",
			Accept: func(t *testing.T) { must(t, s.client.ConfigSet(t.Context(), limit, fmt.Sprint(maxBytes)).Err()) },
			Interrupt: func(t *testing.T) {
				if err := s.KillRedis(); err != nil {
					t.Fatal(err)
				}
				if err := s.StartRedis(t.Context()); err != nil {
					t.Fatal(err)
				}
			},
		}
	})
}
