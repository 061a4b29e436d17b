package past

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/jackc/pglogrepl"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/history"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/store/mirror/copies"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/views"
)

// Past has what a deployment knows of earlier moments: the views as of moments, the history of documents, and the
// copies of the mirror. It is opened with the deployment, because commands use it without a daemon.
type Past struct {
	Views  *asof.Service
	Keeper *copies.Keeper // nil without an archive

	history *history.Service
	source  *sourceClock
	mirror  *mirror.Mirror
	state   func() kind.State
	file    string // of the configuration
}

// Open opens the store of copies of the mirror, and the views as of moments.
func Open(ctx context.Context, h *kind.Host) (*Past, error) {
	p := &Past{source: newSourceClock(h.Config.Source.URL.Renewable()), mirror: h.Mirror, state: h.State, file: h.Config.File}
	seal, unseal := sealCopies(h.Stores)
	parts := asof.Parts{
		Control: h.Control, Schemas: h.Registry, Letters: h.Letters, Stores: frozenStores(&h.Sinks),
		Journal: h.Journal, Mirror: h.Mirror, Source: p.source, Unseal: unseal, Excluded: h.Withholding.Excluded,
		Taken: func(name string) bool { return h.State().HasView(name) },
		Since: func(ctx context.Context) (map[uint32]pglogrepl.LSN, error) {
			return ingest.CapturedSince(ctx, h.Control)
		},
	}
	if a := h.Config.Archive; a != nil {
		parts.Checkpoints = copies.New(h.Archiving.Store.Bucket, h.Journal.Identity(), copies.Config{}, h.Logger)
		p.Keeper = copies.NewKeeper(copies.KeeperConfig{
			Dir: MirrorSiblingDir(h.Config, "checkpoint"), Every: a.Checkpoints.Every.D(), Keep: *a.Checkpoints.Keep, Epoch: h.Epoch, Seal: seal,
		}, parts.Checkpoints, h.Mirror, h.Journal, h.Registry, h.Logger)
	}
	p.Views = asof.New(asofConfig(h), parts, h.Logger)
	p.history = history.New(history.Config{}, p.Views, h.Journal, h.Mirror)
	_, err := p.Views.Open(ctx)
	return p, err
}

// OpenForDrop returns a service that can only remove views as of moments. It needs only the registry, the dead letters
// and the sinks, so it also works when a declared view has the same name.
func OpenForDrop(h *kind.Host) *asof.Service {
	return asof.New(asofConfig(h), asof.Parts{Control: h.Control, Schemas: h.Registry, Letters: h.Letters, Stores: frozenStores(&h.Sinks)}, h.Logger)
}

// Source returns the clock of the source. All callers share its limit of connections.
func (p *Past) Source() asof.Source { return p.source }

// SetKeepalive sets the function that asks the source for a keepalive. Call it before the service runs.
func (p *Past) SetKeepalive(request func()) { p.source.keepalive = request }

// Service returns the service that serves the views as of moments, and copies the mirror to the archive.
func (p *Past) Service() kind.Service {
	return kind.Service{Jobs: []func(context.Context) error{p.run}, Expose: p.expose}
}

// expose adds the views as of moments, the history and the copies of the mirror to the parts of the API.
func (p *Past) expose(parts *httpapi.Parts) error {
	parts.AsOf, parts.History, parts.Checkpoints = p.Views, p.history, p.Keeper
	for _, v := range p.Views.All() {
		served, err := reads.NewFrozen(v)
		if err != nil {
			return err
		}
		parts.Views = append(parts.Views, served)
	}
	return nil
}

// run copies the mirror regularly, and removes what a crash left of views as of moments.
func (p *Past) run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return p.Views.Run(ctx) })
	if p.Keeper != nil {
		g.Go(func() error { return p.Keeper.Run(ctx, p.loaded()) })
	}
	return g.Wait()
}

// loaded returns a function that reports whether every table of the start has been loaded. Once true, it stays true.
func (p *Past) loaded() func() bool {
	left := p.state().UsableTables()
	return func() bool {
		for len(left) > 0 && p.mirror.Loaded(left[0].OID) {
			left = left[1:]
		}
		return len(left) == 0
	}
}

// CheckNames returns an error for each of the declared views that has the name of a view as of a moment.
func (p *Past) CheckNames(declared []*views.View) error {
	var errs []error
	for _, v := range declared {
		errs = append(errs, p.CheckName(v.Name()))
	}
	return errors.Join(errs...)
}

// CheckName returns an error if a view as of a moment has the name.
func (p *Past) CheckName(name string) error {
	for _, frozen := range p.Views.All() {
		if frozen.Name == name {
			return frozenNameError(&frozen.Record, p.file)
		}
	}
	return nil
}

// CheckFrozen returns an error if a configured view has the name of a view as of a moment. It reads the stored records,
// so the start can call it before anything is written to a sink.
func CheckFrozen(ctx context.Context, h *kind.Host) error {
	records, err := asof.Records(ctx, h.Control)
	if err != nil {
		return err
	}
	var errs []error
	for _, r := range records {
		if h.State().HasView(r.Name) {
			errs = append(errs, frozenNameError(&r, h.Config.File))
		}
	}
	if len(errs) > 0 {
		return diag.BadInput(errors.Join(errs...))
	}
	return nil
}

// frozenNameError returns the error for a declared view that has the name of a view as of a moment.
func frozenNameError(r *asof.Record, configFile string) error {
	return fmt.Errorf("view %s is declared, but %s is the name of a view that was made of %s as of %s; rename the one that is declared, or remove the other: "+
		"lanternist rebuild --drop %s --config %s", r.Name, r.Name, r.View, r.At, r.Name, configFile)
}

func asofConfig(h *kind.Host) asof.Config {
	waits := backoff.Config{Min: h.Config.Projectors.BackoffFirst.D(), Max: h.Config.Projectors.BackoffMax.D()}
	return asof.Config{
		Epoch: h.Epoch, Dir: MirrorSiblingDir(h.Config, "asof"), CacheSize: int64(h.Config.Mirror.Cache), Backoff: waits,
		Projector: func(sink string) projectors.Config {
			c := projectors.Config{Deployments: h.Deployments, Lease: h.Lease}
			return h.Sinks.WithPolicy(c, h.Config.Projectors.Policy(""), sink)
		},
	}
}

// MirrorSiblingDir returns a folder on the mirror's disk.
func MirrorSiblingDir(cfg *config.Config, what string) string {
	return filepath.Clean(cfg.Path(cfg.Mirror.Dir)) + "-" + what
}

// frozenStores returns the function that finds the stores of a view as of a moment, by sink. If in is empty, it uses
// the sinks of the present view.
func frozenStores(open *sinks.Set) func(v *views.View, in []string) (map[string]sink.Store, error) {
	return func(v *views.View, in []string) (map[string]sink.Store, error) {
		if len(in) == 0 {
			in = open.Names().Of(v)
		}
		bySink := map[string]sink.Store{}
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
func sealCopies(s *stores.Stores) (seal func(context.Context, string) (copies.Sealed, error), unseal func(context.Context, *mirror.Mirror, []uint32) error) {
	if s.Sealing.Keys == nil {
		return nil, nil
	}
	c := privacy.Copies{Sealer: s.Sealing.Sealer, Tables: s.Registry, CacheSize: copyCache}
	return func(ctx context.Context, dir string) (copies.Sealed, error) {
		tables, err := c.Seal(ctx, dir)
		return copies.Sealed{Rules: s.Sealing.Rules.Name(), Tables: tables}, err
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
