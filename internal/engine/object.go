package engine

import (
	"context"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/plan"
	"github.com/lanternist/lanternist/row"
)

// objectKind makes and removes the objects of one kind that apply can change, such as relays. The names of its objects
// have the form "relay.hook". An object that reads the journal has the name of its projector.
type objectKind struct {
	// name is the first part of the names of its objects: "relay".
	name string
	// wanted returns the objects of a configuration. It changes nothing, and its error has every problem.
	wanted func(context.Context, objectTarget) ([]*definition, error)

	// The remaining fields are optional.

	// adopted is called when a configuration that wanted has accepted becomes the target, before any step for it.
	adopted func(*config.Config)
	// stored returns the names of the objects that have data in the control store. The daemon calls it at the start.
	stored func(context.Context) ([]string, error)
	// forget deletes the stored data of an object that is not open. After a crash it is called again.
	forget func(ctx context.Context, name string) error
	// finished returns the offset up to which an object has no work left. Its successor begins there.
	finished func(ctx context.Context, name string) (at event.Offset, found bool, err error)
	// detach makes the data of a removed object independent of the journal, and describes it. Each start calls it again.
	// The data of a kind that has it is deleted only on request, or if a successor continues all of its work.
	detach func(ctx context.Context, name string) (*keptBacklog, error)
	// hasOnlyCopies reports whether an object has work that a successor cannot read from the journal.
	hasOnlyCopies func(ctx context.Context, name string) (bool, error)
	// resumes ends an unfinished removal if the object is configured again. forget must then delete all or nothing.
	resumes bool

	set *objectSet // that has the kind
}

// objectTarget is a configuration whose objects are to be deployed.
type objectTarget struct {
	cfg    *config.Config // the settings that cannot change have the values of the start
	file   *config.Config // as the file has it; nil at the start
	tables []*row.Schema  // that are to be captured
	now    *state
}

// definition is an object as a configuration wants it. It is immutable.
type definition struct {
	// Object has the name, and every setting that the object is built from. If they differ, the object is replaced.
	plan.Object
	// open returns an instance and starts nothing. It deletes nothing but a checkpoint that cannot be used. After an error
	// it has released everything, and is called again.
	open func(context.Context, opening) (*instance, error)
	// ready reports whether open can be called. Until then an earlier instance keeps running. It must not block; may be nil.
	ready func(*state) bool
	// warnings are added to the plan.
	warnings []string
	// value holds the kind's own data, such as a compiled process.
	value any
}

// opening has the arguments of definition.open.
type opening struct {
	// after is where the object begins if it has no checkpoint. Everything that was committed after the start of the
	// daemon, or after apply has answered, follows it. The journal keeps those events until open has succeeded.
	after event.Offset
	// previous is the instance that is replaced, or nil. It is stopped and closed; its value may be taken over.
	previous *instance
	starting bool // the daemon starts, and ingest does not run yet
}

// deployedObject is an object other than a view in the state.
type deployedObject struct {
	name   string
	kind   *objectKind
	wanted *definition // nil if the object is not configured
	open   *instance   // nil if it is not open
	intent objectIntent
	kept   *keptBacklog // nil unless the data is kept, and detached
}

// needsDetaching reports whether the object has kept data that may still refer to the journal.
func (o deployedObject) needsDetaching() bool {
	return o.intent.Keep && o.kind.detach != nil && o.kept == nil
}

// isCurrent reports whether the open instance has the wanted definition.
func (o deployedObject) isCurrent() bool {
	return o.wanted != nil && o.open != nil && !o.intent.Remove && !o.open.isStopped() && o.open.definition.Same(&o.wanted.Object)
}

// isReady reports whether the wanted definition can be opened.
func (o deployedObject) isReady(now *state) bool { return o.wanted.ready == nil || o.wanted.ready(now) }

// isSettled reports whether no step is needed for the object.
func (o deployedObject) isSettled() bool {
	if o.wanted == nil {
		return o.open == nil && !o.intent.Remove && !o.needsDetaching()
	}
	return o.isCurrent() && o.intent == objectIntent{}
}

// object returns the object with a name, or one without a kind.
func (s *state) object(name string) deployedObject {
	if i, found := s.findObject(name); found {
		return s.objects[i]
	}
	return deployedObject{name: name}
}

func (s *state) findObject(name string) (int, bool) {
	return slices.BinarySearchFunc(s.objects, name, func(o deployedObject, name string) int { return strings.Compare(o.name, name) })
}

// putObject replaces or adds an object. It removes an object that has no definition, instance or intent. Call it only
// inside stateStore.update.
func (s *state) putObject(o deployedObject) {
	i, found := s.findObject(o.name)
	if s.objects = slices.Clone(s.objects); found {
		s.objects = slices.Delete(s.objects, i, i+1)
	}
	if o.wanted != nil || o.open != nil || o.intent != (objectIntent{}) {
		s.objects = slices.Insert(s.objects, i, o)
	}
}

// instancesOf returns the values of the open objects that have the type T, in the order of their names.
func instancesOf[T any](s *state) (all []T) {
	for _, o := range s.objects {
		if o.open == nil {
			continue
		}
		if value, ok := o.open.value.(T); ok {
			all = append(all, value)
		}
	}
	return all
}

// hasTables reports whether all of some tables are captured.
func (s *state) hasTables(tables []*row.Schema) bool {
	return !slices.ContainsFunc(tables, func(t *row.Schema) bool { return s.tables.latest[t.OID] == nil })
}
