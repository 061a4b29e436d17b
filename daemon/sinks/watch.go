package sinks

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors/sink"
)

// How often each sink is pinged, and how long a ping may take. Without pings, an outage would not be noticed while
// nothing is read or written.
const (
	sinkAskEvery = 5 * time.Second
	sinkAskAgain = time.Second // after a failure, until the circuit is open
	sinkAskLimit = 3 * time.Second
)

// Watch pings each sink until ctx ends. The sink's circuit counts the results like the reads of clients.
func (s *Set) Watch(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	for _, one := range s.List() {
		g.Go(func() error { return watchSink(ctx, one.Circuit, one.Ping) })
	}
	<-ctx.Done()
	return g.Wait()
}

func watchSink(ctx context.Context, circuit *sink.Circuit, ask func(context.Context) error) error {
	for {
		wait := sinkAskEvery
		err := circuit.Read(ctx, func() error {
			ctx, cancel := context.WithTimeout(ctx, sinkAskLimit)
			defer cancel()
			return ask(ctx)
		})
		if err != nil && circuit.Status().Reads == sink.CircuitClosed {
			wait = sinkAskAgain
		}
		if err := backoff.Sleep(ctx, wait); err != nil {
			return err
		}
	}
}
