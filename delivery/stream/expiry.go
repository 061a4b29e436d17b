package stream

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
)

// passExpired hands on a gap if the events after a checkpoint are no longer stored, and moves to the oldest event. The
// checkpoint is saved later, so a crash repeats the gap, with the same ID.
func (p *Projector) passExpired(ctx context.Context, from Checkpoint) error {
	j := p.parts.Journal
	var after event.Offset
	if err := p.repeat(ctx, func() (err error) {
		if err = j.Retains(from.Offset + 1); errors.Is(err, journal.ErrTrimmed) {
			after, err = begin(ctx, j, Beginning())
		}
		return lasting(err)
	}); err != nil || after == 0 {
		return err
	}
	now := time.Now().UTC().Truncate(time.Microsecond)
	gap, err := event.NewGap(event.GapInfo{
		Reasons: []string{"events-expired"}, What: []string{fmt.Sprintf("the events after %s expired before %s read them", from.Offset, p.cfg.Name)},
		From: from.LSN.String(), To: j.Head().EndLSN.String(), Accepted: now,
	})
	if err != nil {
		return err
	}
	gap.Offset, gap.Ordinal, gap.Transaction = from.Offset+1, math.MaxUint32, &event.Transaction{CommitLSN: from.LSN, CommitTime: now}
	if _, err := p.deliver(ctx, []event.Event{gap}); err != nil {
		return err
	}
	p.log.Warn("projector continues with the oldest event of the journal, after a gap", "checkpoint", from.Offset)
	p.reached(after, from.LSN)
	return nil
}
