package daemon

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/kind"
)

// deployedObject is an object other than a view in the state.
type deployedObject struct {
	name   string
	kind   *kind.ObjectKind
	wanted *kind.Definition // nil if the object is not configured
	open   *kind.Handle     // nil if it is not open
	intent objectIntent
	kept   *kind.KeptBacklog // nil unless the data is kept, and detached
}

// needsDetaching reports whether the object has kept data that may still refer to the journal.
func (o deployedObject) needsDetaching() bool {
	return o.intent.Keep && o.kind.Detach != nil && o.kept == nil
}

// isCurrent reports whether the open instance has the wanted definition.
func (o deployedObject) isCurrent() bool {
	return o.wanted != nil && o.open != nil && !o.intent.Remove && !o.open.IsStopped() && o.open.Definition.Same(&o.wanted.Object)
}

// isReady reports whether the wanted definition can be opened.
func (o deployedObject) isReady(now *state) bool { return o.wanted.Ready == nil || o.wanted.Ready(now) }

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
