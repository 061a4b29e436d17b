package e2e

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/devstack"
)

// small is a shop that loads quickly, but has enough rows for all relations.
var small = shop.Size{Customers: 300, Products: 100, Orders: 500}

// installShop makes an installation of the shop.
func installShop(t *testing.T, o options, size shop.Size) *installation {
	t.Helper()
	o.tables = shop.Tables()
	o.views = map[string][]byte{}
	for table, view := range o.extra {
		o.tables = append(o.tables, table)
		o.views[strings.TrimPrefix(table, "public.")] = []byte(view)
	}
	for _, v := range shop.Views() {
		o.views[v] = shop.Definition(v)
	}
	in := install(t, o)
	conn := in.database.Conn(t.Context())
	defer conn.Close(t.Context())
	if err := shop.Create(t.Context(), conn, size); err != nil {
		t.Fatal(err)
	}
	return in
}

// traffic is the traffic of a shop during a test.
type traffic struct {
	*shop.Traffic
	in   *installation
	stop func()
}

// startTraffic changes the shop until stop is called or the test ends.
func (in *installation) startTraffic(seed uint64, rate int) *traffic {
	in.t.Helper()
	pool, err := pgxpool.New(in.t.Context(), in.database.URL())
	if err != nil {
		in.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	tr := &traffic{Traffic: &shop.Traffic{Pool: pool, Workers: 3, Rate: rate, Seed: seed}, in: in}
	tr.Hold = in.slowDown(ctx)
	ended := make(chan error, 1)
	go func() { ended <- tr.Run(ctx) }()
	stopped := false
	tr.stop = func() {
		in.t.Helper()
		if stopped {
			return
		}
		stopped = true
		defer cancel()
		if !in.t.Failed() {
			devstack.Eventually(in.t, readyWithin, tr.begun)
		}
		cancel()
		if err := <-ended; err != nil && !errors.Is(err, context.Canceled) {
			in.t.Errorf("traffic: %v", err)
		}
		pool.Close()
		c := tr.Counts()
		in.t.Logf("traffic: %d/s at most, %d transactions committed, %d rolled back, %d conflicts", rate, c.Committed, c.RolledBack, c.Conflicts)
	}
	in.t.Cleanup(tr.stop)
	return tr
}

// begun returns an error until a transaction has committed.
func (tr *traffic) begun() error {
	if tr.Counts().Committed == 0 {
		return errors.New("there was no traffic")
	}
	return nil
}

const (
	busyLag  = time.Second            // the daemon is overloaded if a view is further behind
	busyHold = 500 * time.Millisecond // how long a transaction then waits
)

// slowDown watches the daemon until ctx ends. The returned function delays traffic while a view is far behind, but
// never stops it. How much a machine can do during other tests is only known then.
func (in *installation) slowDown(ctx context.Context) (hold func(context.Context) error) {
	var behind atomic.Bool
	tick := time.NewTicker(busyHold)
	go func() {
		defer tick.Stop()
		for ctx.Err() == nil {
			var s status
			far := false
			if err := in.get("/v1/status", &s); err == nil { // a daemon that does not answer is not overloaded
				for _, p := range s.Projectors {
					far = far || p.LagSeconds > busyLag.Seconds()
				}
			}
			behind.Store(far)
			select {
			case <-tick.C:
			case <-ctx.Done():
			}
		}
	}()
	return func(ctx context.Context) error {
		if !behind.Load() {
			return nil
		}
		select {
		case <-time.After(busyHold):
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
