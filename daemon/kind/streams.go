package kind

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
)

// ServeStream calls serve for a projector of events until the context ends. After a fatal error it returns, or waits
// and tries again, as configured. After a refused login it waits for another secret in any case.
// The status of the projector has the error.
func (h *Host) ServeStream(ctx context.Context, projector string, serve func(context.Context) error) {
	policy := h.ConfigInForce().Projectors.Policy(projector)
	waits := backoff.New(backoff.Config{Min: policy.BackoffFirst.D(), Max: policy.BackoffMax.D()})
	for ctx.Err() == nil {
		if err := serve(ctx); sink.Class(err) == sink.Fatal && policy.OnFatal == config.Stop && !secret.AwaitChange(ctx, err) {
			return
		}
		if waits.Wait(ctx) != nil {
			return
		}
	}
}

// DropUnusable removes the checkpoint of a projector of events if it is damaged, or if this journal does not have the
// events that follow it. It reports whether it did. The projector should then begin with the journal's oldest event.
func (h *Host) DropUnusable(ctx context.Context, projector string) (dropped bool, err error) {
	cp, found, err := stream.LoadCheckpoint(ctx, h.Control, projector)
	if sink.Class(err) == sink.Fatal { // it cannot be decoded
		h.Logger.Warn("projector continues with the oldest event of the journal", "projector", projector, "error", err)
		return true, stream.Forget(ctx, h.Control, projector)
	}
	if err != nil || !found {
		return false, err
	}
	if usable, err := h.CanContinue(cp); err != nil || usable {
		return false, err
	}
	h.Logger.Warn("projector continues with the oldest event of the journal", "projector", projector, "checkpoint", cp.Offset, "journal", cp.JournalID)
	return true, stream.Forget(ctx, h.Control, projector)
}

// CanContinue reports whether the journal has the events that follow a checkpoint.
func (h *Host) CanContinue(cp stream.Checkpoint) (bool, error) {
	missing := h.Journal.Retains(cp.Offset + 1)
	if missing != nil && !errors.Is(missing, journal.ErrTrimmed) {
		return false, missing
	}
	return cp.JournalID == h.Journal.Identity() && cp.Offset <= h.Journal.Head().Offset && missing == nil, nil
}

// BeginAfter gives a projector of events that has no checkpoint one at an offset.
func (h *Host) BeginAfter(ctx context.Context, projector string, after event.Offset) error {
	_, found, err := stream.LoadCheckpoint(ctx, h.Control, projector)
	if err != nil || found {
		return err
	}
	h.Logger.Info("projector begins", "projector", projector, "at", stream.End().String(), "after", after)
	return h.PutStreamCheckpoint(ctx, projector, after)
}

// StreamCheckpoints begins the keys of checkpoints in the control store. The name of the projector follows.
const StreamCheckpoints = "streams/checkpoint/"

// PutStreamCheckpoint makes a projector of events that does not run continue after an offset.
func (h *Host) PutStreamCheckpoint(ctx context.Context, projector string, at event.Offset) error {
	cp := stream.Checkpoint{Offset: at, JournalID: h.Journal.Identity(), Time: time.Now().UTC()}
	return jsonrecord.Write(ctx, h.Control, StreamCheckpoints+projector, cp)
}

// StoredStreams returns the projectors of events with a prefix that have a checkpoint.
func (h *Host) StoredStreams(ctx context.Context, prefix string) (names []string, err error) {
	err = control.ListKeys(ctx, h.Control, StreamCheckpoints+prefix, func(key string) error {
		names = append(names, strings.TrimPrefix(key, StreamCheckpoints))
		return nil
	})
	return names, err
}
