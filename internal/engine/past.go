package engine

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/asof"
	"github.com/lanternist/lanternist/backoff"
	"github.com/lanternist/lanternist/history"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/ingest"
	"github.com/lanternist/lanternist/mirror/checkpoint"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
)

// asofServices has what a deployment needs for views as of a moment.
type asofServices struct {
	service *asof.Service
	history *history.Service
	keeper  *checkpoint.Keeper // nil without an archive
	source  *sourceClock
}

// openPast opens the store of copies of the mirror, and the views as of moments.
func (d *Deployment) openPast(ctx context.Context) error {
	d.past.source = &sourceClock{url: d.cfg.Source.URL.Reveal()}
	seal, unseal := d.copies()
	parts := asof.Parts{
		Control: d.control, Schemas: d.registry, Letters: d.letters, Stores: d.frozenStores,
		Journal: d.journal, Mirror: d.mirror, Source: d.past.source, Taken: d.configured, Unseal: unseal,
		Since: func(ctx context.Context) (map[uint32]pglogrepl.LSN, error) {
			return ingest.CapturedSince(ctx, d.control)
		},
	}
	if a := d.cfg.Archive; a != nil {
		parts.Checkpoints = checkpoint.New(d.archiving.Store.Bucket, d.journal.Identity(), checkpoint.Config{}, d.log)
		d.past.keeper = checkpoint.NewKeeper(checkpoint.KeeperConfig{
			Dir: mirrorSiblingDir(d, "checkpoint"), Every: a.Checkpoints.Every.D(), Keep: *a.Checkpoints.Keep, Epoch: d.epoch(), Seal: seal,
		}, parts.Checkpoints, d.mirror, d.journal, d.registry, d.log)
	}
	d.past.service = asof.New(d.asofConfig(), parts, d.log)
	d.past.history = history.New(history.Config{}, d.past.service, d.journal, d.mirror)
	_, err := d.past.service.Open(ctx)
	return err
}

// Checkpoints returns the keeper that copies the mirror to the archive, or nil without an archive.
func (d *Deployment) Checkpoints() *checkpoint.Keeper { return d.past.keeper }

func (d *Deployment) asofConfig() asof.Config {
	waits := backoff.Config{Min: d.cfg.Projectors.BackoffFirst.D(), Max: d.cfg.Projectors.BackoffMax.D()}
	c := asof.Config{
		Dir: mirrorSiblingDir(d, "asof"), CacheSize: int64(d.cfg.Mirror.Cache), Backoff: waits,
		Projector: func(sink string) projectors.Config {
			var c projectors.Config
			if d.identity != nil {
				c.Deployments = d.identity.Deployments
			}
			return d.withPolicy(c, "", sink)
		},
	}
	if d.source != nil {
		c.Epoch = d.epoch()
	}
	return c
}

// mirrorSiblingDir returns a folder on the mirror's disk.
func mirrorSiblingDir(d *Deployment, what string) string {
	return filepath.Clean(d.cfg.Path(d.cfg.Mirror.Dir)) + "-" + what
}

// configured reports whether the configuration has a view with this name.
func (d *Deployment) configured(name string) bool {
	v := d.state.get().view(name)
	return v.wanted != nil || len(v.projectors) > 0
}

// frozenStores returns the stores of a view as of a moment, by sink. If in is empty, it uses the sinks of the present
// view.
func (d *Deployment) frozenStores(v *views.View, in []string) (map[string]projectors.Store, error) {
	if len(in) == 0 {
		in = d.sinks.names().of(v)
	}
	stores := map[string]projectors.Store{}
	for _, name := range in {
		s := d.sinks.find(name)
		if s == nil {
			return nil, fmt.Errorf("view %s is in %s, but the configuration has no section for that any more", v.Name(), SinkTitles[name])
		}
		stores[name] = s.store(v)
	}
	return stores, nil
}

// checkFrozen returns an error if a configured view has the name of a view as of a moment.
func (d *Deployment) checkFrozen(ctx context.Context) error {
	records, err := asof.Records(ctx, d.control)
	if err != nil {
		return err
	}
	var errs []error
	for _, r := range records {
		if d.configured(r.Name) {
			errs = append(errs, d.frozenNameError(&r))
		}
	}
	if len(errs) > 0 {
		return BadInput(errors.Join(errs...))
	}
	return nil
}

// frozenNameError returns the error for a declared view that has the name of a view as of a moment.
func (d *Deployment) frozenNameError(r *asof.Record) error {
	return fmt.Errorf("view %s is declared, but %s is the name of a view that was made of %s as of %s; rename the one that is declared, or remove the other: "+
		"lanternist rebuild --drop %s --config %s", r.Name, r.Name, r.View, r.At, r.Name, d.cfg.File)
}

// frozenViews returns the views as of moments for the API.
func (n *Daemon) frozenViews() ([]*httpapi.View, error) {
	var all []*httpapi.View
	for _, v := range n.past.service.All() {
		served, err := httpapi.NewFrozen(v)
		if err != nil {
			return nil, err
		}
		all = append(all, served)
	}
	return all, nil
}

// runPast copies the mirror regularly, and removes what a crash left of views as of moments.
func (n *Daemon) runPast(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return n.past.service.Run(ctx) })
	if n.past.keeper != nil {
		g.Go(func() error { return n.past.keeper.Run(ctx, n.loaded()) })
	}
	return g.Wait()
}

// loaded returns a function that reports whether every table of the start has been loaded. Once true, it stays true.
func (n *Daemon) loaded() func() bool {
	left := n.state.get().tables.usable()
	return func() bool {
		for len(left) > 0 && n.mirror.Loaded(left[0].OID) {
			left = left[1:]
		}
		return len(left) == 0
	}
}

// sourceClock implements asof.Source.
type sourceClock struct {
	url       string
	keepalive func() // asks for one; nil before a daemon is created
}

// Now implements asof.Source.
func (c *sourceClock) Now(ctx context.Context) (now time.Time, end pglogrepl.LSN, err error) {
	conn, err := pgx.Connect(ctx, c.url)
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
