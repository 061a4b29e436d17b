package projectors

import (
	"context"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// put writes documents to the sink, and passes those of the live generation to its observers.
func (w *worker) put(ctx context.Context, version event.Offset, documents []views.Document) ([]sink.Failure, error) {
	u := w.updater
	if err := w.projector.confirm(ctx); err != nil {
		return nil, err
	}
	w.projector.offers.begin()
	replaces, failures, err := w.send(ctx, version, documents)
	w.projector.offers.end(err)
	switch {
	case !u.live:
	case err == nil:
		w.projector.observers.wrote(version, replaces, documents, failures)
	case sink.Class(err) != sink.Permanent:
		u.uncertain.Store(true)
	}
	return failures, err
}

// send calls the sink, and returns the highest version that the documents replace. If the round has requested it, they
// also overwrite changes by other programs; see Overwriter.
func (w *worker) send(ctx context.Context, version event.Offset, documents []views.Document) (event.Offset, []sink.Failure, error) {
	u := w.updater
	if o, ok := u.generation.(sink.Overwriter); ok && u.pool.last > version && !w.withdrawing {
		failures, err := o.Overwrite(ctx, version, u.pool.last, documents)
		return u.pool.last, failures, err
	}
	if u.live {
		faultpoint.Hit(w.projector.cfg.Name, "write")
		defer faultpoint.Hit(w.projector.cfg.Name, "wrote")
	}
	write := u.generation.Write
	if g, ok := u.generation.(sink.Withdrawer); ok && w.withdrawing {
		write = g.Withdraw
	}
	failures, err := write(ctx, version, documents)
	return version, failures, err
}
