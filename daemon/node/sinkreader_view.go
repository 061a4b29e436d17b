package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// view follows one view in its sinks.
type view struct {
	reader *sinkReader
	name   string
	added  bool // it was not in the first catalog
	stop   context.CancelFunc

	wanted atomic.Pointer[views.Definition] // of the stored target
	served atomic.Pointer[reads.View]       // nil while no sink has documents

	mu         sync.Mutex
	placements []*placement // in the order in which readers prefer the sinks
	problem    error        // why the sinks of wanted are not known
}

// follow keeps a placement in each sink of the wanted definition until ctx ends. Each has its own goroutine, so that a
// sink that hangs delays no other.
func (v *view) follow(life context.Context) {
	var placed *views.Definition // the definition that the placements belong to
	v.reader.repeat(life, func(ctx context.Context) {
		def := v.wanted.Load()
		// Compare the pointers first, because each call of Source encodes the definition as YAML.
		if def == placed || placed != nil && def.Source() == placed.Source() {
			placed = def
			return
		}
		compiled, err := v.reader.tables.compile(ctx, def, sink.Info{})
		v.mu.Lock()
		defer v.mu.Unlock()
		if v.problem = err; err == nil {
			v.place(life, compiled, v.added || placed != nil)
			placed = def
		}
	})
}

// place starts and stops placements. The caller holds mu.
func (v *view) place(life context.Context, compiled *views.View, added bool) {
	former := v.placements
	v.placements = nil
	for _, name := range v.reader.sinks.Names().Of(compiled) {
		if i := slices.IndexFunc(former, func(p *placement) bool { return p.sink.Name == name }); i >= 0 {
			v.placements = append(v.placements, former[i])
			former = slices.Delete(former, i, i+1)
			continue
		}
		ctx, stop := context.WithCancel(life)
		p := newPlacement(v, v.reader.sinks.Find(name), compiled, added, stop)
		v.placements = append(v.placements, p)
		v.reader.following.Go(func() { v.reader.repeat(ctx, p.look) })
	}
	for _, p := range former {
		p.stop()
	}
	v.serveLocked()
}

// serve makes the API read the live generations that the placements know.
func (v *view) serve() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.serveLocked()
}

// serveLocked is serve for a caller that holds mu. As at the holder, a sink that the view was added to is read when it
// has documents. No other sink takes the place of one that has lost them.
func (v *view) serveLocked() {
	var served *reads.View
	for _, p := range v.placements {
		g := p.live.Load()
		if g == nil && p.added {
			continue
		}
		if g == nil {
			v.served.Store(nil)
			return
		}
		if served == nil {
			served = &reads.View{Definition: g.View}
		}
		p.sink.Serve(served, g.Definition, g, composeNothing)
	}
	v.served.Store(served)
}

// composeNothing refuses to compose the documents that Redis lacks. That needs the mirror.
func composeNothing(context.Context, []string) ([]views.Document, event.Offset, error) {
	return nil, 0, fmt.Errorf("%w: the view's holder composes missing documents", query.ErrUnavailable)
}

// missingIn returns the first sink that lacks the documents which the holder has built, or "".
func (v *view) missingIn() string {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, p := range v.placements {
		if p.missing.Load() {
			return p.sink.Name
		}
	}
	return ""
}

// unreadable implements sinkReader.Unreadable.
func (v *view) unreadable() string {
	v.mu.Lock()
	defer v.mu.Unlock()
	switch {
	case len(v.placements) > 0 || v.added:
	case v.problem != nil:
		return fmt.Sprintf("view %s cannot be compiled yet", v.name)
	default:
		return fmt.Sprintf("view %s has not been looked up in a sink yet", v.name)
	}
	for _, p := range v.placements {
		if why := p.unreadable(); why != "" {
			return fmt.Sprintf("%s cannot be read: %s", p.name, why)
		}
	}
	return ""
}

// isUntried reports whether the view has not been looked up in each of its sinks.
func (v *view) isUntried() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	if len(v.placements) == 0 {
		return v.problem == nil || errors.Is(v.problem, errNoTables)
	}
	return slices.ContainsFunc(v.placements, func(p *placement) bool {
		why := reason(p.unreadable())
		return why == errNotAsked || why == errNoTables
	})
}

// needsHolder implements sinkReader.NeedsHolder.
func (v *view) needsHolder() (needs bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, p := range v.placements {
		switch reason(p.unreadable()) {
		case "":
		case errNotCompilable, errUpgrading:
			needs = true
		default:
			return false
		}
	}
	return needs
}
