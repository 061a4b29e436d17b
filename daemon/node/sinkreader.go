package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/control"
)

// A sinkReader answers documents, lookups and searches from the sinks, for views that another process writes.
//
// Invariants:
//   - It writes neither to a sink nor to the control store, and needs no mirror.
//   - The position of an answer is a checkpoint that the sink had before the read. It decreases if the sink goes back.
//   - A generation is read by the definition that it was built with, and only if it belongs to this deployment.
//   - What it has learned from the control store stays valid while that is unreachable.
//
// Every other request is answered with an error. Package front sends it to the view's holder.

// readerOptions has what a sinkReader needs besides the configuration.
type readerOptions struct {
	// Control is the cluster's control store. It is only read, and the caller closes it.
	Control control.Store
	// API is the configuration of the API. Its epoch is read from the control store.
	API route.Config
	// Positions returns what the holders' projectors have reached. The staleness of answers is computed from it. Optional.
	Positions func(context.Context) map[string]reads.Position
	// Reports returns the positions that other readers know. A reader begins with them, because a view may have no holder
	// at its start. Optional.
	Reports func(context.Context) map[string]reads.Position
	// Interval is how often the control store, the sinks and the holders are asked. Default 1s.
	Interval time.Duration
}

// askTimeout bounds each round of questions to the control store or to a sink.
const askTimeout = 5 * time.Second

// sinkReader reads the views of a cluster. It implements front.Reader, and is safe for concurrent use.
type sinkReader struct {
	options readerOptions
	log     *slog.Logger
	sinks   sinks.Set
	tables  tableCache

	catalog   atomic.Pointer[catalog] // nil until a leader has stored its views
	positions atomic.Pointer[map[string]reads.Position]
	built     sync.Map // by projector: whether its holder has last reported a live generation
	following sync.WaitGroup
}

// openSinkReader creates the clients of the sinks. It does not connect to them.
func openSinkReader(cfg *config.Config, o readerOptions, log *slog.Logger) (*sinkReader, error) {
	o.Interval = cmp.Or(o.Interval, time.Second)
	r := &sinkReader{options: o, log: log, tables: tableCache{store: o.Control, maxAge: o.Interval}}
	r.positions.Store(&map[string]reads.Position{})
	// Other nodes end the connections that have this node's name. Those of a reader block no take-over, and must stay.
	unnamed := *cfg
	unnamed.Cluster = nil
	if err := r.sinks.Open(&unnamed, log); err != nil {
		return nil, errors.Join(err, r.sinks.Close())
	}
	return r, nil
}

// Run follows the views until ctx ends, and returns its cause.
func (r *sinkReader) Run(ctx context.Context) error {
	defer r.following.Wait()
	if r.options.Positions != nil {
		r.following.Go(func() { r.repeat(ctx, r.readPositions) })
	}
	failing := false
	r.repeat(ctx, func(asking context.Context) {
		err := r.readCatalog(ctx, asking)
		if err != nil && !failing && ctx.Err() == nil {
			r.log.Warn("stored views not read; the known ones are still answered", "error", err)
		}
		failing = err != nil
	})
	return context.Cause(ctx)
}

// Close closes the clients of the sinks. Run must have returned.
func (r *sinkReader) Close() error { return r.sinks.Close() }

// repeat calls ask at once and then once in each interval, until ctx ends.
func (r *sinkReader) repeat(ctx context.Context, ask func(context.Context)) {
	tick := time.NewTicker(r.options.Interval)
	defer tick.Stop()
	for ctx.Err() == nil {
		asking, cancel := context.WithTimeout(ctx, askTimeout)
		ask(asking)
		cancel()
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
}

// readPositions updates the positions of the holders. That of a holder that does not answer stays, and grows older.
func (r *sinkReader) readPositions(ctx context.Context) {
	known := maps.Clone(r.Reports())
	if len(known) == 0 && r.options.Reports != nil {
		maps.Copy(known, r.options.Reports(ctx))
	}
	for name, p := range r.options.Positions(ctx) {
		r.built.Store(name, p.Generation != 0)
		if before := known[name]; p.Generation == before.Generation {
			if !p.Time.After(before.Time) {
				p.Time, p.Offset, p.LSN = before.Time, before.Offset, before.LSN
			}
			if before.Current.After(p.Current) {
				p.Current = before.Current
			}
		}
		if p.Generation != 0 {
			known[name] = p
		}
	}
	r.positions.Store(&known)
}

// Reports returns the last position that was reported for each projector. The caller must not change the map.
func (r *sinkReader) Reports() map[string]reads.Position { return *r.positions.Load() }

// ServeHTTP answers a document, a lookup or a search without a token.
func (r *sinkReader) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	c := r.catalog.Load()
	if c == nil {
		route.Refuse(w, http.StatusServiceUnavailable, time.Second, "the views of the cluster are not known yet")
		return
	}
	c.handler.ServeHTTP(w, req)
}

// Views returns the sorted names of the cluster's views. It reports false until it has read them.
func (r *sinkReader) Views() ([]string, bool) {
	if c := r.catalog.Load(); c != nil {
		return c.names, true
	}
	return nil, false
}

// HasTriedAll reports whether every view has been looked up in its sinks, with or without success. Until then, reads
// depend on the control store.
func (r *sinkReader) HasTriedAll() bool {
	c := r.catalog.Load()
	return c != nil && !slices.ContainsFunc(c.names, func(name string) bool { return c.views[name].isUntried() })
}

// View returns a view that has documents in a sink, or nil.
func (r *sinkReader) View(name string) *reads.View {
	if v := r.find(name); v != nil {
		return v.served.Load()
	}
	return nil
}

// Unreadable returns why a view cannot be read from one of its sinks, or "". It ignores a sink that was added to the
// view, until that sink has its first live generation.
func (r *sinkReader) Unreadable(name string) string {
	if v := r.find(name); v != nil {
		return v.unreadable()
	}
	return ""
}

// NeedsHolder reports whether a view is unreadable only because this node cannot compile the definition of its documents.
func (r *sinkReader) NeedsHolder(name string) bool {
	v := r.find(name)
	return v != nil && v.needsHolder()
}

// Misplaced returns a message if a sink lacks a view that its holder has built, or "". The holder then writes to another
// server or database than this node reads.
func (r *sinkReader) Misplaced() string {
	names, _ := r.Views()
	for _, name := range names {
		if v := r.find(name); v != nil {
			if sink := v.missingIn(); sink != "" {
				return fmt.Sprintf("its %s sink lacks view %s, which another node has built; give all nodes the same sinks", sink, name)
			}
		}
	}
	return ""
}

func (r *sinkReader) find(name string) *view {
	if c := r.catalog.Load(); c != nil {
		return c.views[name]
	}
	return nil
}
