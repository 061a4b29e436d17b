package projectors

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// Definition is a compiled view and the store of its documents. Redefine replaces it while the runner keeps running.
type Definition struct {
	View *views.View
	// Store has the sink's generations, and can create one for this definition. Stores of several definitions of one
	// view share the same generations and their state (search.Store.Redefined, cache.Store.Redefined).
	Store sink.Store
}

// definition is a Definition with values that every event needs.
type definition struct {
	Definition
	hash    string
	binding string
	tables  map[uint32]bool // that the view depends on
	// composers has unused composers. It is a sync.Pool because most workers are usually idle, so that the garbage
	// collector can free their memory.
	composers sync.Pool
}

// composer returns an unused composer. The caller should return it with giveBack.
func (d *definition) composer() *views.Composer {
	if c, ok := d.composers.Get().(*views.Composer); ok {
		return c
	}
	return d.View.Composer()
}

// keepComposer is the largest total size of documents that a composer may have held and still be reused.
const keepComposer = 1 << 20

// giveBack returns a composer to the pool. bytes is the most that it has composed at once.
func (d *definition) giveBack(c *views.Composer, bytes int) {
	if bytes <= keepComposer {
		c.Reset()
		c.SetContext(context.Background())
		d.composers.Put(c)
	}
}

func define(d Definition) *definition {
	made := &definition{Definition: d, hash: d.View.Hash(), binding: d.View.Binding(), tables: map[uint32]bool{}}
	for _, oid := range d.View.Tables() {
		made.tables[oid] = true
	}
	return made
}

// is reports whether both make the same documents of the same tables and columns.
func (d *definition) is(other *definition) bool { return d.View.Same(other.View) }

// built reports whether the generation's documents are those that the definition makes.
func (d *definition) built(info sink.Info) bool {
	return d.hash == info.Hash && d.binding == info.Binding
}

// compiled caches the definitions of generations, because Status asks for them repeatedly. It is safe for concurrent
// use; its zero value is empty.
type compiled struct {
	mu    sync.Mutex
	known map[compiledKey]compilation
}

// compiledKey has the fields of Info that identify a definition.
type compiledKey struct{ hash, binding string }

// definitions has the definitions by which the generations of a view were built.
type definitions struct {
	*projector
	wanted   atomic.Pointer[definition] // of the next generation
	served   atomic.Pointer[definition] // of the documents that readers see
	serving  broadcast.Signal           // notified when a generation was opened, promoted or continued
	compiled compiled
	// firstHead is the journal's head when the sink first confirmed a generation; nil before. No document that an
	// earlier process has written is newer.
	firstHead atomic.Pointer[event.Offset]
}

type compilation struct {
	def     *definition
	refusal error // the reason, if def is nil
}

func (c *compiled) get(info sink.Info) compilation {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.known[compiledKey{info.Hash, info.Binding}]
}

func (c *compiled) put(info sink.Info, found compilation) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.known == nil {
		c.known = map[compiledKey]compilation{}
	}
	c.known[compiledKey{info.Hash, info.Binding}] = found
}

// keep caches a definition for the generations that it has built.
func (c *compiled) keep(def *definition) {
	c.put(sink.Info{Hash: def.hash, Binding: def.binding}, compilation{def: def})
}

// keepOnly forgets the definitions that no generation has.
func (c *compiled) keepOnly(held []heldGeneration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.known, func(key compiledKey, _ compilation) bool {
		return !slices.ContainsFunc(held, func(g heldGeneration) bool { return key == compiledKey{g.info.Hash, g.info.Binding} })
	})
}

// Definition returns the definition of the documents that readers see. Before the sink was asked, it is the configured
// one.
func (r *Runner) Definition() Definition { return r.generations.served.Load().Definition }

// Configured returns the definition of the next generation.
func (r *Runner) Configured() Definition { return r.generations.wanted.Load().Definition }

// definitionOf returns the definition that a generation was built by, compiled from the text that it stores. It
// returns an error if it cannot reproduce that definition.
func (d *definitions) definitionOf(ctx context.Context, info sink.Info) (*definition, error) {
	for _, def := range []*definition{d.wanted.Load(), d.served.Load()} {
		if def.built(info) {
			return def, nil
		}
	}
	def, err := d.compile(ctx, info)
	if err != nil {
		if ctx.Err() == nil {
			d.compiled.put(info, compilation{refusal: err})
		}
		return nil, err
	}
	d.compiled.put(info, compilation{def: def})
	return def, nil
}

var errReplacedTable = errors.New("a table or a column that it was built from has been replaced by another one of the same name, " +
	"or the rules of Unicode or of a time zone that it uses have changed")

var errChangedTables = errors.New("its definition no longer fits the tables")

var errOtherMeaning = errors.New("a migration has changed the documents that its definition gives")

var errOtherRules = errors.New("it compares values by other rules: a collation or the type of a column has changed")

func (d *definitions) compile(ctx context.Context, info sink.Info) (*definition, error) {
	switch {
	case info.Definition == "":
		return nil, errUnknownDefinition
	case d.cfg.Compile == nil:
		return nil, fmt.Errorf("another definition of the view built it")
	}
	made, err := d.cfg.Compile(ctx, info)
	if problems, ok := errors.AsType[views.Problems](err); ok {
		what, _, _ := strings.Cut(problems[0].Text, "; ") // drop the advice, which is about the view's file
		return nil, fmt.Errorf("%w (%s)", errChangedTables, what)
	}
	if err != nil {
		return nil, fmt.Errorf("the definition that built it cannot be compiled any more: %w", err)
	}
	def := define(made)
	switch {
	case def.hash != info.Hash:
		return nil, errOtherMeaning
	case !views.SameRules(def.binding, info.Binding):
		return nil, errOtherRules
	case !def.built(info):
		return nil, errReplacedTable
	}
	return def, nil
}

// knownDefinition returns the result of definitionOf if it is known without I/O, or else the zero value.
func (d *definitions) knownDefinition(info sink.Info) compilation {
	for _, def := range []*definition{d.wanted.Load(), d.served.Load()} {
		if def.built(info) {
			return compilation{def: def}
		}
	}
	return d.compiled.get(info)
}

// serve stores the definition of the documents that readers see from now on. It calls Config.Serving if that has
// changed.
func (d *definitions) serve(def *definition) {
	d.firstHead.CompareAndSwap(nil, new(d.journal.Head().Offset))
	was := d.served.Swap(def)
	switch built := (sink.Info{Hash: was.hash, Binding: was.binding}); {
	case was.hash != def.hash || was.binding == def.binding:
		d.compiled.keep(was)
	case views.SameRules(was.binding, def.binding):
		d.compiled.put(built, compilation{refusal: errReplacedTable})
	default:
		d.compiled.put(built, compilation{refusal: errOtherRules})
	}
	d.compiled.keep(def)
	d.serving.Notify()
	if !was.is(def) && d.cfg.Serving != nil {
		d.cfg.Serving(def.Definition)
	}
}
