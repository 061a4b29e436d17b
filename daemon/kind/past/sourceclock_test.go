package past

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/lanternist/lanternist/internal/secret"
)

func TestSourceClockLimitsItsSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clock := newSourceClock(secret.Fixed("not a URL")) // an attempt to connect fails at once
		for range clockSessions {
			if _, _, err := clock.Now(t.Context()); err == nil {
				t.Fatal("no error")
			}
			clock.sessions <- struct{}{}
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() {
			if _, _, err := clock.Now(ctx); !errors.Is(err, context.Canceled) {
				t.Errorf("a further request has not waited: %v", err)
			}
		}()
		synctest.Wait()
	})
}
