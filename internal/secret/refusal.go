package secret

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// MarkAccepted records that a service has accepted the secret.
func (v *Value) MarkAccepted() {
	if v != nil {
		v.accepted.Store(true)
	}
}

// ErrRotating is part of the refusal of a secret that is from a file and has worked before. A service often gets a new
// secret earlier than the file, so a later attempt can succeed.
var ErrRotating = errors.New("a new secret in the file needs no restart")

// Refusal returns the error of a service that has refused the present text, with ErrRotating if that applies. A
// projector that the result stops runs again; see UntilChanged.
func (v *Value) Refusal(err error) error {
	if _, again := errors.AsType[*refusal](err); again || v == nil || v.read == nil {
		return err
	}
	if v.accepted.Load() {
		err = fmt.Errorf("%w; %w", err, ErrRotating)
	}
	refused := v.Text()
	return UntilChanged(err, refused != v.first, func() bool {
		changed, _ := v.Renew(refused) // an unreadable file corrects nothing
		return changed
	})
}

// retryRenewed is how long a projector stays stopped after a renewed secret was refused.
const retryRenewed = 10 * time.Second

// UntilChanged returns an error that stops a projector only until changed reports that it has another secret. If the
// refused secret was renewed before, the service may not know it yet. Then the error also ends after retryRenewed.
func UntilChanged(err error, renewed bool, changed func() bool) error {
	since := time.Now()
	return &refusal{err, func() bool { return changed() || renewed && time.Since(since) >= retryRenewed }}
}

type refusal struct {
	error
	changed func() bool
}

func (e *refusal) Unwrap() error { return e.error }

// Corrected is called by a projector that the error has stopped.
func (e *refusal) Corrected(context.Context) bool { return e.changed() }

// AwaitChange blocks until the secret of an error from UntilChanged has changed. It returns false when the context
// ends, and at once for any other error.
func AwaitChange(ctx context.Context, err error) bool {
	refused, ok := errors.AsType[*refusal](err)
	for ok && !refused.changed() {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(time.Second):
		}
	}
	return ok
}
