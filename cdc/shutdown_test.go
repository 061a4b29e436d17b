package cdc_test

import (
	"context"
	"errors"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/internal/testing/faults"
	"github.com/lanternist/lanternist/internal/testing/testplan"
)

// TestFaultShutdownDuringDelivery stops the server while a delivery waits for its restart.
func TestFaultShutdownDuringDelivery(t *testing.T) {
	testplan.Subject(t, "faults-source")
	faults.Cause(t, faults.Fault{
		ID: "source-shutdown-during-delivery", Area: "Source",
		Fault:   "The source shuts down while a delivery waits for its restart",
		Promise: "The shutdown ends, and the next transaction arrives after the restart.",
		Answer:  "nothing: the reader disconnects, and connects again",
	})
	server := devstack.PostgresServer(t, devstack.PostgresOptions{})
	s := newSource(t, server.Database(), plainTable)
	s.cfg.LeaveAtShutdown = true
	s.setup()
	reader, err := cdc.NewReader(s.cfg, &registrar{}, testLog(t))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	blocked, restarted, ended := make(chan struct{}), make(chan struct{}), make(chan error, 1)
	go func() {
		seen := 0
		ended <- reader.Run(ctx, cdc.Start{}, func(ctx context.Context, d *cdc.Delivery) error {
			if seen += len(d.Transactions); seen > 1 {
				return errStop
			}
			if len(d.Transactions) > 0 {
				close(blocked)
				select {
				case <-restarted:
				case <-ctx.Done():
				}
			}
			return nil
		})
	}()
	s.Exec(`INSERT INTO t VALUES (1, 'a')`)
	<-blocked
	if err := errors.Join(server.Stop(ctx), server.Start(ctx)); err != nil {
		t.Fatal(err)
	}
	close(restarted)
	s.Exec(`INSERT INTO t VALUES (2, 'b')`)
	if err := <-ended; !errors.Is(err, errStop) {
		t.Fatalf("the reader has not received the next transaction: %v", err)
	}
}
