package stores

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/cluster/pgstate"
)

// CheckStateExists keeps a daemon that has a mirror from creating a second state in the wrong database.
func CheckStateExists(cfg *config.Config) error {
	if !cfg.Journal.InPostgres() || folderExists(cfg, cfg.Control.Dir) {
		return nil
	}
	dir := cfg.Path(cfg.Mirror.Dir)
	if files, _ := os.ReadDir(dir); len(files) == 0 || stateExists(cfg) { // Open reports a folder that cannot be read
		return nil
	}
	return diag.BadInput(fmt.Errorf("%s: journal.url leads to a database without a state, but %s has a mirror; "+
		"correct journal.url, or begin a new journal there: %s",
		identity.ControlLost, dir, identity.AcceptCommand))
}

// AwaitState blocks until CheckStateExists passes. It reports false if ctx has ended.
func AwaitState(ctx context.Context, cfg *config.Config) bool {
	for CheckStateExists(cfg) != nil && backoff.Sleep(ctx, time.Second) == nil {
	}
	return ctx.Err() == nil
}

// RefusesStateCopy returns since when journal.url leads to a copy of the open state, or nil.
func (s *Stores) RefusesStateCopy() *time.Time {
	if state, ok := s.Backend.(*pgstate.State); ok {
		return state.RefusesCopy()
	}
	return nil
}

// ExitAtStateCopy blocks until ctx ends. With source.on_gap: exit, it returns earlier if journal.url begins to lead to a
// copy of the open state, because only a person can accept that.
func ExitAtStateCopy(ctx context.Context, cfg *config.Config, backend cluster.Backend) error {
	state, inPostgres := backend.(*pgstate.State)
	for inPostgres && cfg.Source.Exits() && backoff.Sleep(ctx, time.Second) == nil {
		if state.RefusesCopy() != nil {
			return diag.BadInput(fmt.Errorf("%w; correct journal.url or, if that database replaces the old one, run: %s", pgstate.ErrCopy, identity.AcceptCommand))
		}
	}
	<-ctx.Done()
	return context.Cause(ctx)
}

// AcceptStateCopy lets running daemons continue with the state in Postgres to which journal.url leads now.
func AcceptStateCopy(ctx context.Context, cfg *config.Config) error {
	c := StateConfig(cfg)
	c.Existing = true
	state, err := pgstate.Open(ctx, c, quiet)
	if err != nil {
		return err
	}
	return errors.Join(state.AcceptCopy(ctx), state.Close())
}

// StateRestarted reports whether a daemon without a cluster has lost its duty because the state's server was restarted
// or replaced.
func (s *Stores) StateRestarted() bool {
	state, ok := s.Backend.(*pgstate.State)
	return ok && s.alone != nil && state.Restarted()
}
