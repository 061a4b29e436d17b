package projectors

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views"
)

// noteParked records that a document was parked, so that the next flush withdraws it.
func (w *worker) noteParked(id string) {
	w.parked = append(w.parked, views.Document{ID: id})
	w.updater.endIfUncertain() // the sink may keep a state that observers did not get
}

// withdraw deletes the states of some documents that are older than version. Their letters stay. The deletions use
// version-1, so a write at version wins, whether it comes earlier or later.
func (w *worker) withdraw(ctx context.Context, version event.Offset, deletions []views.Document) error {
	w.withdrawing = true
	defer func() { w.withdrawing = false }()
	return w.write(ctx, max(version, 1)-1, deletions)
}

// withdrawParked withdraws the documents that an earlier updater or a failed piece has parked. It runs between
// rounds. A document whose state is not older than the position is correct, or a coming round writes it.
func (u *updater) withdrawParked(ctx context.Context) error {
	if !u.mustWithdraw() {
		return nil
	}
	w := u.pool.workers[0]
	defer u.pool.resetRetries()
	for after := ""; !u.letters.empty(); {
		deletions, last, err := u.letters.deletions(ctx, after)
		if err == nil {
			err = w.withdraw(ctx, u.position, deletions)
		}
		if err != nil {
			return fmt.Errorf("delete parked documents: %w", err)
		}
		if after = last; last == "" {
			break
		}
	}
	u.withdrawn.Store(true)
	return nil
}

// mustWithdraw reports whether withdrawParked has work.
func (u *updater) mustWithdraw() bool { return !u.withdrawn.Load() }

// withdrawLive is withdrawParked for the live updater. A stalled sink is no error: the next call repeats the work.
func (u *updater) withdrawLive(ctx context.Context) error {
	if err := u.withdrawParked(ctx); !errors.Is(err, errStalled) {
		return err
	}
	return nil
}

// deletions returns deletions for the next page of letters, which begins after the letter with the id after. last is
// the id of the page's last letter, or "" at the end.
func (b letterbox) deletions(ctx context.Context, after string) (deletions []views.Document, last string, err error) {
	next := deadletter.Filter{Projector: b.name, After: after, Limit: b.set.cfg.PieceDocuments, WithStubs: true}
	err = b.set.repeat(ctx, "list dead letters", func() error {
		deletions, last = nil, ""
		return b.set.letters.List(ctx, next, func(l deadletter.Letter) error {
			if last = l.ID; l.Generation == b.generation && l.Class != deadletter.Damaged && l.Class != deadletter.Unembedded {
				deletions = append(deletions, views.Document{ID: l.DocumentID})
			}
			return nil
		})
	})
	return deletions, last, err
}
