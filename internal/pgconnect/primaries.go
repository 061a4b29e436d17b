package pgconnect

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// Primaries returns one address for each server of the URL that accepts writes. It leaves out hosts that do not answer,
// and returns nil without connecting if the URL has one host.
func (c *Config) Primaries(ctx context.Context) (primaries []string) {
	addresses := Addresses(&c.Config)
	if len(addresses) == 1 {
		return nil
	}
	starts := make([]time.Time, len(addresses))
	var asking sync.WaitGroup
	for i, address := range addresses {
		asking.Go(func() {
			if started, err := c.Only(address).primaryStart(ctx); err == nil {
				starts[i] = started
			}
		})
	}
	asking.Wait()
	for i, started := range starts {
		if !started.IsZero() && !slices.ContainsFunc(starts[:i], started.Equal) { // two addresses may lead to one server
			primaries = append(primaries, addresses[i])
		}
	}
	return primaries
}

// primaryStart returns when the server has started. It fails for a standby.
func (c *Config) primaryStart(ctx context.Context) (started time.Time, err error) {
	conn, err := c.Connect(ctx)
	if err != nil {
		return started, err
	}
	err = conn.QueryRow(ctx, `SELECT pg_catalog.pg_postmaster_start_time() WHERE NOT pg_catalog.pg_is_in_recovery()`).Scan(&started)
	return started, errors.Join(err, conn.Close(ctx))
}
