package daemon

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/views/plan"
)

// HangUps keeps a SIGHUP until a running daemon takes it. The zero value never has one.
type HangUps struct{ pending chan os.Signal }

// CatchHangUps catches SIGHUP, which would otherwise end the process, until stop is called.
func CatchHangUps() (h HangUps, stop func()) {
	h.pending = make(chan os.Signal, 1)
	signal.Notify(h.pending, syscall.SIGHUP)
	return h, func() { signal.Stop(h.pending) }
}

// serve calls apply for each signal until ctx ends. If that interrupts apply, the signal is kept for the next daemon.
func (h HangUps) serve(ctx context.Context, apply func(context.Context) error) {
	for ctx.Err() == nil {
		select {
		case s := <-h.pending:
			if err := apply(ctx); err != nil && ctx.Err() != nil {
				select {
				case h.pending <- s:
				default: // another one waits already
				}
			}
		case <-ctx.Done():
		}
	}
}

// hangUp applies the configuration after a SIGHUP, and logs why it could not.
func (n *Daemon) hangUp(ctx context.Context) error {
	err := n.api.Apply(ctx, plan.Options{})
	var refused *httpapi.RefusedError
	switch {
	case errors.As(err, &refused) && ctx.Err() == nil:
		n.log.Error("configuration refused, nothing was changed", "problems", slices.Clone(refused.Problems))
	case err != nil:
		n.log.Warn("configuration not taken over", "error", err)
	}
	return err
}
