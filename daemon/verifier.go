package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/projectors/verify"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/mirror"
)

// verifier compares the views that run on this node with their definitions.
type verifier struct {
	cfg    *config.Config
	log    *slog.Logger
	stores *stores.Stores
	state  *stateStore
	source *capture.Source
	folds  func() *folds.Set
	ask    func(pglogrepl.LSN) // makes the mirror reach a position of the source
}

// comparison returns the comparison of a view's sinks with the mirror.
func (n verifier) comparison(view string) (verify.Comparison, error) {
	c := verify.Comparison{Truth: verify.Mirror{Mirror: n.stores.Mirror}, Mirror: n.stores.Mirror, Ask: n.ask}
	for _, r := range n.state.get().projectors() {
		if r.view().Name() == view {
			c.View = r.view()
			c.Sinks = append(c.Sinks, comparedSink(&n.stores.Sinks, r))
		}
	}
	if c.View == nil {
		return c, fmt.Errorf("there is no view %q", view)
	}
	return c, nil
}

// verify compares the documents of a view with what they should be.
func (n verifier) verify(ctx context.Context, view string, o verify.Options, progress func(verify.Progress)) (*verify.Result, error) {
	c, err := n.comparison(view)
	if err != nil {
		return nil, err
	}
	if o.Against == verify.AgainstSource {
		c.Truth = &verify.Source{
			Config: n.source.Config(), View: c.View, Tables: n.state.get().tables.captured(), Schemas: n.stores.Registry, Folds: n.copiedFolds(),
			Dir: filepath.Join(filepath.Clean(n.cfg.Path(n.cfg.Mirror.Dir))+"-verify", view), Log: n.log,
		}
	}
	result, err := verify.Run(ctx, c, o, progress)
	if err != nil {
		return result, err
	}
	for i := range result.Sinks {
		s := &result.Sinks[i]
		projector := view + "." + s.Sink
		if s.DeadLetters = int64(n.stores.Letters.Count(projector)); s.Reason != "" {
			continue
		}
		if s.Reason, err = firstReason(ctx, n.stores.Letters, projector); err != nil {
			return result, err
		}
	}
	return result, nil
}

// comparedSink returns the live generation of a projector, for a comparison.
func comparedSink(open *sinks.Set, r *runner) verify.Sink {
	return verify.Sink{
		Name: r.sink, Projector: comparedRunner{r.Runner, r.owner.pauses}, Documents: documentsOf(open, r), Congestion: open.Find(r.sink).Congestion,
	}
}

// copiedFolds returns the folds for a verification against the source, by OID. Each has a function that computes it in
// a mirror.
func (n verifier) copiedFolds() map[uint32]verify.Fold {
	made, tables := map[uint32]verify.Fold{}, n.state.get().tables
	events := events.StoreTable(tables.captured())
	for _, s := range tables.ofFolds() {
		if events != nil {
			made[s.OID] = verify.Fold{Of: events.OID, Make: func(ctx context.Context, m *mirror.Mirror) error { return n.folds().Fill(ctx, m, s.OID, events.OID) }}
		}
	}
	return made
}

// firstReason returns the reason of a projector's first dead letter, or "" if it has none.
func firstReason(ctx context.Context, letters *deadletter.Store, projector string) (reason string, err error) {
	if letters.Count(projector) == 0 {
		return "", nil
	}
	err = letters.List(ctx, deadletter.Filter{Projector: projector, Limit: 1}, func(l deadletter.Letter) error {
		reason = l.Reason
		return nil
	})
	if err != nil {
		return "", fmt.Errorf("read the dead letters of %s: %w", projector, err)
	}
	return reason, nil
}
