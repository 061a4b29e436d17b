package engine

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/lanternist/lanternist/backoff"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/stream"
)

// serveStream calls serve for a projector of events until the context ends. After a fatal error it returns, or waits and
// tries again, as configured. The status of the projector has the error.
func (h *host) serveStream(ctx context.Context, projector string, serve func(context.Context) error) {
	policy := cmp.Or(h.state.get().config, h.cfg).Projectors.Policy(projector)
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

// dropUnusable removes the checkpoint of a projector of events if it is damaged, or if this journal does not have the
// events that follow it. It reports whether it did. The projector should then begin with the journal's oldest event.
func (h *host) dropUnusable(ctx context.Context, projector string) (dropped bool, err error) {
	cp, found, err := stream.LoadCheckpoint(ctx, h.Control, projector)
	if projectors.Class(err) == projectors.Fatal { // it cannot be decoded
		h.log.Warn("projector continues with the oldest event of the journal", "projector", projector, "error", err)
		return true, stream.Forget(ctx, h.Control, projector)
	}
	if err != nil || !found {
		return false, err
	}
	if usable, err := h.canContinue(cp); err != nil || usable {
		return false, err
	}
	h.log.Warn("projector continues with the oldest event of the journal", "projector", projector, "checkpoint", cp.Offset, "journal", cp.JournalID)
	return true, stream.Forget(ctx, h.Control, projector)
}

// canContinue reports whether the journal has the events that follow a checkpoint.
func (h *host) canContinue(cp stream.Checkpoint) (bool, error) {
	missing := h.Journal.Retains(cp.Offset + 1)
	if missing != nil && !errors.Is(missing, journal.ErrTrimmed) {
		return false, missing
	}
	return cp.JournalID == h.Journal.Identity() && cp.Offset <= h.Journal.Head().Offset && missing == nil, nil
}

// beginAfter gives a projector of events that has no checkpoint one at an offset.
func (h *host) beginAfter(ctx context.Context, projector string, after event.Offset) error {
	_, found, err := stream.LoadCheckpoint(ctx, h.Control, projector)
	if err != nil || found {
		return err
	}
	h.log.Info("projector begins", "projector", projector, "at", stream.End().String(), "after", after)
	return h.putStreamCheckpoint(ctx, projector, after)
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

// storedStreams returns the projectors of events with a prefix that have a checkpoint.
func (h *host) storedStreams(ctx context.Context, prefix string) (names []string, err error) {
	err = control.ListKeys(ctx, h.Control, streamCheckpoints+prefix, func(key string) error {
		names = append(names, strings.TrimPrefix(key, streamCheckpoints))
		return nil
	})
	return names, err
}
