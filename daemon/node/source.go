package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/store/cluster"
)

const (
	// recognizeAtStart is how long a start waits for the source. A node can serve reads without it.
	recognizeAtStart = 10 * time.Second
	// recognizeLater limits each further attempt.
	recognizeLater = time.Minute
)

// recognizeSource returns an error if the shared state belongs to another database than the source. The stored nodes are
// then those of another deployment. It returns nil if the source does not answer; the evictor then stays disabled.
func (n *node) recognizeSource(ctx context.Context, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	switch findings, err := n.compareSource(ctx); {
	case err != nil:
		n.log.Debug("source not compared with the shared state, trying again", "error", err) // reach warns of an outage
	case len(findings) > 0:
		return diag.BadInput(fmt.Errorf("%w\nIf the database is a copy, as for staging, do not accept the gap. "+
			"Give the copy an empty state, and its own slot and sinks", findings))
	default:
		n.evictor.enabled.Store(true)
	}
	return nil
}

func (n *node) compareSource(ctx context.Context) (identity.Findings, error) {
	log, err := n.backend.Log(ctx, cluster.ReadOnly)
	if err != nil {
		return nil, err
	}
	findings, err := capture.Recognize(ctx, n.settings.get().cfg, n.settings.store, log)
	return findings, errors.Join(err, log.Close())
}

// awaitSource repeats recognizeSource until the source has answered. It returns its error, or when ctx ends.
func (n *node) awaitSource(ctx context.Context) error {
	for !n.evictor.enabled.Load() && backoff.Sleep(ctx, storedEvery) == nil {
		if err := n.recognizeSource(ctx, recognizeLater); err != nil {
			return err
		}
	}
	<-ctx.Done()
	return context.Cause(ctx)
}
