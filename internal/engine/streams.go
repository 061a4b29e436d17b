package engine

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/backoff"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/stream"
)

// eventSource returns the source that events name.
func (d *Deployment) eventSource() event.Source {
	return event.Source{SystemID: d.source.SystemID, Database: d.source.Database}
}

// serveStream calls serve for a projector of events until the context ends. After a fatal error it returns, or waits and
// tries again, as configured. The status of the projector has the error.
func (d *Deployment) serveStream(ctx context.Context, projector string, serve func(context.Context) error) {
	policy := d.cfg.Projectors.Policy(projector)
	waits := backoff.New(backoff.Config{Min: policy.BackoffFirst.D(), Max: policy.BackoffMax.D()})
	for ctx.Err() == nil {
		if err := serve(ctx); projectors.Class(err) == projectors.Fatal && policy.OnFatal == config.Stop {
			return
		}
		if waits.Wait(ctx) != nil {
			return
		}
	}
}

// dropUnusable removes the checkpoint of a projector of events if this journal does not have the events that follow it.
// It reports whether it did. The projector should then begin with the oldest event of the journal.
func (d *Deployment) dropUnusable(ctx context.Context, projector string) (dropped bool, err error) {
	cp, found, err := stream.LoadCheckpoint(ctx, d.control, projector)
	if err != nil || !found {
		return false, err
	}
	missing := d.journal.Retains(cp.Offset + 1)
	if missing != nil && !errors.Is(missing, journal.ErrTrimmed) {
		return false, missing
	}
	if cp.JournalID == d.journal.Identity() && cp.Offset <= d.journal.Head().Offset && missing == nil {
		return false, nil
	}
	d.log.Warn("projector continues with the oldest event of the journal", "projector", projector, "checkpoint", cp.Offset, "journal", cp.JournalID)
	return true, stream.Forget(ctx, d.control, projector)
}

// consumerStream returns the configuration of the projector of a relay or a queue. It drops an unusable checkpoint.
func (d *Deployment) consumerStream(ctx context.Context, projector string, c *config.Consumer) (stream.Config, error) {
	policy := d.cfg.Projectors.Policy(projector)
	cfg := stream.Config{
		Name: projector, Source: d.eventSource(), Start: stream.End(), MaxAttempts: policy.MaxAttempts, Existing: d.existing[projector],
		Backoff: backoff.Config{Min: policy.BackoffFirst.D(), Max: policy.BackoffMax.D()},
	}
	restarted, err := d.dropUnusable(ctx, projector)
	if err != nil || restarted || d.startedOver || c.From == "beginning" {
		cfg.Start = stream.Beginning()
		return cfg, err
	}
	return cfg, d.beginAtEnd(ctx, projector)
}

// beginAtEnd gives a projector of events that has no checkpoint one at the journal's end. It is called before ingest
// runs. So a new consumer misses no event that is committed once the daemon is ready, even if it starts later.
func (d *Deployment) beginAtEnd(ctx context.Context, projector string) error {
	_, found, err := stream.LoadCheckpoint(ctx, d.control, projector)
	if err != nil || found {
		return err
	}
	end := d.journal.Head().Offset
	d.log.Info("projector begins", "projector", projector, "at", stream.End().String(), "after", end)
	return d.putStreamCheckpoint(ctx, projector, end)
}

// streamCheckpoints begins the keys of checkpoints in the control store. The name of the projector follows.
const streamCheckpoints = "streams/checkpoint/"

// putStreamCheckpoint makes a projector of events that does not run continue after an offset.
func (d *Deployment) putStreamCheckpoint(ctx context.Context, projector string, at event.Offset) error {
	value, err := json.Marshal(stream.Checkpoint{Offset: at, JournalID: d.journal.Identity(), Time: time.Now().UTC()})
	if err != nil {
		return err
	}
	return d.control.Put(ctx, streamCheckpoints+projector, value)
}

// removedStreams returns the projectors of events with a prefix that have a checkpoint and are no longer configured.
func (d *Deployment) removedStreams(ctx context.Context, prefix string, configured []string) (removed []string, err error) {
	err = d.control.List(ctx, streamCheckpoints+prefix, func(key string, _ []byte) error {
		if name := strings.TrimPrefix(key, streamCheckpoints); !slices.Contains(configured, name) {
			removed = append(removed, name)
		}
		return nil
	})
	return removed, err
}
