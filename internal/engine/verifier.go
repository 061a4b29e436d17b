package engine

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/lanternist/lanternist/deadletter"
	"github.com/lanternist/lanternist/internal/engine/sinks"
	"github.com/lanternist/lanternist/verify"
)

// verify compares the documents of a view with what they should be.
func (n *Daemon) verify(ctx context.Context, view string, o verify.Options, progress func(verify.Progress)) (*verify.Result, error) {
	c := verify.Comparison{Truth: verify.Mirror{Mirror: n.Mirror}, Ask: n.reader.RequestPosition}
	for _, r := range n.state.get().projectors() {
		if r.view().Name() == view {
			c.View = r.view()
			c.Sinks = append(c.Sinks, n.verifiedSink(r))
		}
	}
	if c.View == nil {
		return nil, fmt.Errorf("there is no view %q", view)
	}
	if o.Against == verify.AgainstSource {
		c.Truth = &verify.Source{
			Config: n.sourceConfig(), View: c.View, Tables: n.state.get().tables.captured(), Schemas: n.Registry, Folds: n.copiedFolds(),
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
		if s.DeadLetters = int64(n.Letters.Count(projector)); s.Reason != "" {
			continue
		}
		if s.Reason, err = n.firstReason(ctx, projector); err != nil {
			return result, err
		}
	}
	return result, nil
}

// firstReason returns the reason of a projector's first dead letter, or "" if it has none.
func (d *Deployment) firstReason(ctx context.Context, projector string) (reason string, err error) {
	if d.Letters.Count(projector) == 0 {
		return "", nil
	}
	err = d.Letters.List(ctx, deadletter.Filter{Projector: projector, Limit: 1}, func(l deadletter.Letter) error {
		reason = l.Reason
		return nil
	})
	if err != nil {
		return "", fmt.Errorf("read the dead letters of %s: %w", projector, err)
	}
	return reason, nil
}

func (n *Daemon) verifiedSink(r *runner) verify.Sink {
	now := r.Definition()
	return verify.Sink{
		Name: r.sink, Projector: r.Runner, Documents: n.sinkDocuments(r.sink, now),
		SharedGet: r.sink == sinks.Search, // search.Store.GetShared
	}
}
