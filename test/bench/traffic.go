package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/internal/backoff"
)

// trafficConnections is the largest number of open transactions.
const trafficConnections = 8

// traffic commits transactions at a steady rate. Each begins at its time, even if earlier ones still run. If no
// connection is free, it begins late, and the reported rate is lower.
type traffic struct {
	rate  int             // transactions per second
	count int             // transactions
	until <-chan struct{} // ends the traffic when it is closed; nil: it ends after count
	// commit performs one transaction and returns when its COMMIT has returned. It is called concurrently.
	commit func(ctx context.Context, conn *pgx.Conn, n int) error
}

// run returns when all transactions are committed. It returns their number and how many seconds they took.
func (t traffic) run(ctx context.Context, url string) (count int, seconds float64, err error) {
	connections := make([]*pgx.Conn, trafficConnections)
	for i := range connections {
		conn, err := pgx.Connect(ctx, url)
		if err != nil {
			return 0, 0, err
		}
		defer conn.Close(context.WithoutCancel(ctx))
		connections[i] = conn
	}
	began, committed := time.Now(), atomic.Int64{}
	g, ctx := errgroup.WithContext(ctx)
	for i, conn := range connections {
		g.Go(func() error {
			for n := i; n < t.count; n += len(connections) {
				due := began.Add(time.Duration(n) * time.Second / time.Duration(t.rate))
				if err := backoff.Sleep(ctx, time.Until(due)); err != nil {
					return err
				}
				select {
				case <-t.until:
					return nil
				default:
				}
				if err := t.commit(ctx, conn, n); err != nil {
					return fmt.Errorf("transaction %d: %w", n, err)
				}
				committed.Add(1)
			}
			return nil
		})
	}
	err = g.Wait()
	return int(committed.Load()), time.Since(began).Seconds(), err
}
