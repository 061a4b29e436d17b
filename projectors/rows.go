package projectors

import (
	"context"
	"errors"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// rowRound is the state of a round whose documents are each made of one row (views.View.ByRow). The documents are
// composed from the rows in the events, and written with the version of the last event in their piece. Reading the rows
// from the mirror, as for joined documents, would cost several times as much as all other work.
//
// A document may be written several times in a round, once for each piece that has an event of it. No piece ends within
// a transaction, so readers never see a row as it was in the middle of one. If a transaction is too large for a piece,
// or an event does not have the whole row, the round continues with a snapshot.
type rowRound struct {
	begun bool
	of    *event.Event // being processed
	put   func(key []byte, after row.Row) error
}

// row hands the rows of one event to the pool. told is false if a snapshot is needed instead.
func (r *round) row(ctx context.Context, ev *event.Event) (told bool, err error) {
	if !r.rows.begun {
		r.u.pool.beginRows(ctx)
		r.rows.begun, r.rows.put = true, r.put
		if err := r.u.stillLoaded(); err != nil { // the round's end was read before this check
			return false, err
		}
	}
	r.rows.of = ev
	told, err = r.u.def.View.Rows(ev, r.rows.put)
	if errors.Is(err, errNoRoom) {
		return false, nil
	}
	return told, err
}

// put hands one row to the pool.
func (r *round) put(key []byte, after row.Row) error {
	schema := r.rows.of.Schema
	if after == nil {
		schema = nil
	}
	return r.u.pool.put(key, schema, after, r.rows.of.Offset)
}
