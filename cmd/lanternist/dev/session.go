package dev

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/internal/output"
)

// session is one daemon with its state.
type session struct {
	*run
	user    *config.Config // as the file had it at the start
	folders folders
	conn    *pgx.Conn // to the source; it holds the advisory lock
	catalog settled
	ready   bool // all views have had documents
}

// outdatedError ends a session after a change that its daemon cannot apply.
type outdatedError string

func (e outdatedError) Error() string { return string(e) }

// open runs the session, removes its state, and returns why it has ended.
func (s *session) open(ctx context.Context) (err error) {
	if s.user, err = s.files.load(); err != nil {
		return err
	}
	if err := s.listen(ctx, s.user); err != nil {
		return err
	}
	if s.folders, err = foldersOf(s.user); err != nil {
		return err
	}
	dir, lock, err := s.folders.create(s.name)
	if err != nil {
		return err
	}
	defer lock.Close()
	defer func() { capture.CloseQuietly(s.conn) }()
	cfg, off := derive(s.user, s.name, dir, s.options)
	if len(off) > 0 {
		s.out.print("Off: " + strings.Join(off, ", ") + ".")
	}
	if err := s.prepare(ctx, cfg); err != nil {
		return errors.Join(err, os.Remove(dir))
	}
	err = s.serve(ctx, cfg, dir)
	if s.unremoved = remove(context.WithoutCancel(ctx), cfg, s.out); s.unremoved == nil {
		s.unremoved = os.RemoveAll(dir) // otherwise it leads a later sweep to the rest
	}
	return err
}

// prepare checks that all servers answer, takes the lock of the run, and removes leftovers.
func (s *session) prepare(ctx context.Context, cfg *config.Config) (err error) {
	if err := s.folders.checkPause(); err != nil { // after the folder exists, so that Pause misses no session
		return err
	}
	if s.conn, err = cdc.Connect(ctx, capture.SourceConfig(cfg)); err != nil {
		return cfg.Problem("source.url", err.Error())
	}
	if _, err := s.conn.Exec(ctx, `SELECT pg_advisory_lock($1, $2)`, lockClass, lockKey(s.name)); err != nil {
		return fmt.Errorf("lock %s: %w", s.name, err)
	}
	if err := pingSinks(ctx, cfg); err != nil {
		return err
	}
	if s.unremoved != nil {
		if s.unremoved = remove(ctx, cfg, s.out); s.unremoved != nil {
			return s.unremoved
		}
	}
	if _, err := sweep(ctx, s.conn, s.user, s.folders, s.out); err != nil {
		s.out.problem("Leftovers of an earlier run were not removed", err)
	}
	stamp, _, err := readCatalog(ctx, s.conn, nil)
	s.catalog = newSettled(stamp)
	return err
}

// pingSinks returns an error for each sink that does not answer. A daemon would wait for it without limit.
func pingSinks(ctx context.Context, cfg *config.Config) error {
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	var set sinks.Set
	errs := []error{set.Open(cfg, daemon.Quiet)}
	for _, sink := range set.List() {
		if err := sink.Ping(ctx); err != nil {
			errs = append(errs, fmt.Errorf("the sink %q does not answer: %w", sink.Name, err))
		}
	}
	return errors.Join(append(errs, set.Close())...)
}

func (s *session) serve(ctx context.Context, cfg *config.Config, dir string) error {
	log := slog.New(warningHandler{out: s.out})
	if s.options.Logger != nil {
		log = s.options.Logger(cfg.Log)
	}
	o := daemon.Options{Version: s.options.Version, Derive: func(c *config.Config) {
		derived, _ := derive(c, s.name, dir, s.options)
		*c = *derived
	}}
	ctx = cdc.WithWaitReport(ctx, func(reason string) {
		if reason != "" {
			s.out.print("The replication slot is not created yet: " + output.EscapeLine(reason))
		}
	})
	return daemon.ServeTemporary(ctx, cfg, log, o, func(ctx context.Context, n *daemon.Daemon) error {
		if err := (&watcher{session: s, daemon: n}).watch(ctx); ctx.Err() == nil {
			return err
		}
		return nil // the run stops, or the daemon has its own error
	})
}
