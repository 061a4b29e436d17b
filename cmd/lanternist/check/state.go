package check

import (
	"context"
	"errors"
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/store/cluster/pgstate"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
)

// checkState tests the database of journal.url, and reports a move that keeps the daemon from starting.
func checkState(ctx context.Context, cfg *config.Config) (problems []kind.Problem) {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	if cfg.Journal.InPostgres() {
		report, err := pgstate.Check(ctx, stores.StateConfig(cfg))
		if err != nil {
			return stateProblems(err)
		}
		problems = stateWarnings(report)
	}
	var opened bool
	err := stores.With(ctx, cfg, stores.ControlOnly, func(s *stores.Stores) error {
		opened = true
		return stores.CheckMove(ctx, cfg, s.Control)
	})
	switch {
	case errors.Is(err, stores.ErrNothingStored):
		err = stores.CheckMove(ctx, cfg, nil)
	case errors.Is(err, control.ErrLocked), !opened && cfg.Journal.URL.IsZero():
		err = nil // checkIdentity reports a folder that cannot be opened
	}
	return append(problems, stateProblems(err)...)
}

// withState adds the problems of the state. If one of them keeps the daemon from starting, it does not start over.
func withState(problems, ofState []kind.Problem) []kind.Problem {
	if anyBlocks(ofState) {
		problems = slices.DeleteFunc(problems, func(p kind.Problem) bool { return p.Code == codeStartOver })
	}
	return append(problems, ofState...)
}

func stateProblems(err error) []kind.Problem {
	if errors.Is(err, journal.ErrUnreachable) || errors.Is(err, context.DeadlineExceeded) {
		return []kind.Problem{{Where: "journal", What: err.Error(), Fix: "see that journal.url is right and that the server runs"}}
	}
	return problemsOf("journal", err)
}

func stateWarnings(r pgstate.Report) (problems []kind.Problem) {
	warn := func(what, fix string) {
		problems = append(problems, kind.Problem{Where: "journal", What: what, Fix: fix, Warning: true})
	}
	if !r.Fsync {
		warn("the server of journal.url has fsync off, so a power failure loses changes that the source has already discarded",
			"ALTER SYSTEM SET fsync = on; SELECT pg_reload_conf();")
	}
	if r.Standby {
		warn("the server of journal.url has a standby, but commits do not wait for it; after a failover the journal may lack changes, and the daemon then stops",
			"if that standby can be promoted, put its application_name into synchronous_standby_names")
	}
	return problems
}
