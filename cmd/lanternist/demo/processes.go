package demo

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/examples/shop"
)

// The orders that go through the shop's processes. The first ones include a failure at each step.
const (
	firstOrders   = 20
	orderInterval = time.Second
)

// partners runs the services that the shop's processes call, and a webhook that accepts the events of a relay.
type partners struct {
	shop.Partners
	url   string
	close func() error // stops the HTTP services
}

// startPartners starts the HTTP services on a free port. Only with Once do some instances get stuck.
func startPartners(ctx context.Context, o *Options) (*partners, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("start the shop's services: %w", err)
	}
	p := &partners{Failing: 0.1, LeaveOpen: o.Once, Seed: o.Seed, url: "http://" + listener.Addr().String()}
	mux := http.NewServeMux()
	mux.Handle("/", &p.Partners)
	mux.HandleFunc("/fraud", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
	p.close = serve(&http.Server{Handler: mux, ReadHeaderTimeout: time.Minute}, listener)
	return p, nil
}

// alongside submits orders and answers the events of their processes while traffic runs. It returns the first error.
func (p *partners) alongside(ctx context.Context, pool *pgxpool.Pool, api string, traffic func(context.Context) error) error {
	p.Store = eventstore.New(pool)
	// Without the deadline, no connection can time out just before ctx reports its end.
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	g, running := errgroup.WithContext(running)
	g.Go(func() error { return traffic(running) })
	g.Go(func() error { return p.Run(running, api) })
	g.Go(func() error { return p.submit(running) })
	if err := g.Wait(); ctx.Err() == nil {
		return err
	}
	return ctx.Err() // interrupted requests fail with various errors
}

func (p *partners) submit(ctx context.Context) error {
	tick := time.NewTicker(orderInterval)
	defer tick.Stop()
	for next, count := 1, firstOrders; ; next, count = next+count, 1 {
		if err := p.Submit(ctx, int64(next), count); err != nil {
			return err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// writeProcesses writes the definitions of the shop's processes into a new folder.
func writeProcesses(dir string) error {
	errs := []error{os.Mkdir(dir, 0o700)}
	for _, name := range shop.Processes() {
		errs = append(errs, os.WriteFile(filepath.Join(dir, name+".yaml"), shop.Process(name), 0o600))
	}
	return errors.Join(errs...)
}
