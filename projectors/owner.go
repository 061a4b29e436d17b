package projectors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// watchEvery is how often a runner that follows its generation asks the sink whether that is still the live one.
const watchEvery = 10 * time.Second

// ErrForeign in the chain of an error means that the live generation belongs to another deployment.
var ErrForeign = errors.New("another deployment writes this view in the same place")

// separatingSettings has, by sink, the setting that keeps two deployments apart.
var separatingSettings = map[string]string{"search": "elasticsearch.prefix", "cache": "redis.prefix", "postgres": "postgres.schema"}

// Owned returns a fatal error with ErrForeign if the live generation of a view belongs to another deployment. Two
// deployments that write under the same names would replace each other's documents for ever. deployments is
// Config.Deployments.
func Owned(live sink.Info, view, sinkName string, deployments []string) error {
	if live.Deployment == "" || len(deployments) == 0 || slices.Contains(deployments, live.Deployment) {
		return nil
	}
	hint := fmt.Sprintf("give one of the two another %s and start it again, or, when the other is gone for good: lanternist rebuild %s",
		cmp.Or(separatingSettings[sinkName], "prefix"), view)
	if sinkName == "postgres" {
		hint = "if a dump has brought the view here, stop the daemon and run: lanternist remove --copies; otherwise " + hint
	}
	return sink.Fatalf(hint, "generation %d, made %s, belongs to deployment %s, this is %s: %w",
		live.Number, live.Created.Format(time.RFC3339), live.Deployment, deployments[0], ErrForeign)
}

func (gs *generationSet) owned(live sink.Info) error {
	return Owned(live, gs.wanted.Load().View.Name(), gs.cfg.Sink, gs.cfg.Deployments)
}

// sameHistory reports whether everything in a generation of an epoch belongs to the source's history.
func (p *projector) sameHistory(epoch string) bool {
	_, earlier := p.cfg.Epochs[epoch]
	return epoch == p.cfg.Epoch || earlier
}

// promised returns the watermark of a checkpoint as a position of the present epoch. For a checkpoint of an earlier
// epoch, it is capped at the position where the source left that epoch.
func (p *projector) promised(live sink.Info, cp sink.Checkpoint) mirror.Progress {
	promise := watermarkOf(cp)
	if left, earlier := p.cfg.Epochs[live.Epoch]; earlier && live.Epoch != p.cfg.Epoch {
		promise.LSN = min(promise.LSN, left)
	}
	return promise
}

// beforeGap returns an error if changes are missing in the journal after a checkpoint.
func (p *projector) beforeGap(cp sink.Checkpoint) error {
	if cp.Offset < p.cfg.Gap {
		return errBuild{fmt.Sprintf("has its checkpoint at %s, before the gap in the journal at %s", cp.Offset, p.cfg.Gap)}
	}
	return nil
}

// beforeRestore returns an errBuild if the journal was restored from a backup that is older than a checkpoint. At first
// such a checkpoint is beyond the journal's end. Once the journal has grown past it, the checkpoint's LSN is before the
// last gap while its offset is not. A gap that only the archive has is ignored.
func (p *projector) beforeRestore(ctx context.Context, cp sink.Checkpoint) error {
	if cp.JournalID != p.journalID {
		return nil
	}
	gap, err := p.cfg.Gap, p.beyondEnd(cp)
	if err != nil && p.cfg.MayBeBackup {
		return errors.New("the live generation " + err.Error() + "; its documents stay until the source answers and the gap is accepted")
	}
	if err != nil || cp.Repaired >= gap || cp.Offset < gap {
		return err
	}
	var resumed pglogrepl.LSN
	err = p.repeat(ctx, "read journal", func() error {
		if gap.Sequence() < p.journal.Retained() {
			return nil
		}
		batch, err := p.journal.Read(ctx, gap.Sequence())
		if errors.Is(err, journal.ErrTrimmed) {
			return nil
		}
		if err == nil && len(batch.Parts) > 0 {
			resumed = batch.Parts[len(batch.Parts)-1].CommitLSN
		}
		return err
	})
	if err == nil && cp.LSN < resumed {
		return errBuild{fmt.Sprintf("has its checkpoint %s at %s, before the gap at %s: the journal is an older copy", cp.Offset, cp.LSN, resumed)}
	}
	return err
}

// reinstate promotes the last live generation again if its alias or pointer was removed but not its documents. It
// returns the live generation; its number is 0 if none can be promoted.
func (gs *generationSet) reinstate(ctx context.Context, infos []sink.Info) (sink.Info, error) {
	var found sink.Info
	var at sink.Checkpoint
	for _, info := range infos {
		if gs.owned(info) != nil || !gs.sameHistory(info.Epoch) {
			continue
		}
		_, cp, has, err := gs.look(ctx, gs.wanted.Load(), info.Number)
		if ctx.Err() != nil {
			return sink.Info{}, context.Cause(ctx)
		}
		if err != nil || !has || !cp.Served || gs.holds(cp) != nil || gs.beforeGap(cp) != nil {
			continue // it is examined again later, and then removed or kept
		}
		if found.Number == 0 || cp.Offset >= at.Offset {
			found, at = info, cp
		}
	}
	if found.Number == 0 {
		return found, nil
	}
	gs.log.Warn("no generation is live; the last one that was is promoted again", "generation", found.Number)
	err := gs.askConfirmed(ctx, fmt.Sprintf("promote generation %d again", found.Number), func() error {
		return gs.wanted.Load().Store.Promote(ctx, found.Number)
	})
	found.Live = err == nil
	return found, err
}

// errNotLive means that readers are no longer sent to the generation that is followed, and that this process did not
// change it.
var errNotLive = errors.New("generation is not the live one any more")

// stillLive checks that the followed generation is still live in the sink, and has the saved checkpoint. It returns nil
// if listing the generations fails without a fatal error; the next write will reveal any problem.
func (u *updater) stillLive(ctx context.Context) error {
	infos, err := u.set.wanted.Load().Store.Generations(ctx)
	if err != nil {
		if sink.Class(err) == sink.Fatal {
			return err
		}
		return nil
	}
	live := liveOf(infos)
	if err := u.set.owned(live); err != nil {
		return err
	}
	if live.Number != u.info.Number || !live.Created.Equal(u.info.Created) {
		return fmt.Errorf("generation %d: %w (live is %d)", u.info.Number, errNotLive, live.Number)
	}
	return u.recheck(ctx)
}
