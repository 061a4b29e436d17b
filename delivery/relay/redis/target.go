package redis

import (
	"context"
	"crypto/rand"
	"fmt"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"github.com/redis/go-redis/v9/maintnotifications"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/projectors/sink"
)

const (
	// maxBytes is the largest value that Redis accepts by default (proto-max-bulk-len).
	maxBytes = 512 << 20
	// maxMessages is how many ids Redis remembers by default, so that it recognizes all messages of a repeated call.
	maxMessages     = 100
	maxRequestBytes = 8 << 20
	answerWithin    = 5 * time.Second
	replicasWithin  = 3 * time.Second // less than answerWithin
)

// quiet stops the Redis library from writing to standard error what it also returns as errors.
var quiet = sync.OnceFunc(logging.Disable)

type target struct {
	options
	client *redis.Client
	// idempotent reports whether the server may know IDMP. It is false with replicas: WAIT waits for what the connection has
	// written, and Redis writes nothing for a repeated message.
	idempotent bool
	// callID is a part of the ids by which Redis recognizes repeated messages. It changes after each call that has stored
	// all messages, so Redis recognizes only those of a repeated call. It forgets old ids. If it recognized messages that
	// are sent again after a crash, it could store an old event of a key again, but not the later ones.
	callID string
}

// Open returns a target for an address. It does not connect.
func Open(_ context.Context, address relay.Address) (relay.Target, error) {
	quiet()
	o, err := parse(address)
	if err != nil {
		return nil, err
	}
	s := o.server
	if s.TLSConfig != nil {
		trust, err := outgoing.TLS{CAFile: o.caFile, CertFile: o.certFile, KeyFile: o.keyFile}.Trust()
		if err != nil {
			return nil, fmt.Errorf("redis: %w", err)
		}
		s.Dialer = trust.Dialer(answerWithin)
	}
	s.DialTimeout, s.ReadTimeout, s.WriteTimeout = answerWithin, answerWithin, answerWithin
	s.ContextTimeoutEnabled, s.DisableIdentity = true, true
	s.MaxRetries, s.DialerRetries = -1, 1 // the relay repeats, and only what is not stored
	s.MaintNotificationsConfig = &maintnotifications.Config{Mode: maintnotifications.ModeDisabled}
	s.PoolSize = 2
	return &target{options: o, client: redis.NewClient(s), idempotent: o.replicas == 0, callID: rand.Text()}, nil
}

// Capabilities implements relay.Target. It does not promise to drop duplicates, because only some servers do.
func (t *target) Capabilities() relay.Capabilities {
	return relay.Capabilities{Order: true, MaxBytes: maxBytes, MaxMessages: maxMessages, MaxRequestBytes: maxRequestBytes}
}

// Close implements relay.Target.
func (t *target) Close() error { return t.client.Close() }

// Check returns an error if the server does not answer, refuses the credentials, or has another kind of value at the key
// of the stream. It is none if the stream does not exist: the first event creates it.
func (t *target) Check(ctx context.Context) error {
	kind, err := t.client.Type(ctx, t.stream).Result()
	if redis.IsPermissionError(err) {
		err = t.client.Ping(ctx).Err() // a user who can only append
	}
	if err != nil {
		return classify(&relay.Message{}, t.stream, err)
	}
	if t.stream != "" && kind != "" && kind != "none" && kind != "stream" {
		return sink.Fatalf("choose another stream", "redis stream %q: the key has a value of the kind %s", t.stream, kind)
	}
	return nil
}
