package engine

import (
	"context"
	"log/slog"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/consumers"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/folds"
	"github.com/lanternist/lanternist/ingest"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/internal/text/embedding/embedder"
	"github.com/lanternist/lanternist/internal/tracing"
	"github.com/lanternist/lanternist/plan"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// host has what the kinds of deployed objects use of a deployment.
type host struct {
	*stores.Stores
	cfg       *config.Config // of the start
	log       *slog.Logger
	version   string // of the program
	contracts *contracts.Registry
	state     *stateStore
	embedders *embedder.Set

	source      event.Source // that events name
	epoch       string       // of the source's history
	deployments []string     // the present and the earlier names of this deployment
	startedOver bool         // this start has begun the journal with a gap, because all earlier state was removed

	// These are nil without a cluster.
	leader   *leadership
	erasures *nodeErasures
	confirm  func(context.Context) error // of the leader's lease

	// These are set when a daemon is created.
	pump       *ingest.Pump
	thisSource func() cdc.Config       // for queries to the known server only
	deployed   func() *plan.Deployment // what is deployed now
	consumers  *consumers.Set
	folds      *folds.Set
	rules      *eventRules
	objects    *objectSet

	// These are opened by one kind, and used by others.
	audit  *auditing // nil without an audit index
	past   *past
	tracer *tracing.Tracer // nil if traces are off
}

// tablesNow returns the captured tables as the source's catalog has them, and then the last registered definitions of
// all tables. These may be older, and include tables that no longer exist.
func (h *host) tablesNow() []*row.Schema {
	return append(h.state.get().tables.captured(), h.Registry.Tables()...)
}
