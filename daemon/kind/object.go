package kind

import (
	"context"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// ObjectKind makes and removes the objects of one kind that apply can change, such as relays. The names of its objects
// have the form "relay.hook". An object that reads the journal has the name of its projector.
type ObjectKind struct {
	// Name is the first part of the names of its objects: "relay".
	Name string
	// Wanted returns the objects of a configuration. It changes nothing, and its error has every problem.
	Wanted func(context.Context, Target) ([]*Definition, error)

	// The remaining fields are optional.

	// Record stores what a configuration changes, just before an apply makes it the target. Its error ends the apply.
	// tables is Target.Tables.
	Record func(ctx context.Context, cfg *config.Config, tables []*row.Schema) error
	// Adopted is called when a configuration that Wanted has accepted becomes the target, before any step for it.
	Adopted func(*config.Config)
	// Stored returns the names of the objects that have data in the control store. The daemon calls it at the start.
	Stored func(context.Context) ([]string, error)
	// Forget deletes the stored data of an object that is not open. After a crash it is called again.
	Forget func(ctx context.Context, name string) error
	// Finished returns the offset up to which an object has no work left. Its successor begins there.
	Finished func(ctx context.Context, name string) (at event.Offset, found bool, err error)
	// Detach makes the data of a removed object independent of the journal, and describes it. Each start calls it
	// again. The data of a kind that has it is deleted only on request, or if a successor continues all of its work.
	Detach func(ctx context.Context, name string) (*KeptBacklog, error)
	// HasOnlyCopies reports whether an object has work that a successor cannot read from the journal.
	HasOnlyCopies func(ctx context.Context, name string) (bool, error)
	// Resumes ends an unfinished removal if the object is configured again. Forget must then delete all or nothing.
	Resumes bool
}

// Target is a configuration whose objects are to be deployed.
type Target struct {
	Config *config.Config // the settings that cannot change have the values of the start
	File   *config.Config // as the file has it; nil at the start
	Tables []*row.Schema  // that are to be captured
	Now    State
	// Views has the files of the views, also of those that wait for a migration or were rolled back.
	Views []*views.Definition
}

// Changes reports whether an object of a target is new, or differs from the open one.
func (t Target) Changes(o *plan.Object) bool {
	now := t.Now.ObjectStatus(o.Name)
	return now.Open == nil || !now.Wanted || !now.Open.Same(o)
}

// Definition is an object as a configuration wants it. It is immutable.
type Definition struct {
	// Object has the name, and every setting that the object is built from. If they differ, the object is replaced.
	plan.Object
	// Open returns an instance and starts nothing. It deletes nothing but a checkpoint that cannot be used. After an
	// error it has released everything, and is called again.
	Open func(context.Context, Opening) (*Instance, error)
	// Ready reports whether Open can be called. Until then an earlier instance keeps running. It must not block, and
	// may be nil.
	Ready func(State) bool
	// Warnings are added to the plan.
	Warnings []string
	// Value holds the kind's own data, such as a compiled process.
	Value any
}

// Opening has the arguments of Definition.Open.
type Opening struct {
	// After is where the object begins if it has no checkpoint. Everything that was committed after the start of the
	// daemon, or after apply has answered, follows it. The journal keeps those events until Open has succeeded.
	After event.Offset
	// Previous is the instance that is replaced, or nil. It is stopped and closed; its value may be taken over.
	Previous *Instance
	Starting bool // the daemon starts, and ingest does not run yet
}

// KeptBacklog describes the data of a removed relay or queue. It is immutable.
type KeptBacklog struct {
	Checkpoint stream.Checkpoint
	Messages   int
}
