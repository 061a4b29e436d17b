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
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/internal/engine/sinks"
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

// pastKind serves the views as of moments, and copies the mirror to the archive.
func pastKind() kind {
	return kind{open: func(_ context.Context, h *host) (service, error) {
		return service{jobs: []func(context.Context) error{h.runPast}, expose: func(parts *httpapi.Parts) error {
			frozen, err := h.frozenViews()
			parts.Views = append(parts.Views, frozen...)
			parts.AsOf, parts.History, parts.Checkpoints = h.past.service, h.past.history, h.past.keeper
			return err
		}}, nil
	}}
}

// openPast opens the store of copies of the mirror, and the views as of moments.
func (h *host) openPast(ctx context.Context) error {
	h.past.source = &sourceClock{url: h.cfg.Source.URL.Reveal()}
	seal, unseal := h.copies()
	parts := asof.Parts{
		Control: h.Control, Schemas: h.Registry, Letters: h.Letters, Stores: h.frozenStores,
		Journal: h.Journal, Mirror: h.Mirror, Source: h.past.source, Taken: h.configured, Unseal: unseal,
		Since: func(ctx context.Context) (map[uint32]pglogrepl.LSN, error) {
			return ingest.CapturedSince(ctx, h.Control)
		},
	}
	if a := h.cfg.Archive; a != nil {
		parts.Checkpoints = checkpoint.New(h.Archiving.Store.Bucket, h.Journal.Identity(), checkpoint.Config{}, h.log)
		h.past.keeper = checkpoint.NewKeeper(checkpoint.KeeperConfig{
			Dir: mirrorSiblingDir(h, "checkpoint"), Every: a.Checkpoints.Every.D(), Keep: *a.Checkpoints.Keep, Epoch: h.epoch, Seal: seal,
		}, parts.Checkpoints, h.Mirror, h.Journal, h.Registry, h.log)
	}
	h.past.service = asof.New(h.asofConfig(), parts, h.log)
	h.past.history = history.New(history.Config{}, h.past.service, h.Journal, h.Mirror)
	_, err := h.past.service.Open(ctx)
	return err
}

func (h *host) asofConfig() asof.Config {
	waits := backoff.Config{Min: h.cfg.Projectors.BackoffFirst.D(), Max: h.cfg.Projectors.BackoffMax.D()}
	return asof.Config{
		Epoch: h.epoch, Dir: mirrorSiblingDir(h, "asof"), CacheSize: int64(h.cfg.Mirror.Cache), Backoff: waits,
		Projector: func(sink string) projectors.Config {
			c := projectors.Config{Deployments: h.deployments}
			return h.Sinks.WithPolicy(c, h.cfg.Projectors.Policy(""), sink)
		},
	}
}

// mirrorSiblingDir returns a folder on the mirror's disk.
func mirrorSiblingDir(h *host, what string) string {
	return filepath.Clean(h.cfg.Path(h.cfg.Mirror.Dir)) + "-" + what
}

// configured reports whether the configuration has a view with this name.
func (h *host) configured(name string) bool {
	v := h.state.get().view(name)
	return v.wanted != nil || len(v.projectors) > 0
}

// frozenStores returns the stores of a view as of a moment, by sink. If in is empty, it uses the sinks of the present
// view.
func (h *host) frozenStores(v *views.View, in []string) (map[string]projectors.Store, error) {
	if len(in) == 0 {
		in = h.Sinks.Names().Of(v)
	}
	stores := map[string]projectors.Store{}
	for _, name := range in {
		s := h.Sinks.Find(name)
		if s == nil {
			return nil, fmt.Errorf("view %s is in %s, but the configuration has no section for that any more", v.Name(), sinks.Titles[name])
		}
		stores[name] = s.Store(v)
	}
	return stores, nil
}

// checkFrozen returns an error if a configured view has the name of a view as of a moment.
func (h *host) checkFrozen(ctx context.Context) error {
	records, err := asof.Records(ctx, h.Control)
	if err != nil {
		return err
	}
	var errs []error
	for _, r := range records {
		if h.configured(r.Name) {
			errs = append(errs, h.frozenNameError(&r))
		}
	}
	if len(errs) > 0 {
		return badinput.Mark(errors.Join(errs...))
	}
	return nil
}

// frozenNameError returns the error for a declared view that has the name of a view as of a moment.
func (h *host) frozenNameError(r *asof.Record) error {
	return fmt.Errorf("view %s is declared, but %s is the name of a view that was made of %s as of %s; rename the one that is declared, or remove the other: "+
		"lanternist rebuild --drop %s --config %s", r.Name, r.Name, r.View, r.At, r.Name, h.cfg.File)
}

// frozenViews returns the views as of moments for the API.
func (h *host) frozenViews() ([]*httpapi.View, error) {
	var all []*httpapi.View
	for _, v := range h.past.service.All() {
		served, err := httpapi.NewFrozen(v)
		if err != nil {
			return nil, err
		}
		all = append(all, served)
	}
	return all, nil
}

// runPast copies the mirror regularly, and removes what a crash left of views as of moments.
func (h *host) runPast(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return h.past.service.Run(ctx) })
	if h.past.keeper != nil {
		g.Go(func() error { return h.past.keeper.Run(ctx, h.loaded()) })
	}
	return g.Wait()
}

// loaded returns a function that reports whether every table of the start has been loaded. Once true, it stays true.
func (h *host) loaded() func() bool {
	left := h.state.get().tables.usable()
	return func() bool {
		for len(left) > 0 && h.Mirror.Loaded(left[0].OID) {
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
