package kind

import (
	"cmp"
	"context"
	"log/slog"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// Host has what kinds use of a deployment.
type Host struct {
	*stores.Stores
	Config *config.Config // of the start
	Logger *slog.Logger
	// State returns the present state of the deployment.
	State     func() State
	OwnTables OwnTables

	Source      event.Source // that events name
	Epoch       string       // of the source's history
	Deployments []string     // the present and the earlier names of this deployment
	StartedOver bool         // this start has begun the journal with a gap, because all earlier state was removed
	Guard       SourceGuard  // may be nil

	Lease   sink.Lease                  // of the leader, or of a daemon without a cluster
	Confirm func(context.Context) error // of the leader's lease; nil without a cluster
}

// OwnTables captures the ledgers of views, which source.tables does not name. They stay captured over restarts. Names have
// the form of cdc.Config.Tables. Only tasks may call it.
type OwnTables interface {
	Capture(ctx context.Context, name string) error
	Release(ctx context.Context, name string) error
}

// SourceGuard keeps a daemon from writing into another database than its source.
type SourceGuard interface {
	// Admit returns an error unless a connection leads to the database that the journal follows.
	Admit(context.Context, *pgx.Conn) error
	// IsAway reports whether the daemon waits for the source, or for a gap to be accepted.
	IsAway() bool
	// Timeline returns the timeline that the journal follows.
	Timeline() int32
}

// ConfigInForce returns the settings of the start, with the changes of apply.
func (h *Host) ConfigInForce() *config.Config { return cmp.Or(h.State().ConfigInForce(), h.Config) }

// TablesNow returns the captured tables as the source's catalog has them, and then the last registered definitions of
// all tables. These may be older, and include tables that no longer exist.
func (h *Host) TablesNow() []*row.Schema {
	return append(h.State().CapturedTables(), h.Registry.Tables()...)
}

// State is what is deployed at one moment. It is immutable, and its methods do no I/O.
type State interface {
	// ConfigInForce returns the settings of the start, with the wanted ones of objects. It returns nil until the
	// objects are opened.
	ConfigInForce() *config.Config
	// HasView reports whether a view with this name is configured, or still has projectors.
	HasView(name string) bool
	// ProjectorStatus returns the status of a view's projector on any node, or the zero value.
	ProjectorStatus(name string) projectors.Status
	// CompiledView returns the view that is to be in a sink, and the one that readers see there. Each may be nil. served
	// may be outdated if another node runs the projector.
	CompiledView(name, sink string) (wanted, served *views.View)

	// CapturedTables returns the captured tables, in the order of their OIDs.
	CapturedTables() []*row.Schema
	// FoldTables returns the tables of folds.
	FoldTables() []*row.Schema
	// UsableTables returns the captured tables and those of folds.
	UsableTables() []*row.Schema
	// HasTables reports whether all of some tables are captured.
	HasTables([]*row.Schema) bool
	// TableProblem returns why the rows of a captured table cannot be relied on now, or "".
	TableProblem(*row.Schema) string

	// ObjectStatus returns the zero value for an unknown name.
	ObjectStatus(name string) ObjectStatus
	// DescribeObjects returns the objects that are open or kept, without their backlogs.
	DescribeObjects() []plan.Object
	// InstanceValues returns Instance.Value of each open object, in the order of their names.
	InstanceValues() []any
}

// ObjectStatus describes one object of a State.
type ObjectStatus struct {
	Open    *plan.Object // the definition of the open instance; nil if no instance is open
	Target  *Definition  // as the last apply has configured it; nil unless Wanted
	Wanted  bool         // it is configured
	Current bool         // the open instance has the wanted definition
	Kept    bool         // it was removed, and its data stays
}
