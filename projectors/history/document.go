package history

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/store/mirror/copies"
	"github.com/lanternist/lanternist/views"
)

// Document is an earlier state of a document.
type Document struct {
	ID   string
	Body []byte // JSON; nil when there was none
	// Failure is why the document could not be composed from the rows as they were: an expression failed, or the
	// document was too large. The sinks did not get it either. "" if it could be composed.
	Failure string
}

// same reports whether two documents are the same to a reader.
func (d *Document) same(other *Document) bool {
	if (d.Body == nil) != (other.Body == nil) || d.Failure != other.Failure {
		return false
	}
	return d.Body == nil || bytes.Equal(d.Body, other.Body) || jsonscan.Same(d.Body, other.Body)
}

// Past is a document as of a moment.
type Past struct {
	Document
	Offset event.Offset // it reflects every event up to it, and none after it
	// LSN is a position before which the document reflects everything: the moment's own, or that of the last
	// transaction in it.
	LSN pglogrepl.LSN
	// CommitTime is when the last transaction that the document reflects committed; zero if that is not known.
	CommitTime time.Time
}

// At returns a document as of a moment. Its errors are ErrID, ErrTooFar, asof.ErrFuture and asof.ErrUnavailable, which
// has the reason.
func (s *Service) At(ctx context.Context, v *views.View, id string, moment asof.Moment) (past *Past, err error) {
	place, err := s.locate(ctx, v, moment)
	if err != nil {
		return nil, err
	}
	w, err := s.begin(ctx, v, id)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, w.close()) }()
	return w.document(ctx, place)
}

// document goes back to a place and returns the document there.
func (w *walk) document(ctx context.Context, p place) (*Past, error) {
	if p.offset != present {
		if err := cmp.Or(w.checkDrops(p.Moment), asof.CheckDoubts(ctx, w.mirror, w.journal, w.tenant(), p.Moment, p.offset)); err != nil {
			return nil, err
		}
	}
	if at := w.past.Progress(); p.offset > at.Offset && p.LSN == 0 {
		p.offset, p.LSN = at.Offset, at.LSN
	}
	if err := w.to(ctx, &transaction{}, p.offset); err != nil {
		return nil, w.explain(p, err)
	}
	last, err := copies.LastBefore(ctx, w.journal, p.offset)
	if err != nil {
		return nil, err
	}
	past := &Past{LSN: p.LSN, Offset: p.offset}
	if last != nil {
		past.CommitTime = last.CommitTime
		if p.LSN == 0 {
			past.LSN = last.CommitLSN
		}
	}
	if at, by := w.past.Loaded(); p.LSN == 0 && !by.IsZero() && p.Time.After(by) {
		past.LSN = max(past.LSN, at) // nothing was captured between the load and the moment
	}
	w.past.Before(past.LSN)
	if past.Document, err = w.compose(ctx); err != nil {
		return nil, w.explain(p, err)
	}
	return past, nil
}

// explain adds to an error what can be done instead, if the error means that the document of a moment is not known.
func (w *walk) explain(p place, err error) error {
	switch {
	case errors.Is(err, mirror.ErrNotKnown), errors.Is(err, journal.ErrTrimmed), errors.Is(err, views.ErrMisfit), errors.Is(err, views.ErrIncomplete):
		return unavailable(w.view, p.Moment, err)
	case errors.Is(err, ErrTooFar):
		return tooFar(w.view, p.Moment, err)
	}
	return err
}
