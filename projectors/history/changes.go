package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// Range selects changes: those of the transactions that the moment To has and the moment From does not have.
type Range struct {
	From *asof.Moment // nil: as far back as is known
	To   *asof.Moment // nil: now
	// Until is Page.Next of the page before; 0 for the first one.
	Until event.Offset
	// Limit is how many changes a page has at most. Required.
	Limit int
}

// Change is a transaction that changed the document.
type Change struct {
	event.Transaction
	Offset event.Offset // of the transaction's first event
	// Types are the types of its events that changed rows that the document was made of, each once, in their order.
	Types         []string
	Before, After Document
}

// Page is some changes of a document, the newest first.
type Page struct {
	Changes []Change
	// Next is Range.Until of the next page. It is 0 on the last page.
	Next event.Offset
	// End is why no older changes are known. It is "" if From was reached, or if there is another page.
	End string
	// EndSummary is End as one sentence for people, without positions and the document.
	EndSummary string
}

// Changes returns the changes of a document in a range. It is no error if the older part of the range is not known:
// Page.End has the reason. Its errors are ErrID, ErrOrder, ErrTooFar when the end of the range is too far back,
// asof.ErrFuture and asof.ErrUnavailable.
func (s *Service) Changes(ctx context.Context, v *views.View, id string, r Range) (page *Page, err error) {
	from, to, err := s.ends(ctx, v, r.From, r.To)
	if err != nil {
		return nil, err
	}
	w, err := s.begin(ctx, v, id)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, w.close()) }()
	if r.Until != 0 {
		to.offset = min(to.offset, r.Until)
	}
	err = w.to(ctx, &transaction{}, to.offset)
	if err == nil && r.Until != 0 && w.reached.CommitLSN != 0 { // a caller may name an offset inside a transaction
		if to.offset, err = s.journal.SeekLSN(ctx, w.reached.CommitLSN); err == nil {
			err = w.to(ctx, &transaction{}, to.offset)
		}
	}
	if err != nil {
		return nil, w.explain(to, err)
	}
	after, err := w.compose(ctx)
	if err != nil {
		return nil, w.explain(to, err)
	}
	page = &Page{}
	if err = w.changes(ctx, after, from, r.Limit, page); errors.Is(err, journal.ErrTrimmed) {
		err = io.EOF
	}
	if page.Next == 0 && (err == nil || errors.Is(err, io.EOF)) { // a drop has no event at which the walk would end
		err = cmp.Or(w.checkDrops(*cmp.Or(r.From, &asof.Moment{})), err)
	}
	if page.Next == 0 && (err == nil || errors.Is(err, io.EOF) || errors.Is(err, mirror.ErrNotKnown)) {
		// The changes of a replaced column are null before and after, so the walk has not stopped at them.
		oldest := asof.Moment{Time: w.reached.CommitTime}
		err = cmp.Or(asof.CheckReplacements(ctx, w.mirror, w.journal, w.tenant(), oldest, max(from, w.next)), err)
	}
	page.EndSummary = summarize(err)
	page.End, err = w.end(err)
	return page, err
}

// ends returns the ends of a range. The beginning is 0 if the range has none, or if it is before what the journal has.
func (s *Service) ends(ctx context.Context, v *views.View, from, to *asof.Moment) (event.Offset, place, error) {
	end := now()
	var err error
	if to != nil {
		if end, err = s.locate(ctx, v, *to); err != nil {
			return 0, end, err
		}
	}
	if from == nil {
		return 0, end, nil
	}
	begin, err := s.moments.Locate(ctx, *from)
	if errors.Is(err, journal.ErrTrimmed) {
		return 0, end, nil // the walk begins at the oldest event that is left
	}
	if err == nil && begin > end.offset {
		err = fmt.Errorf("%w: %s comes after %s", ErrOrder, from, to)
	}
	return begin, end, err
}

// changes goes back in time until the page is full or from is reached. after is the document where it begins.
func (w *walk) changes(ctx context.Context, after Document, from event.Offset, limit int, page *Page) error {
	bytes := 0
	for {
		full := len(page.Changes) == limit || bytes > w.cfg.Page
		if full && w.admit == nil && w.at > from {
			page.Next = w.at
			return nil
		}
		tx, err := w.back(ctx, from)
		if tx == nil || err != nil {
			return err
		}
		before, err := w.compose(ctx)
		if err != nil {
			return err
		}
		if !before.same(&after) {
			if err := w.checkBefore(ctx, tx); err != nil {
				return err
			}
			if full { // only now is it known that another visible change follows
				page.Next = page.Changes[len(page.Changes)-1].Offset - 1
				return nil
			}
			page.Changes = append(page.Changes, Change{Transaction: tx.Transaction, Offset: tx.offset, Types: tx.types, Before: before, After: after})
			bytes += len(before.Body) + len(after.Body)
		}
		after = before
	}
}

// back goes back until it has undone a transaction that may have changed the document. It returns nil at the offset
// from, and io.EOF at the beginning of the journal.
func (w *walk) back(ctx context.Context, from event.Offset) (*transaction, error) {
	for tx := new(transaction); ; {
		w.next = w.at
		p, err := w.previous(ctx, from)
		if p == nil {
			w.next = w.at
			return nil, err
		}
		unknown := w.past.Unknown()
		w.past.Before(p.CommitLSN)
		if err = w.checkDrops(asof.Moment{LSN: p.CommitLSN}); err == nil && w.past.Unknown() != unknown {
			_, err = w.composeKnown() // it fails if the document has rows of a table that was loaded then
			unknown = w.past.Unknown()
		}
		if err = cmp.Or(err, w.undo(tx, p)); err != nil {
			return nil, err
		}
		if len(tx.types) == 0 && w.past.Unknown() == unknown {
			continue
		}
		if tx.Transaction, tx.offset, err = w.journal.TransactionOf(ctx, p); err == nil {
			err = w.to(ctx, tx, tx.offset-1)
		}
		slices.Reverse(tx.types)
		return tx, err
	}
}

// checkBefore returns asof.ErrUnavailable if the state before a transaction must not be listed.
// Between a migration and its differences, a state may have rows from before the migration. Those must not grant access.
func (w *walk) checkBefore(ctx context.Context, tx *transaction) error {
	check := asof.CheckReplacements
	if w.admit != nil {
		check = asof.CheckDoubts
	}
	return check(ctx, w.mirror, w.journal, w.tenant(), asof.Moment{Time: tx.CommitTime}, tx.offset-1)
}

// end returns the reason why no older changes are known, if that is what an error means.
func (w *walk) end(err error) (string, error) {
	switch {
	case err == nil:
		return "", nil
	case errors.Is(err, io.EOF):
		return "the journal and its archive begin here", nil
	case errors.Is(err, mirror.ErrNotKnown), errors.Is(err, views.ErrMisfit), errors.Is(err, views.ErrIncomplete), errors.Is(err, asof.ErrUnavailable):
		return err.Error(), nil
	case errors.Is(err, ErrTooFar):
		return fmt.Sprintf("%v; request a range that ends earlier, or make the whole view as of an earlier time with: lanternist rebuild %s --as-of TIME --into NAME",
			err, w.view.Name()), nil
	}
	return "", err
}

// summarize returns Page.EndSummary for the error that ended a walk.
func summarize(err error) string {
	switch {
	case errors.Is(err, io.EOF):
		return "The journal has no older changes."
	case errors.Is(err, mirror.ErrNotKnown), errors.Is(err, views.ErrIncomplete):
		return "Older changes are not known, because a table of the view was loaded or truncated then."
	case errors.Is(err, views.ErrMisfit):
		return "Older changes cannot be shown, because a table of the view had other columns then."
	case errors.Is(err, asof.ErrUnavailable):
		return "Older changes are not known, because a migration has changed a table of the view without events."
	case errors.Is(err, ErrTooFar):
		return "Older changes are too far back for one request. A view as of an earlier moment can show them."
	}
	return ""
}
