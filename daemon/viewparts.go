package daemon

import (
	"log/slog"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/daemon/stores"
)

// viewParts has the parts that compile and run the views of one state. A single daemon, a leader and a follower have
// the same parts. A follower does not call compiler, pauses and recorder, because the leader decides what is deployed.
type viewParts struct {
	state       *stateStore
	steps       *schedule.Scheduler
	compiler    *compiler
	pauses      *pauser
	definitions *definitions
	recorder    *recorder
	runners     *runners
}

// newViewParts returns the parts of a role. It does no I/O.
func newViewParts(cfg *config.Config, open *stores.Stores, now *stateStore, log *slog.Logger) viewParts {
	p := viewParts{
		state:       now,
		steps:       schedule.New(),
		compiler:    &compiler{cfg: cfg, stores: open, state: now},
		pauses:      &pauser{cfg: cfg, stores: open, state: now},
		definitions: &definitions{log: log, stores: open, state: now},
		recorder:    &recorder{stores: open, state: now, clustered: cfg.Cluster != nil},
	}
	p.runners = &runners{
		cfg: cfg, log: log, stores: open, state: now, steps: p.steps, dutyOf: func(string) Duty { return nil },
		definitions: p.definitions, compiler: p.compiler, pauses: p.pauses, recorder: p.recorder,
	}
	return p
}
