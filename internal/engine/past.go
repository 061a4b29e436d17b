package engine

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/jackc/pglogrepl"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/asof"
	"github.com/lanternist/lanternist/backoff"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/history"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/ingest"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/internal/base/secret"
	"github.com/lanternist/lanternist/internal/cloud/pgconnect"
	"github.com/lanternist/lanternist/internal/engine/sinks"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/mirror"
	"github.com/lanternist/lanternist/mirror/checkpoint"
	"github.com/lanternist/lanternist/privacy"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
)

// past has what a deployment knows of earlier moments: the views as of moments, the history of documents, and the copies
// of the mirror. It is opened with the deployment, because commands use it without a daemon.
type past struct {
	views   *asof.Service
	history *history.Service
	keeper  *checkpoint.Keeper // nil without an archive
	source  *sourceClock

	mirror *mirror.Mirror
	state  *stateStore
	file   string // of the configuration
}

// pastKind serves the views as of moments, and copies the mirror to the archive.
func pastKind() kind {
	return kind{open: func(_ context.Context, h *host) (service, error) {
		return service{jobs: []func(context.Context) error{h.past.run}, expose: h.past.expose}, nil
	}}
}

// openPast opens the store of copies of the mirror, and the views as of moments.
func openPast(ctx context.Context, h *host) (*past, error) {
	p := &past{source: newSourceClock(h.cfg.Source.URL.Renewable()), mirror: h.Mirror, state: h.state, file: h.cfg.File}
	seal, unseal := sealCopies(h.Stores)
	parts := asof.Parts{
		Control: h.Control, Schemas: h.Registry, Letters: h.Letters, Stores: frozenStores(&h.Sinks),
		Journal: h.Journal, Mirror: h.Mirror, Source: p.source, Unseal: unseal,
		Taken: func(name string) bool { return isDeclared(h.state.get(), name) },
		Since: func(ctx context.Context) (map[uint32]pglogrepl.LSN, error) {
			return ingest.CapturedSince(ctx, h.Control)
		},
	}
	if a := h.cfg.Archive; a != nil {
		parts.Checkpoints = checkpoint.New(h.Archiving.Store.Bucket, h.Journal.Identity(), checkpoint.Config{}, h.log)
		p.keeper = checkpoint.NewKeeper(checkpoint.KeeperConfig{
			Dir: mirrorSiblingDir(h.cfg, "checkpoint"), Every: a.Checkpoints.Every.D(), Keep: *a.Checkpoints.Keep, Epoch: h.epoch, Seal: seal,
		}, parts.Checkpoints, h.Mirror, h.Journal, h.Registry, h.log)
	}
	p.views = asof.New(asofConfig(h), parts, h.log)
	p.history = history.New(history.Config{}, p.views, h.Journal, h.Mirror)
	_, err := p.views.Open(ctx)
	return p, err
}

// expose adds the views as of moments, the history and the copies of the mirror to the parts of the API.
func (p *past) expose(parts *httpapi.Parts) error {
	parts.AsOf, parts.History, parts.Checkpoints = p.views, p.history, p.keeper
	for _, v := range p.views.All() {
		served, err := httpapi.NewFrozen(v)
		if err != nil {
			return err
		}
		parts.Views = append(parts.Views, served)
	}
	return nil
}

// run copies the mirror regularly, and removes what a crash left of views as of moments.
func (p *past) run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return p.views.Run(ctx) })
	if p.keeper != nil {
		g.Go(func() error { return p.keeper.Run(ctx, p.loaded()) })
	}
	return g.Wait()
}

// loaded returns a function that reports whether every table of the start has been loaded. Once true, it stays true.
func (p *past) loaded() func() bool {
	left := p.state.get().tables.usable()
	return func() bool {
		for len(left) > 0 && p.mirror.Loaded(left[0].OID) {
			left = left[1:]
		}
		return len(left) == 0
	}
}

// checkNames returns an error for each of the declared views that has the name of a view as of a moment.
func (p *past) checkNames(declared []*views.View) error {
	var errs []error
	for _, v := range declared {
		errs = append(errs, p.checkName(v.Name()))
	}
	return errors.Join(errs...)
}

// checkName returns an error if a view as of a moment has the name.
func (p *past) checkName(name string) error {
	for _, frozen := range p.views.All() {
		if frozen.Name == name {
			return frozenNameError(&frozen.Record, p.file)
		}
	}
	return nil
}

// checkFrozen returns an error if a configured view has the name of a view as of a moment. It reads the stored records,
// so the start can call it before anything is written to a sink.
func checkFrozen(ctx context.Context, h *host) error {
	records, err := asof.Records(ctx, h.Control)
	if err != nil {
		return err
	}
	var errs []error
	for _, r := range records {
		if isDeclared(h.state.get(), r.Name) {
			errs = append(errs, frozenNameError(&r, h.cfg.File))
		}
	}
	if len(errs) > 0 {
		return badinput.Mark(errors.Join(errs...))
	}
	return nil
}

// isDeclared reports whether a view with this name is configured, or still has projectors.
func isDeclared(now *state, name string) bool {
	v := now.view(name)
	return v.wanted != nil || len(v.projectors) > 0
}

// frozenNameError returns the error for a declared view that has the name of a view as of a moment.
func frozenNameError(r *asof.Record, configFile string) error {
	return fmt.Errorf("view %s is declared, but %s is the name of a view that was made of %s as of %s; rename the one that is declared, or remove the other: "+
		"lanternist rebuild --drop %s --config %s", r.Name, r.Name, r.View, r.At, r.Name, configFile)
}

func asofConfig(h *host) asof.Config {
	waits := backoff.Config{Min: h.cfg.Projectors.BackoffFirst.D(), Max: h.cfg.Projectors.BackoffMax.D()}
	return asof.Config{
		Epoch: h.epoch, Dir: mirrorSiblingDir(h.cfg, "asof"), CacheSize: int64(h.cfg.Mirror.Cache), Backoff: waits,
		Projector: func(sink string) projectors.Config {
			c := projectors.Config{Deployments: h.deployments}
			if h.leader != nil {
				c.Lease = h.leader.lease
			}
			return h.Sinks.WithPolicy(c, h.cfg.Projectors.Policy(""), sink)
		},
	}
}

// mirrorSiblingDir returns a folder on the mirror's disk.
func mirrorSiblingDir(cfg *config.Config, what string) string {
	return filepath.Clean(cfg.Path(cfg.Mirror.Dir)) + "-" + what
}

// frozenStores returns the function that finds the stores of a view as of a moment, by sink. If in is empty, it uses the
// sinks of the present view.
func frozenStores(open *sinks.Set) func(v *views.View, in []string) (map[string]projectors.Store, error) {
	return func(v *views.View, in []string) (map[string]projectors.Store, error) {
		if len(in) == 0 {
			in = open.Names().Of(v)
		}
		bySink := map[string]projectors.Store{}
		for _, name := range in {
			s := open.Find(name)
			if s == nil {
				return nil, fmt.Errorf("view %s is in %s, but the configuration has no section for that any more", v.Name(), sinks.Titles[name])
			}
			bySink[name] = s.Store(v)
		}
		return bySink, nil
	}
}

// copyCache is the size of the cache of a copy that is being encrypted.
const copyCache = 32 << 20

// sealCopies returns the functions that encrypt and decrypt copies of the mirror. They are nil if nothing is personal.
func sealCopies(s *stores.Stores) (seal func(context.Context, string) (checkpoint.Sealed, error), unseal func(context.Context, *mirror.Mirror, []uint32) error) {
	if s.Sealing.Keys == nil {
		return nil, nil
	}
	c := privacy.Copies{Sealer: s.Sealing.Sealer, Tables: s.Registry, CacheSize: copyCache}
	return func(ctx context.Context, dir string) (checkpoint.Sealed, error) {
		tables, err := c.Seal(ctx, dir)
		return checkpoint.Sealed{Rules: s.Sealing.Rules.Name(), Tables: tables}, err
	}, c.Open
}

// sourceClock implements asof.Source.
type sourceClock struct {
	url       *secret.Value
	keepalive func()        // asks for one; nil before a daemon is created
	sessions  chan struct{} // has a token for each open connection
}

// clockSessions limits the connections to the source that requests for the past open.
const clockSessions = 2

func newSourceClock(url *secret.Value) *sourceClock {
	return &sourceClock{url: url, sessions: make(chan struct{}, clockSessions)}
}

// Now implements asof.Source.
func (c *sourceClock) Now(ctx context.Context) (now time.Time, end pglogrepl.LSN, err error) {
	select {
	case c.sessions <- struct{}{}:
		defer func() { <-c.sessions }()
	case <-ctx.Done():
		return now, 0, context.Cause(ctx)
	}
	conn, err := pgconnect.Connect(ctx, c.url)
	if err != nil {
		return now, 0, fmt.Errorf("connect to the source: %w", err)
	}
	defer conn.Close(context.WithoutCancel(ctx))
	var text string
	if err := conn.QueryRow(ctx, "SELECT clock_timestamp(), pg_current_wal_flush_lsn()::text").Scan(&now, &text); err != nil {
		return now, 0, fmt.Errorf("ask the source for its time: %w", err)
	}
	end, err = pglogrepl.ParseLSN(text)
	return now, end, err
}

// RequestKeepalive implements asof.Source.
func (c *sourceClock) RequestKeepalive() {
	if c.keepalive != nil {
		c.keepalive()
	}
}
