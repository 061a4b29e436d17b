package engine

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/access"
	"github.com/lanternist/lanternist/plan"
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

// auditHangUp returns apply with an audit record before and after it. Without an access section, it returns apply.
func (a *accessControl) auditHangUp(apply func(context.Context) error) func(context.Context) error {
	if a.authority == nil {
		return apply
	}
	return func(ctx context.Context) error {
		operation := slog.String("operation", "SIGHUP")
		access.Audit(ctx, a.log, slog.String("phase", "begin"), operation)
		err := apply(ctx)
		access.Audit(ctx, a.log, slog.String("phase", "end"), operation, slog.Bool("accepted", err == nil))
		return err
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
