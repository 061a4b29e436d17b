package webhook

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/secret"
)

const (
	defaultConcurrency = 16
	defaultTimeout     = 30 * time.Second
	// retryAfterMax is the longest wait that a receiver can ask for.
	retryAfterMax = 24 * time.Hour
)

type target struct {
	url           *url.URL
	name          string            // of the receiver, for errors: without the path, which may be secret
	hide          *strings.Replacer // replaces secrets in the receiver's texts
	keys          [][]byte
	binding       relay.Binding
	secretHeaders map[string]string
	timeout       time.Duration
	noAnswer      error // after the timeout
	client        *relay.HTTPClient

	mu       sync.Mutex
	resumeAt time.Time // the receiver asked for no requests before this time
}

// Open returns a target for an address. It does not connect.
func Open(_ context.Context, address relay.Address) (relay.Target, error) {
	u, keys, err := parse(address)
	if err != nil {
		return nil, err
	}
	t := &target{
		url: u, name: u.Scheme + "://" + u.Host, hide: hider(u, address.SecretHeaders), keys: keys, secretHeaders: address.SecretHeaders,
		timeout: cmp.Or(address.Timeout, defaultTimeout), client: relay.NewHTTPClient(address, defaultConcurrency, nil),
	}
	t.noAnswer = fmt.Errorf("no answer within %s", t.timeout)
	t.noAnswer = secret.HideFromLog(t.noAnswer, t.name+": "+t.noAnswer.Error())
	t.client.HTTP.Timeout, t.client.Transport.ResponseHeaderTimeout = 0, 0       // t.timeout applies, and may be longer
	if t.binding.Escape = true; len(keys) == 0 || address.Mode == relay.Binary { // a signature covers only the body
		t.binding.Prefix = "ce-"
	}
	if address.Batch > 0 {
		return batching{t, address.Batch}, nil
	}
	return t, nil
}

// Capabilities implements relay.Target. The receiver decides about sizes, and whether it drops duplicates.
func (t *target) Capabilities() relay.Capabilities {
	return relay.Capabilities{Order: true, Concurrency: t.client.Parallel, Binding: t.binding}
}

// Close implements relay.Target.
func (t *target) Close() error { return t.client.Close() }

// Send implements relay.Target. It sends the messages one after the other, and may be called concurrently.
func (t *target) Send(ctx context.Context, messages []relay.Message) (rejected []relay.Rejected, err error) {
	for i := range messages {
		if err := t.awaitResume(ctx); err != nil {
			return nil, err
		}
		if err := t.post(ctx, &messages[i]); err != nil {
			rejected = append(rejected, relay.Rejected{Index: i, Err: err})
		}
	}
	return rejected, nil
}

// awaitResume waits until the time that the receiver has asked for.
func (t *target) awaitResume(ctx context.Context) error {
	t.mu.Lock()
	wait := time.Until(t.resumeAt)
	t.mu.Unlock()
	if wait <= 0 {
		return nil
	}
	return backoff.Sleep(ctx, wait)
}

// pause makes later calls of Send wait.
func (t *target) pause(wait time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if at := time.Now().Add(wait); at.After(t.resumeAt) {
		t.resumeAt = at
	}
}
