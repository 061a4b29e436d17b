package history

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// Restricted returns the service for a reader who may see only some documents and fields. admit returns the visible
// part of a document, or nil if the reader may not see it.
//
// The document must be visible at the mirror's present; otherwise every method returns ErrID.
//
// Every state passes admit before it is compared or returned. A forbidden state counts as absent, and so does one that
// cannot be composed. A transaction that changes nothing visible is no change. The size of a page and its Next depend
// only on visible changes. Transactions, Page.End and errors are not filtered.
//
// All restricted services together leave one of Config.Walks to other requests, if there are several. A request that
// has waited for Config.Time returns ErrBusy.
func (s *Service) Restricted(admit func(body []byte) []byte) *Service {
	restricted := *s
	restricted.admit = admit
	return &restricted
}

// admitted returns what a restricted reader sees of a state.
func (d *Document) admitted(admit func(body []byte) []byte) Document {
	if d.Body == nil || d.Failure != "" {
		return Document{ID: d.ID}
	}
	return Document{ID: d.ID, Body: admit(d.Body)}
}

// checkPresent returns ErrID unless a restricted reader may see the document now. A document whose rows are not all known
// is not visible, because another error would show that it exists.
func (w *walk) checkPresent(ctx context.Context) error {
	if w.admit == nil {
		return nil
	}
	switch d, err := w.compose(ctx); {
	case errors.Is(err, mirror.ErrNotKnown), errors.Is(err, views.ErrMisfit), errors.Is(err, views.ErrIncomplete):
		return fmt.Errorf("%w: %s", ErrID, err.Error())
	case err == nil && d.Body == nil:
		return fmt.Errorf("%w: the document is not visible now", ErrID)
	default:
		return err
	}
}

// acquire blocks until a walk may begin. Unless it returns an error, release must be called.
func (s *Service) acquire(ctx context.Context) error {
	if s.admit == nil {
		return enter(ctx, s.walks, nil)
	}
	timeout := time.NewTimer(s.cfg.Time)
	defer timeout.Stop()
	if err := enter(ctx, s.restrictedWalks, timeout.C); err != nil {
		return err
	}
	if err := enter(ctx, s.walks, timeout.C); err != nil {
		<-s.restrictedWalks
		return err
	}
	return nil
}

func (s *Service) release() {
	<-s.walks
	if s.admit != nil {
		<-s.restrictedWalks
	}
}

// enter takes a place of a semaphore.
func enter(ctx context.Context, places chan<- struct{}, timeout <-chan time.Time) error {
	select {
	case places <- struct{}{}:
		return nil
	case <-timeout:
		return ErrBusy
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
