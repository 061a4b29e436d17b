package issuer

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"
)

func TestConcurrentRequestsShareOneFetch(t *testing.T) {
	w := newWorld(t, nil)
	w.wantRequests(0)
	release := w.hold()
	token := sign(ecKey, nil, nil)

	// The request that starts the fetch gives up, which must not end the fetch.
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := w.set.Authenticate(ctx, token); !errors.Is(err, context.Canceled) {
		t.Errorf("a canceled request got %v", err)
	}
	var wg sync.WaitGroup
	for range 20 {
		wg.Go(func() {
			if _, err := w.set.Authenticate(t.Context(), token); err != nil {
				t.Error(err)
			}
		})
	}
	release()
	wg.Wait()
	w.wantRequests(1)
}

func TestManyUnknownKeysCauseOneFetch(t *testing.T) {
	w := newWorld(t, nil)
	flood := func() {
		for i := range 20 {
			if token := sign(otherKey, object{"kid": fmt.Sprint(i)}, nil); i == 0 || w.now().Sub(epoch) >= missInterval {
				w.refuses(token, "the issuer has no key")
			} else {
				w.cannotCheck(token, "had no key")
			}
		}
	}
	flood()
	w.pass(missInterval - time.Second)
	flood()
	w.wantRequests(1)
	w.pass(time.Second)
	flood()
	w.wantRequests(2)
}

func TestNewKeyAfterAnUnknownOne(t *testing.T) {
	w := newWorld(t, nil)
	removed, unknown, published := sign(ecKey, nil, nil), sign(edKey, object{"kid": "x"}, nil), sign(otherKey, object{"kid": "b"}, nil)
	w.accepts(removed)
	w.refuses(unknown, "has no key")
	w.serve(keysOf(jwkOf(otherKey, object{"kid": "b"})))
	w.cannotCheck(published, `had no key "b"`)
	w.refuses(unknown, "has no key")
	w.pass(missInterval)
	w.accepts(published)
	w.refuses(removed, "has no key")
	w.wantRequests(3)
}

func TestRotation(t *testing.T) {
	for name, kid := range map[string]any{"new kid": "b", "same kid": "a", "no kid": nil} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, nil)
			old := sign(ecKey, nil, nil)
			w.accepts(old)
			w.serve(keysOf(jwkOf(otherKey, object{"kid": kid})))
			w.accepts(sign(otherKey, object{"kid": kid}, nil))
			w.refuses(old, reasonInvalid)
			w.wantRequests(2)
		})
	}
}

func TestRefreshDoesNotDelayRequests(t *testing.T) {
	w := newWorld(t, nil)
	token := sign(ecKey, nil, nil)
	w.accepts(token)
	w.serve(keysOf())
	w.pass(refreshAfter - time.Second)
	w.accepts(token)
	w.wantRequests(1)

	release := w.hold()
	w.pass(time.Second)
	w.accepts(token)
	release()
	w.wantRequests(2)
	w.refuses(token, "its usable keys are []")
}

func TestRemovedKeyIsRefusedAfterAnIdleTime(t *testing.T) {
	for _, failedEarlier := range []bool{false, true} {
		w := newWorld(t, nil)
		token := sign(ecKey, nil, nil)
		w.accepts(token)
		w.pass(refreshAfter)
		if failedEarlier {
			w.fail()
			w.accepts(token)
			w.settle()
		}
		w.serve(keysOf())
		w.pass(refreshGrace)
		w.refuses(token, "the issuer has no key")
	}
}

func TestOutage(t *testing.T) {
	w := newWorld(t, nil)
	token := sign(ecKey, nil, nil)
	w.accepts(token)
	w.fail()
	w.pass(time.Hour)
	w.accepts(token)
	w.accepts(sign(ecKey, nil, object{"sub": "u2"}))
	w.wantRequests(2)

	// Requests do not wait for further attempts.
	release := w.hold()
	w.pass(retryAfter)
	w.accepts(token)
	release()
	w.wantRequests(3)

	w.cannotCheck(sign(otherKey, object{"kid": "b"}, nil), "status 502")
	w.refuses(sign(otherKey, nil, nil), "does not match")

	w.pass(keepFor - time.Hour - retryAfter - time.Second)
	w.accepts(token)
	w.pass(time.Second)
	w.cannotCheck(token, "status 502")

	w.serve(keysOf(jwkOf(ecKey, nil)))
	w.pass(retryAfter)
	w.accepts(token)
	if log := w.log.String(); strings.Count(log, "level=WARN") != 1 || strings.Count(log, "level=INFO") != 2 {
		t.Errorf("want the first fetch, the outage and its end in the log:\n%s", log)
	}
}

func TestOutageAtTheStart(t *testing.T) {
	w := newWorld(t, nil)
	w.fail()
	token := sign(ecKey, nil, nil)
	w.cannotCheck(token, "status 502")
	w.serve(keysOf(jwkOf(ecKey, nil)))
	w.pass(retryAfter - time.Second)
	w.cannotCheck(token, "status 502")
	w.wantRequests(1)
	w.pass(time.Second)
	w.accepts(token)
}
