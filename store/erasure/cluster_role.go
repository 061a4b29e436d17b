package erasure

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

const (
	// checkInterval is how often a node looks for a new erasure.
	checkInterval = 500 * time.Millisecond
	// pollInterval is how often a condition in memory is checked.
	pollInterval = 20 * time.Millisecond
)

// RoleParts has the open stores of a node's role.
type RoleParts struct {
	Control   control.Store
	Journal   *journal.Journal
	Mirror    *mirror.Mirror
	MirrorDir string
	// Personal reports whether a table may have personal data.
	Personal func(oid uint32) bool
	// Forget drops the keys in memory, and erases the node's other copies, except those of journal and mirror.
	Forget func(context.Context) error
}

// Role erases the stores that a node has open as a follower or as the leader.
type Role struct {
	node  *Node
	parts RoleParts

	own atomic.Pointer[announcement] // the erasure that the leader's erasure.Service carries out on this node
}

// Open finds out which erasures the node has missed. Run repeats them.
func (n *Node) Open(ctx context.Context, parts RoleParts) (*Role, error) {
	var last announcement
	if err := load(ctx, parts.Control, keyLast, &last); err != nil {
		return nil, fmt.Errorf("look for missed erasures: %w", err)
	}
	confirmed, err := readConfirmed(parts.MirrorDir, last)
	if err != nil {
		return nil, fmt.Errorf("look for missed erasures: %w", err)
	}
	n.begin(confirmed, last.Number)
	return &Role{node: n, parts: parts}, nil
}

// Run repeats announced erasures on this node until the context ends, and returns its cause.
func (r *Role) Run(ctx context.Context) error {
	return r.every(ctx, "erasure not repeated on this node, trying again", r.check)
}

// every calls do at each checkInterval, and less often after errors. It returns the cause of the context's end.
func (r *Role) every(ctx context.Context, failed string, do func(context.Context) error) error {
	waits := backoff.New(backoff.Config{Min: checkInterval, Max: 10 * checkInterval})
	for {
		wait := checkInterval
		if err := do(ctx); err != nil && ctx.Err() == nil {
			r.node.log.Warn(failed, "error", err)
			wait = waits.Next()
		} else {
			waits.Reset()
		}
		if err := backoff.Sleep(ctx, wait); err != nil {
			return err
		}
	}
}

// check repeats the last erasure, if the node lacks it.
func (r *Role) check(ctx context.Context) error {
	var last announcement
	if err := load(ctx, r.parts.Control, keyLast, &last); err != nil {
		return err
	}
	if own := r.own.Load(); r.node.has(last.Number) || own != nil && *own == last {
		return nil
	}
	if err := r.repeat(ctx, last); err != nil {
		return err
	}
	r.node.log.Info("erasure repeated on this node", "erasure", last.Number)
	return nil
}

func (r *Role) repeat(ctx context.Context, a announcement) error {
	// The cached keys stay until then, so that a mirror that is only a little behind needs no new load.
	if err := backoff.Until(ctx, pollInterval, func() bool { return r.arrived(a) }); err != nil {
		return err
	}
	if err := r.parts.Forget(ctx); err != nil {
		return err
	}
	r.parts.Journal.Forget()
	if err := backoff.Until(ctx, pollInterval, r.followsPersonalTables); err != nil {
		return err
	}
	// After a crash, the mirror must not go back to before the erasure.
	if _, err := r.parts.Mirror.Sync(); err != nil {
		return err
	}
	var personal []uint32
	for _, t := range r.parts.Mirror.Tables() {
		if r.parts.Personal(t.OID) {
			personal = append(personal, t.OID)
		}
	}
	if err := r.parts.Mirror.Purge(ctx, personal...); err != nil {
		return err
	}
	faultpoint.Hit("erasure", "repeated")
	return r.node.confirm(r.parts.MirrorDir, a)
}

// arrived reports whether the mirror has the changes from before an erasure. The offset of a replaced journal does not
// count, because the mirror was loaded again then.
func (r *Role) arrived(a announcement) bool {
	return a.Journal != r.parts.Journal.Identity() || r.parts.Mirror.Position() >= a.Offset
}

// followsPersonalTables reports false while the mirror has a personal table that it no longer follows. Such a table
// keeps its deleted rows until it is dropped.
func (r *Role) followsPersonalTables() bool {
	for oid := range r.parts.Mirror.Forsaken() {
		if r.parts.Personal(oid) {
			return false
		}
	}
	return true
}
