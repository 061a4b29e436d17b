package node

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
)

// indexesEvery is how often a follower looks for the definitions of new generations, if nothing else has changed.
const indexesEvery = time.Minute

// standbyIndexes gives the mirror of a follower the indexes that a leader builds before it starts: those of the stored
// views, and those of their generations in the sinks. It is safe for concurrent use.
type standbyIndexes struct {
	standby  *standby
	settings *nodeSettings

	built   atomic.Pointer[shared.Target] // whose indexes the mirror has
	problem atomic.Pointer[string]        // why the last attempt has failed; may be nil
}

// missing returns why the mirror lacks indexes, or "".
func (x *standbyIndexes) missing() string {
	if x.built.Load() == x.settings.get().stored.Target {
		return ""
	}
	if problem := x.problem.Load(); problem != nil {
		return *problem
	}
	return "it builds the indexes of the views"
}

// run builds indexes until ctx ends.
func (x *standbyIndexes) run(ctx context.Context) error {
	var tables []*row.Schema
	var last time.Time
	for wait := time.Duration(0); backoff.Sleep(ctx, wait) == nil; {
		wait = watchEvery
		target, now := x.settings.get().stored.Target, x.standby.capture.Tables()
		if target == nil || target == x.built.Load() && time.Since(last) < indexesEvery && slices.EqualFunc(tables, now, sameDefinition) {
			continue
		}
		tables, last = now, time.Now()
		x.problem.Store(nil)
		if err := x.standby.local.IndexTarget(ctx, target, tables); err != nil {
			x.problem.Store(new(fmt.Sprintf("it lacks the indexes of the views: %v", err)))
			x.built.Store(nil)
			wait = storedEvery // the leader may not have captured a new table yet
			continue
		}
		x.built.Store(target)
	}
	return context.Cause(ctx)
}

func sameDefinition(a, b *row.Schema) bool { return a.ID == b.ID }
