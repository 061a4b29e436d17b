package demo

import (
	"context"
	"fmt"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/engine"
	"github.com/lanternist/lanternist/internal/engine/sinks"
)

// compareShop waits until every projector has applied all commits. Then it compares every document in every sink with
// one snapshot of the source. Nothing may write to the shop meanwhile.
func compareShop(ctx context.Context, url string, n *engine.Daemon) (shop.Comparison, error) {
	var result shop.Comparison
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return result, fmt.Errorf("connect to the source: %w", err)
	}
	defer conn.Close(context.WithoutCancel(ctx))
	var text string
	if err := conn.QueryRow(ctx, "SELECT pg_current_wal_flush_lsn()::text").Scan(&text); err != nil {
		return result, fmt.Errorf("ask the source for its position: %w", err)
	}
	lsn, err := pglogrepl.ParseLSN(text)
	if err != nil {
		return result, fmt.Errorf("ask the source for its position: %w", err)
	}
	if err := n.WaitApplied(ctx, lsn); err != nil {
		return result, err
	}
	byView := map[string]map[string]shop.Documents{}
	for _, d := range n.Documents() {
		if byView[d.View] == nil {
			byView[d.View] = map[string]shop.Documents{}
		}
		byView[d.View][sinks.Titles[d.Sink]] = d
	}
	err = pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
		result, err = shop.Compare(ctx, tx, byView)
		return err
	})
	return result, err
}
