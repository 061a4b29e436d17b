package engine

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/base/delay"
	"github.com/lanternist/lanternist/internal/engine/shared"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/row"
)

// indexesEvery is how often a follower looks for the definitions of new generations, if nothing else has changed.
const indexesEvery = time.Minute

// standbyIndexes gives the mirror of a follower the indexes that a leader builds before it starts: those of the stored
// views, and those of their generations in the sinks. It is safe for concurrent use.
type standbyIndexes struct {
	standby     *standby
	settings    *nodeSettings
	log         *slog.Logger
	definitions *definitions // its state has the follower's tables, and the views that it runs

	built   atomic.Pointer[shared.Target] // whose indexes the mirror has
	problem atomic.Pointer[string]        // why the last attempt has failed; may be nil
}

func newStandbyIndexes(s *standby, d *definitions, settings *nodeSettings, log *slog.Logger) *standbyIndexes {
	return &standbyIndexes{standby: s, settings: settings, log: log, definitions: d}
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
	for wait := time.Duration(0); delay.For(ctx, wait) == nil; {
		wait = watchEvery
		target, now := x.settings.get().stored.Target, x.standby.capture.Tables()
		if target == nil || target == x.built.Load() && time.Since(last) < indexesEvery && slices.EqualFunc(tables, now, sameDefinition) {
			continue
		}
		tables, last = now, time.Now()
		x.problem.Store(nil)
		if err := x.build(ctx, target, tables); err != nil {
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

func (x *standbyIndexes) build(ctx context.Context, target *shared.Target, tables []*row.Schema) error {
	s := x.standby
	x.definitions.state.update(func(next *state) { next.tables = tableSet{names: target.Tables}.with(tables...) })
	compiled, err := compileTarget(ctx, s.cfg, s.Stores, target, tables)
	if err != nil {
		return err
	}
	older := (&definitions{log: x.log, stores: s.Stores, state: compiled}).storedViews(ctx)
	x.definitions.indexes.Add(append(older, compiled.get().wantedViews()...)...)
	x.definitions.indexes.Keep(tables)
	summaries := x.definitions.state.get().summaries()
	if err := s.Mirror.KeepSummaries(summaries); err != nil {
		return err
	}
	return x.definitions.indexes.Ensure(ctx, s.Mirror)
}

// compileTarget returns a state with the views of a target, compiled as a start would compile them with some tables.
func compileTarget(ctx context.Context, cfg *config.Config, open *stores.Stores, target *shared.Target, tables []*row.Schema) (*stateStore, error) {
	defs, err := target.Definitions()
	if err != nil {
		return nil, err
	}
	names := slices.Concat(target.Tables, cdc.TableNames(tableSet{}.with(tables...).captured())) // a table may have a new name
	c := &compiler{cfg: cfg, stores: open, state: &stateStore{}}
	c.state.update(func(next *state) { next.tables = tableSet{names: names, configured: target.Tables}.with(tables...) })
	return c.state, c.compileAccepted(ctx, defs)
}
