package search

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

var _ sink.Overwriter = (*Generation)(nil)

// Overwrite implements sink.Overwriter. If a person writes or deletes a document without a version, Elasticsearch
// gives it the next version. It does not report the version of a deleted document, so versions are tried in steps that
// double.
func (g *Generation) Overwrite(ctx context.Context, version, last event.Offset, docs []views.Document) ([]sink.Failure, error) {
	g.Sending(version)
	defer g.store.visible.wrote(version)
	var failures []sink.Failure
	index := make([]int, len(docs)) // positions in docs of the documents left
	for i := range index {
		index[i] = i
	}
	left := docs
	for step := event.Offset(1); ; step *= 2 {
		w := g.newWrite(version, left)
		if err := w.run(ctx); err != nil {
			return nil, fmt.Errorf("write %d documents to %s: %w", len(left), g.names.index, err)
		}
		for _, f := range w.failures {
			failures = append(failures, sink.Failure{Index: index[f.Index], Err: f.Err})
		}
		if len(w.newer) == 0 || version >= last {
			return failures, nil
		}
		version = min(version+step, last)
		again, rest := make([]int, len(w.newer)), make([]views.Document, len(w.newer))
		for i, doc := range w.newer {
			again[i], rest[i] = index[doc], left[doc]
		}
		index, left = again, rest
	}
}
