package relay

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Renewal configures how a target gets new secrets.
type Renewal struct {
	// Open opens a target without connecting.
	Open func(context.Context, Address) (Target, error)
	// Read reads the secrets again, and returns the address with them. It may be called concurrently.
	Read func() (Address, error)
	// Stateless is set if the target keeps no unconfirmed messages after Send. Otherwise a transient error renews
	// nothing, because a second connection could overtake those messages.
	Stateless bool
}

// renewing is a target that is opened again when a call fails and its secrets have changed.
//
// After a fatal error the new secrets replace the old ones. Other errors may or may not mean a refused login: many
// webhooks answer a wrong signature with 400. Then the new secrets replace the old ones only if they get a message
// accepted. So a file can be changed before the receiver knows the new secret.
type renewing struct {
	Renewal
	capabilities Capabilities
	warnings     []string
	confirm      func(context.Context) error // see confirmedTarget; may be nil
	unproven     atomic.Bool                 // new secrets were taken after a fatal error, and no call has succeeded since

	mu       sync.Mutex
	current  *opened
	users    map[*opened]int // the open targets and their calls in progress; nil after Close
	closeErr error           // of replaced targets
}

// opened is a target and its address.
type opened struct {
	Target
	address Address
}

var errTargetClosed = errors.New("the target is closed")

// OpenRenewing opens a target that uses new secrets after the old ones were refused. It does not connect.
func OpenRenewing(ctx context.Context, address Address, renewal Renewal) (Target, error) {
	target, err := renewal.Open(ctx, address)
	if err != nil {
		return nil, err
	}
	first := &opened{target, address}
	r := &renewing{Renewal: renewal, capabilities: target.Capabilities(), current: first, users: map[*opened]int{first: 0}}
	if warner, ok := target.(interface{ Warnings() []string }); ok {
		r.warnings = warner.Warnings()
	}
	return r, nil
}

// Capabilities implements Target.
func (r *renewing) Capabilities() Capabilities { return r.capabilities }

// Warnings returns the parts of the address that have no effect.
func (r *renewing) Warnings() []string { return r.warnings }

// Check runs the target's own check. It renews nothing, because a configuration is checked just after it was read.
func (r *renewing) Check(ctx context.Context) error {
	o, err := r.acquire(nil)
	if err != nil {
		return err
	}
	defer r.release(o)
	if checked, ok := o.Target.(interface{ Check(context.Context) error }); ok {
		return checked.Check(ctx)
	}
	return nil
}

// Send implements Target. It repeats failed messages before it returns, so no later message overtakes them.
func (r *renewing) Send(ctx context.Context, messages []Message) ([]Rejected, error) {
	used, err := r.acquire(nil)
	if err != nil {
		return nil, err
	}
	var result outcome
	result.rejected, result.err = used.Send(ctx, messages)
	r.release(used)
	if r.mayBeRefusal(result) && ctx.Err() == nil {
		result = r.sendAgain(ctx, messages, used.address, result)
	}
	if result.hasClass(sink.Fatal) {
		result = result.wrapped(r.untilChanged)
	} else if result.err == nil && len(result.rejected) < len(messages) {
		r.unproven.Store(false)
	}
	return result.rejected, result.err
}

// untilChanged makes a relay that err stops run again when its files have other secrets than the current target.
func (r *renewing) untilChanged(err error) error {
	r.mu.Lock()
	refused := r.current.address
	r.mu.Unlock()
	return secret.UntilChanged(err, r.unproven.Load(), func() bool {
		address, err := r.Read()
		return err == nil && !sameSecrets(address, refused)
	})
}

func sameSecrets(a, b Address) bool {
	return a.URL == b.URL && a.Secret == b.Secret && maps.Equal(a.SecretHeaders, b.SecretHeaders)
}

func (r *renewing) mayBeRefusal(o outcome) bool {
	switch {
	case o.hasClass(sink.Fatal):
		return true
	case o.hasClass(sink.Transient):
		return r.Stateless && !o.has(func(err error) bool { return errors.Is(err, ErrBusy) })
	}
	return o.hasClass(sink.Permanent)
}

// sendAgain sends the failed messages with new secrets, if there are any. It returns the outcome of all messages.
func (r *renewing) sendAgain(ctx context.Context, messages []Message, used Address, first outcome) outcome {
	address, err := r.Read()
	if err != nil {
		return first.annotated(err)
	}
	if sameSecrets(address, used) {
		return first
	}
	target, err := r.Open(ctx, address)
	if err != nil {
		return first.annotated(fmt.Errorf("the new secret: %w", err))
	}
	next, err := r.acquire(&opened{target, address})
	if err != nil {
		return outcome{err: errors.Join(err, target.Close())}
	}
	defer r.release(next)
	if r.confirm != nil {
		target = confirmedTarget{target, r.confirm}
	}
	if first.hasClass(sink.Fatal) {
		r.unproven.Store(true)
		r.adopt(next) // first, so that the old client repeats nothing meanwhile
		second, _ := first.repeat(ctx, target, messages)
		return second
	}
	second, accepted := first.repeat(ctx, target, messages)
	if accepted {
		r.adopt(next)
		return second
	}
	// It is unknown which secrets are right, so a message is a dead letter only if neither error can end by itself.
	if first.hasClass(sink.Permanent) && second.hasClass(sink.Transient) {
		return second
	}
	return first
}

// acquire keeps a target open until release. nil stands for the current target.
func (r *renewing) acquire(o *opened) (*opened, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.users == nil {
		return nil, errTargetClosed
	}
	if o == nil {
		o = r.current
	}
	r.users[o]++
	return o, nil
}

func (r *renewing) release(o *opened) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.users != nil {
		r.users[o]--
		r.closeIfUnused(o)
	}
}

// adopt makes an acquired target the current one.
func (r *renewing) adopt(o *opened) {
	r.mu.Lock()
	defer r.mu.Unlock()
	old := r.current
	r.current = o
	r.closeIfUnused(old)
}

func (r *renewing) closeIfUnused(o *opened) {
	if calls, open := r.users[o]; open && calls == 0 && o != r.current {
		delete(r.users, o)
		r.closeErr = errors.Join(r.closeErr, o.Close())
	}
}

// Close implements Target. It also closes replaced targets whose calls have not ended.
func (r *renewing) Close() error {
	r.mu.Lock()
	open, err := slices.Collect(maps.Keys(r.users)), r.closeErr
	r.users = nil
	r.mu.Unlock()
	for _, o := range open {
		err = errors.Join(err, o.Close())
	}
	return err
}
