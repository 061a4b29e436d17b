package reads

import (
	"time"

	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
)

// traits has what a projector offers beyond its interface. A field is nil if the projector lacks that trait.
type traits struct {
	// Of a view as of a moment:
	frozen *Frozen

	// Of a view that runs in another process:
	checkpointed Checkpointed
	remote       remoteProjector

	// Of a projector that runs here:
	marked    marked
	stale     staleProjector
	pausing   pausingProjector
	defined   definedProjector
	composing composingProjector
	live      liveProjector
	parking   parkingProjector
	redriver  Redriver
	ruled     ruledProjector
	vectors   vectorProjector
	upgraded  upgradedProjector

	// Of a projector that runs here or in another process:
	switching switchingProjector
	tenants   tenantProjector
}

type (
	staleProjector   interface{ Stale() sink.Stale }
	pausingProjector interface{ PausedSince() time.Time }
	definedProjector interface{ Definition() projectors.Definition }
)

// traitsOf is the only function that checks the type of a projector. projector may be nil.
func traitsOf(projector Replayer) (t traits) {
	p := any(projector) // assertions on a value that was converted from another interface miss the runtime's cache
	if v, ok := p.(byVectors); ok {
		return traits{marked: v, stale: traitsOf(v.vectorProjector).stale}
	}
	t.frozen, _ = p.(*Frozen)
	t.checkpointed, _ = p.(Checkpointed)
	t.remote, _ = p.(remoteProjector)
	t.marked, _ = p.(marked)
	t.stale, _ = p.(staleProjector)
	t.pausing, _ = p.(pausingProjector)
	t.defined, _ = p.(definedProjector)
	t.composing, _ = p.(composingProjector)
	t.live, _ = p.(liveProjector)
	t.parking, _ = p.(parkingProjector)
	t.redriver, _ = p.(Redriver)
	t.ruled, _ = p.(ruledProjector)
	t.vectors, _ = p.(vectorProjector)
	t.upgraded, _ = p.(upgradedProjector)
	t.switching, _ = p.(switchingProjector)
	t.tenants, _ = p.(tenantProjector)
	return t
}

// ruledProjector is a Projector that knows the access rules of its view.
type ruledProjector interface {
	// CheckRollback returns an error if a rollback would change what the rules compare or show.
	CheckRollback() error
}

// RedriverOf returns a projector as a Redriver, or nil if it is none.
func RedriverOf(p Replayer) Redriver { return traitsOf(p).redriver }

// CheckRollback returns an error if a rollback of a projector would change what the rules compare or show.
func CheckRollback(p Projector) error {
	if ruled := traitsOf(p).ruled; ruled != nil {
		return ruled.CheckRollback()
	}
	return nil
}
