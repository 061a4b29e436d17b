package eventstore_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/test/devstack"
)

// BenchmarkAppend measures how many events 32 clients append per second, one at a time, and how many rows plain
// INSERTs write to the same table in the same run. A client that has a stream to itself expects the version that
// it left there. Run it with:
//
//	go test ./eventstore -run - -bench Append -benchtime 10000x
func BenchmarkAppend(b *testing.B) {
	for _, c := range []struct {
		name    string
		streams int
	}{{"each its own stream", clients}, {"4 shared streams", 4}, {"one stream", 1}} {
		b.Run(c.name, func(b *testing.B) {
			store, pool := open(b, devstack.Postgres(b), "")
			data := `{"customer": 7, "lines": [{"sku": "a-1", "quantity": 2, "price": "12.50"}], "total": "25.00"}`
			inserts := perSecond(b, func(client int, n int64) error {
				_, err := pool.Exec(b.Context(), `INSERT INTO lanternist.events (stream, version, event_id, type, data) VALUES ($1, $2, gen_random_uuid(), 'order.placed', $3)`,
					fmt.Sprintf("bare-%d", client), n, data)
				return err
			})
			left := make([]int64, clients)
			appends := perSecond(b, func(client int, _ int64) error {
				expected := eventstore.Any
				if c.streams == clients {
					expected = left[client]
				}
				answer, err := store.Append(b.Context(), fmt.Sprintf("order-%d", client%c.streams), expected, event("order.placed", data))
				left[client] = answer.Last
				return err
			})
			b.ReportMetric(inserts, "inserts/s")
			b.ReportMetric(appends, "appends/s")
			b.ReportMetric(appends/inserts, "ratio")
			b.ReportMetric(0, "ns/op")
		})
	}
}

// perSecond makes all clients together call do b.N times, and returns the number of calls per second.
func perSecond(b *testing.B, do func(client int, n int64) error) float64 {
	var begun atomic.Int64
	var group errgroup.Group
	began := time.Now()
	for client := range clients {
		group.Go(func() error {
			for {
				n := begun.Add(1)
				if n > int64(b.N) {
					return nil
				}
				if err := do(client, n); err != nil {
					return err
				}
			}
		})
	}
	if err := group.Wait(); err != nil {
		b.Fatal(err)
	}
	return float64(b.N) / time.Since(began).Seconds()
}
