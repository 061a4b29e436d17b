package projectors

import (
	"context"
	"fmt"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
)

// errReloaded is the errCannotFollow of a generation with a table that is or was loaded again.
var errReloaded = fmt.Errorf("%w", errCannotFollow)

var errLoading = fmt.Errorf("a table is being loaded again: %w", errReloaded)

// stillLoaded returns an error if a table of the generation is being loaded again, or was loaded again after the
// updater's last whole round. A load sends no events, and can end before it is noticed. For a live generation, a load
// suspends tenants instead, and the only error is errPaused during a pause.
//
// Call it after reading the mirror's progress and before moving the watermark there. Then no checkpoint claims changes
// that only the load brought.
func (u *updater) stillLoaded() error {
	if u.live && len(u.set.paused()) > 0 {
		return errPaused
	}
	if u.live {
		u.suspendUnready()
		return nil
	}
	if err := u.checkRows(); err != nil {
		return err
	}
	for _, oid := range u.neededTables() {
		state, _, err := u.set.mirror.LoadState(oid)
		if err != nil {
			return err
		}
		if state.LoadedAt > u.mark.LSN {
			return fmt.Errorf("a table was loaded again, as of %s, after %s: %w", state.LoadedAt, u.mark.LSN, errReloaded)
		}
	}
	return nil
}

// loadedAt returns the lowest LSN that a snapshot taken after the call can have. A table is complete only when the
// stream has reached the snapshot that it was loaded from. After a start, the mirror's progress may be behind that
// until a new event arrives.
func (u *updater) loadedAt() (lsn pglogrepl.LSN, err error) {
	for _, oid := range u.neededTables() {
		state, _, err := u.set.mirror.LoadState(oid)
		if err != nil {
			return 0, err
		}
		lsn = max(lsn, state.LoadedAt)
	}
	return lsn, nil
}

// awaitMirror waits until the mirror of a node that follows the journal has reached the checkpoint of the live
// generation. The view's former holder may have been ahead of this node, and may have had a newer load. It does not
// wait for a checkpoint that the journal does not have.
func (gs *generationSet) awaitMirror(ctx context.Context, cp sink.Checkpoint) error {
	if !gs.journal.Follows() || cp.JournalID != gs.journalID {
		return nil
	}
	offset, lsn := max(cp.Offset, cp.Round), pglogrepl.LSN(0)
	if live, ok := gs.inventory.live(); ok && gs.sameHistory(live.info.Epoch) {
		lsn = gs.promised(live.info, cp).LSN
	}
	if offset > gs.journal.Head().Offset {
		var end uint64
		err := gs.repeat(ctx, "read journal", func() (err error) {
			end, err = gs.journal.End(ctx)
			return err
		})
		if err != nil || offset.Sequence() > end {
			return err
		}
	}
	return broadcast.Until(ctx, gs.mirror.Progress, func(at mirror.Progress) bool { return at.Offset >= offset && at.LSN >= lsn })
}
