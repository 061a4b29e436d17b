package engine

import (
	"context"

	"github.com/lanternist/lanternist/row"
)

// reconciler makes a running deployment reach the target in its state. It starts nothing for a reason that is not in
// the state, the sinks or a request. So after a crash, an interrupted step is simply due again.
type reconciler struct {
	*Deployment
	tables capturedTables
}

// capturedTables adds and removes captured tables. ingest.Tables implements it.
type capturedTables interface {
	Names() []string
	Add(ctx context.Context, names []string) ([]*row.Schema, error)
	Remove(ctx context.Context, names []string) error
	Forget(ctx context.Context, oid uint32) error
	Look()
}
