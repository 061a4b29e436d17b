package shop

import (
	"context"

	"github.com/jackc/pgx/v5/pgxpool"
)

// Traffic changes the shop as its users do, and in ways that an application should avoid: inserts, updates, moved
// children, changed primary keys, deletes, large values, transactions of many rows, rollbacks.
type Traffic struct {
	// Pool reaches the shop's database. Its size bounds Workers.
	Pool *pgxpool.Pool
	// Workers that change the shop at once. Default 4.
	Workers int
	// Rate bounds the transactions per second over all workers. Default 0: as fast as the database takes them.
	Rate int
	// Hold is called before each transaction, which begins when Hold returns. An error ends the traffic. Default:
	// none.
	Hold func(context.Context) error
	// Seed of the random choices. The same seed gives the same choices, but not the same interleaving.
	Seed uint64

	loop Loop
}

// Counts are what the traffic has done so far.
type Counts struct {
	Committed  int64            `json:"committed"`   // transactions
	RolledBack int64            `json:"rolled_back"` // on purpose
	Conflicts  int64            `json:"conflicts"`   // lost to another worker (deadlock, row gone), also rolled back
	ByKind     map[string]int64 `json:"by_kind"`
}

// Counts returns the current counts. It may be called at any time.
func (t *Traffic) Counts() Counts { return Counts(t.loop.Counts()) }

// Run changes the shop until ctx ends or a transaction fails unexpectedly, and returns the cause.
func (t *Traffic) Run(ctx context.Context) error {
	return t.loop.Run(ctx, LoopConfig{Pool: t.Pool, Workers: t.Workers, Rate: t.Rate, Hold: t.Hold, Seed: t.Seed}, actions)
}
