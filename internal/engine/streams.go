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

// serveStream calls serve for a projector of events until the context ends. After a fatal error it returns, or waits and
// tries again, as configured. The status of the projector has the error.
func (h *host) serveStream(ctx context.Context, projector string, serve func(context.Context) error) {
	policy := h.cfg.Projectors.Policy(projector)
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
func (h *host) dropUnusable(ctx context.Context, projector string) (dropped bool, err error) {
	cp, found, err := stream.LoadCheckpoint(ctx, h.Control, projector)
	if err != nil || !found {
		return false, err
	}
	missing := h.Journal.Retains(cp.Offset + 1)
	if missing != nil && !errors.Is(missing, journal.ErrTrimmed) {
		return false, missing
	}
	if cp.JournalID == h.Journal.Identity() && cp.Offset <= h.Journal.Head().Offset && missing == nil {
		return false, nil
	}
	h.log.Warn("projector continues with the oldest event of the journal", "projector", projector, "checkpoint", cp.Offset, "journal", cp.JournalID)
	return true, stream.Forget(ctx, h.Control, projector)
}

// consumerStream returns the configuration of the projector of a relay or a queue. It drops an unusable checkpoint.
func (h *host) consumerStream(ctx context.Context, projector string, c *config.Consumer) (stream.Config, error) {
	policy := h.cfg.Projectors.Policy(projector)
	cfg := stream.Config{
		Name: projector, Source: h.source, Start: stream.End(), MaxAttempts: policy.MaxAttempts, Existing: h.existing[projector],
		Backoff: backoff.Config{Min: policy.BackoffFirst.D(), Max: policy.BackoffMax.D()},
	}
	restarted, err := h.dropUnusable(ctx, projector)
	if err != nil || restarted || h.startedOver || c.From == "beginning" {
		cfg.Start = stream.Beginning()
		return cfg, err
	}
	return cfg, h.beginAtEnd(ctx, projector)
}

// beginAtEnd gives a projector of events that has no checkpoint one at the journal's end. It is called before ingest
// runs. So a new consumer misses no event that is committed once the daemon is ready, even if it starts later.
func (h *host) beginAtEnd(ctx context.Context, projector string) error {
	_, found, err := stream.LoadCheckpoint(ctx, h.Control, projector)
	if err != nil || found {
		return err
	}
	end := h.Journal.Head().Offset
	h.log.Info("projector begins", "projector", projector, "at", stream.End().String(), "after", end)
	return h.putStreamCheckpoint(ctx, projector, end)
}

// streamCheckpoints begins the keys of checkpoints in the control store. The name of the projector follows.
const streamCheckpoints = "streams/checkpoint/"

// putStreamCheckpoint makes a projector of events that does not run continue after an offset.
func (h *host) putStreamCheckpoint(ctx context.Context, projector string, at event.Offset) error {
	value, err := json.Marshal(stream.Checkpoint{Offset: at, JournalID: h.Journal.Identity(), Time: time.Now().UTC()})
	if err != nil {
		return err
	}
	return h.Control.Put(ctx, streamCheckpoints+projector, value)
}

// removedStreams returns the projectors of events with a prefix that have a checkpoint and are no longer configured.
func (h *host) removedStreams(ctx context.Context, prefix string, configured []string) (removed []string, err error) {
	err = h.Control.List(ctx, streamCheckpoints+prefix, func(key string, _ []byte) error {
		if name := strings.TrimPrefix(key, streamCheckpoints); !slices.Contains(configured, name) {
			removed = append(removed, name)
		}
		return nil
	})
	return removed, err
}
