package main

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

// queryClients is the number of concurrent clients when the maximum rate is measured.
const queryClients = 8

// ask runs clients that each send one request after the other, for the time of the option -traffic. n counts the
// requests. request returns the time to count, because it may also do work that is not measured.
func (r *round) ask(ctx context.Context, clients int, request func(ctx context.Context, n int) (time.Duration, error)) (p phase, err error) {
	began := time.Now()
	var mu sync.Mutex
	var all []time.Duration
	g, ctx := errgroup.WithContext(ctx)
	for client := range clients {
		g.Go(func() error {
			var mine []time.Duration
			for n := client; len(mine) == 0 || time.Since(began) < r.options.traffic; n += clients {
				took, err := request(ctx, n)
				if err != nil {
					return err
				}
				mine = append(mine, took)
			}
			mu.Lock()
			defer mu.Unlock()
			all = append(all, mine...)
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return p, err
	}
	return phase{Seconds: time.Since(began).Seconds(), Operations: len(all), Latency: latencyOf(all)}, nil
}

// timed returns how long a request took.
func timed(request func() error) (time.Duration, error) {
	began := time.Now()
	err := request()
	return time.Since(began), err
}
