package daemon

import (
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/kind/past"
	"github.com/lanternist/lanternist/delivery/audit"
	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/tracing"
	"github.com/lanternist/lanternist/projectors/vectors"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// host is a kind.Host with the parts that only this package uses: the whole state, the cluster, and the open kinds.
type host struct {
	*kind.Host
	version   string // of the program
	state     *stateStore
	embedders *vectors.Set
	leader    *Cluster            // nil without a cluster
	files     []*views.Definition // kind.Target.Views of the start

	// These are set when a daemon is created.
	pump       *ingest.Pump
	thisSource func() cdc.Config       // for queries to the known server only
	deployed   func() *plan.Deployment // what is deployed now
	consumers  *consumers.Set
	folds      *folds.Set
	rules      *events.Rules
	objects    *objectSet

	// These are opened by one kind, and used by others.
	audit  *audit.Index // nil without one
	past   *past.Past
	tracer *tracing.Tracer // nil if traces are off
}

// forKinds returns the present state as kinds see it.
func (s *stateStore) forKinds() kind.State { return s.get() }

// ConfigInForce implements kind.State.
func (s *state) ConfigInForce() *config.Config { return s.config }

// HasView implements kind.State.
func (s *state) HasView(name string) bool {
	v := s.view(name)
	return v.wanted != nil || len(v.projectors) > 0
}

// ProjectorStatus implements kind.State.
func (s *state) ProjectorStatus(name string) (status projectors.Status) {
	if p := s.projector(name); p != nil {
		status = p.Status()
	}
	return status
}

// CompiledView implements kind.State.
func (s *state) CompiledView(name, sink string) (wanted, served *views.View) {
	if p := s.projector(name + "." + sink); p != nil {
		served = p.view()
	}
	return s.view(name).wanted, served
}

// CapturedTables implements kind.State.
func (s *state) CapturedTables() []*row.Schema { return s.tables.captured() }

// FoldTables implements kind.State.
func (s *state) FoldTables() []*row.Schema { return s.tables.ofFolds() }

// UsableTables implements kind.State.
func (s *state) UsableTables() []*row.Schema { return s.tables.usable() }

// HasTables implements kind.State.
func (s *state) HasTables(tables []*row.Schema) bool {
	return !slices.ContainsFunc(tables, func(t *row.Schema) bool { return s.tables.latest[t.OID] == nil })
}

// TableProblem implements kind.State.
func (s *state) TableProblem(t *row.Schema) string {
	if _, ok := s.tables.unconfirmed[t.OID]; ok { // the stream's definition may be older than the loaded rows
		return "the table's definition is being checked"
	}
	return s.tables.problems[t.QualifiedName()]
}

// ObjectStatus implements kind.State.
func (s *state) ObjectStatus(name string) kind.ObjectStatus {
	o := s.object(name)
	status := kind.ObjectStatus{Target: o.wanted, Wanted: o.wanted != nil, Current: o.isCurrent(), Kept: o.intent.Keep}
	if o.open != nil {
		status.Open = &o.open.Definition.Object
	}
	return status
}

// InstanceValues implements kind.State.
func (s *state) InstanceValues() (all []any) {
	for _, o := range s.objects {
		if o.open != nil {
			all = append(all, o.open.Value)
		}
	}
	return all
}
