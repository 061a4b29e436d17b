package engine

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/lanternist/lanternist/verify"
)

// verify compares the documents of a view with what they should be.
func (n *Daemon) verify(ctx context.Context, view string, o verify.Options, progress func(verify.Progress)) (*verify.Result, error) {
	c := verify.Comparison{Truth: verify.Mirror{Mirror: n.mirror}, Ask: n.reader.RequestPosition}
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
			Config: n.sourceConfig(), View: c.View, Tables: n.state.get().tables.captured(), Schemas: n.registry, Folds: n.copiedFolds(),
			Dir: filepath.Join(filepath.Clean(n.cfg.Path(n.cfg.Mirror.Dir))+"-verify", view), Log: n.log,
		}
	}
	return verify.Run(ctx, c, o, progress)
}

func (n *Daemon) verifiedSink(r *runner) verify.Sink {
	now := r.Definition()
	return verify.Sink{
		Name: r.sink, Projector: r.Runner, Documents: n.sinkDocuments(r.sink, now),
		SharedGet: r.sink == SinkSearch, // search.Store.GetShared
	}
}
