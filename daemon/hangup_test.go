package daemon

import (
	"context"
	"os"
	"syscall"
	"testing"
)

func TestInterruptedHangUpIsKept(t *testing.T) {
	h := HangUps{pending: make(chan os.Signal, 1)}
	h.pending <- syscall.SIGHUP
	for _, c := range []struct {
		result error
		kept   int
	}{{context.Canceled, 1}, {nil, 0}} {
		ctx, stop := context.WithCancel(t.Context())
		h.serve(ctx, func(context.Context) error {
			stop()
			return c.result
		})
		if len(h.pending) != c.kept {
			t.Fatalf("after the result %v, %d signals wait", c.result, len(h.pending))
		}
	}
}
