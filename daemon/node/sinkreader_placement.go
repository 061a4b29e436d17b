package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// placement follows the live generation of a view in one sink.
type placement struct {
	view   *view
	sink   *sinks.OpenSink
	name   string     // of the view's projector in the sink
	lister sink.Store // only lists generations
	added  bool       // the view was added to the sink while this process ran
	stop   context.CancelFunc

	accepted string // the stored acceptance that isRenewed has seen last; only look uses it

	live    atomic.Pointer[generation] // the last one that could be read; nil before the first
	problem atomic.Pointer[string]     // why it cannot be read now; nil if it can
	letters atomic.Pointer[letters]    // nil until they were read
	missing atomic.Bool                // the holder has built a generation, and the sink has none of this deployment
}

// reason is an error whose text may be shown without a token. That of a sink may name hosts and users.
type reason string

func (r reason) Error() string { return string(r) }

const (
	errNotAsked      reason = "its sink has not answered yet"
	errNoTables      reason = "the definitions of its tables have not been read"
	errNoAnswer      reason = "its sink does not answer"
	errNotBuilt      reason = "it has no documents"
	errForeign       reason = "its documents belong to another deployment"
	errLost          reason = "its sink has lost data"
	errEvicts        reason = "the maxmemory-policy of its Redis may evict any key"
	errUpgrading     reason = "its documents are being upgraded"
	errNotCompilable reason = "this node cannot compile the definition of its documents"
)

func newPlacement(v *view, sink *sinks.OpenSink, wanted *views.View, added bool, stop context.CancelFunc) *placement {
	p := &placement{view: v, sink: sink, name: v.name + "." + sink.Name, lister: sink.Store(wanted), added: added, stop: stop}
	p.problem.Store(new(string(errNotAsked)))
	return p
}

// unreadable returns why the placement cannot be read, or "" if it can or does not count yet.
func (p *placement) unreadable() string {
	if why := p.problem.Load(); why != nil && (!p.added || p.live.Load() != nil) {
		return *why
	}
	return ""
}

// look reads the live generation and its checkpoint. After a failure, reads are refused until the next success.
func (p *placement) look(ctx context.Context) {
	built, _ := p.view.reader.built.Load(p.name) // before the sink is asked, or a promotion could come between
	err := p.readLive(ctx)
	p.missing.Store(built == true && (errors.Is(err, errNotBuilt) || errors.Is(err, errForeign)))
	if err == nil {
		p.problem.Store(nil)
		return
	}
	why, ok := errors.AsType[reason](err)
	if !ok {
		why = errNoAnswer
	}
	if before := p.problem.Swap(new(string(why))); before == nil || *before != string(why) {
		p.view.reader.log.Debug("view not read from its sink; its holder answers", "projector", p.name, "error", err)
	}
}

func (p *placement) readLive(ctx context.Context) error {
	infos, err := p.lister.Generations(ctx)
	if err != nil {
		return err
	}
	info, ok := sinks.LiveGeneration(infos)
	if !ok {
		return errNotBuilt
	}
	record := p.view.reader.catalog.Load().identity
	if err := projectors.Owned(info, p.view.name, p.sink.Name, record.Deployments); err != nil {
		return fmt.Errorf("%w: %w", errForeign, err)
	}
	g := p.live.Load()
	if g != nil && g.is(info) && g.info.Hash == info.Hash && g.info.Binding == info.Binding && !p.isRenewed(ctx, g.View) {
		return g.readCheckpoint(ctx, record)
	}
	if err = p.switchTo(ctx, info, record); err != nil {
		p.accepted = "" // so that a renewal is tried again
	}
	return err
}

// isRenewed reports whether the leader has compiled a view again since the last call that returned true. That gives it
// new labels of an enum, and changes nothing in the sink. While the control store is away, the view stays as it is.
func (p *placement) isRenewed(ctx context.Context, v *views.View) bool {
	if !v.UsesLabels() {
		return false
	}
	tables := &p.view.reader.tables
	text, _, err := tables.store.Get(ctx, shared.KeyAccepted+v.Name())
	if err != nil || string(text) == p.accepted {
		return false
	}
	p.accepted = string(text)
	tables.expire()
	return true
}

// switchTo makes readers use a generation that was promoted, or continues with another definition. It gets a new store,
// because a store remembers what the former generation has shown.
func (p *placement) switchTo(ctx context.Context, info sink.Info, record *identity.Record) error {
	compiled, err := p.compile(ctx, info)
	if errors.Is(err, errNoTables) {
		return err
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errNotCompilable, err)
	}
	g := &generation{placement: p, info: info, View: compiled, Store: p.sink.Store(compiled)}
	if info.IsEarlier() {
		if has, err := g.Store.HasLayout(ctx, info.Number); !has {
			return cmp.Or[error](err, errUpgrading)
		}
	}
	if err := g.readCheckpoint(ctx, record); err != nil {
		return err
	}
	p.live.Store(g)
	p.view.serve()
	return nil
}

// compile returns the view that a generation was built with. Older releases did not store its text.
func (p *placement) compile(ctx context.Context, info sink.Info) (*views.View, error) {
	def := p.view.wanted.Load()
	if info.Definition != "" {
		defs, err := views.ParseStored("stored definition", info.Definition)
		if err != nil {
			return nil, err
		}
		if len(defs) != 1 {
			return nil, fmt.Errorf("generation %d has %d definitions, want one", info.Number, len(defs))
		}
		def = defs[0]
	}
	compiled, err := p.view.reader.tables.compile(ctx, def, info)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(p.view.reader.sinks.Names().Of(compiled), p.sink.Name) {
		return nil, errors.New("the definition has no section for this sink")
	}
	return compiled, nil
}
