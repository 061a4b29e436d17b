package history

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
)

func TestRestrictedReadersLeaveAWalk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		whole := New(Config{}, nil, nil, nil)
		admit := func(body []byte) []byte { return body }
		ada, bo := whole.Restricted(admit), whole.Restricted(admit)
		acquire := func(ctx context.Context, s *Service, want error) {
			t.Helper()
			if err := s.acquire(ctx); !errors.Is(err, want) {
				t.Fatalf("got %v, want %v", err, want)
			}
		}
		acquire(t.Context(), ada, nil)
		acquire(t.Context(), bo, ErrBusy)
		acquire(t.Context(), whole, nil)
		ada.release()

		// A request that gives up keeps no place.
		acquire(t.Context(), whole, nil)
		acquire(t.Context(), bo, ErrBusy)
		ctx, cancel := context.WithTimeout(t.Context(), whole.cfg.Time/2)
		defer cancel()
		acquire(ctx, bo, context.DeadlineExceeded)
		whole.release()
		acquire(t.Context(), bo, nil)
	})
}
