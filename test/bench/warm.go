package main

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

const (
	warmPasses  = 16   // over the backlog's table
	warmRequest = 1000 // documents per request, as from the daemon
)

// warm makes Elasticsearch do the work that is measured later: write, replace and delete documents, and merge their
// files. The JVM compiles code for what a server has done so far. The first deletes after a million writes, or the
// first merge, make it discard much of this code. In one measurement, a third of the time was then spent compiling.
func (r *round) warm(ctx context.Context) (err error) {
	rows, err := loadDocuments(ctx, r.database.url, items.Truth)
	if err != nil {
		return err
	}
	t := task{Source: r.database.url, Elasticsearch: r.stack.Elasticsearch(), Prefix: r.prefix + "warm-", Subject: items}
	generation, client, err := openIndex(ctx, t)
	if err != nil {
		return err
	}
	defer func() {
		ctx := context.WithoutCancel(ctx)
		err = errors.Join(err, client.Close(ctx), deleteIndices(ctx, t.Elasticsearch, t.Prefix))
	}()
	documents := make([]views.Document, len(rows))
	for pass := range warmPasses {
		for i, row := range operations(rows, len(rows)) {
			documents[i] = views.Document{ID: row.id, Body: []byte(row.body)}
			if i%backlogCycle == pass%backlogCycle {
				documents[i].Body = nil
			}
		}
		if err := r.warmPass(ctx, generation, event.Offset(pass+1), documents); err != nil {
			return err
		}
		if _, err := fetch(ctx, "refresh", http.MethodPost, t.Elasticsearch+"/"+t.Prefix+"*/_refresh", nil); err != nil {
			return err
		}
	}
	return nil
}

// warmPass writes documents as the daemon does, with several concurrent requests.
func (r *round) warmPass(ctx context.Context, to sink.Generation, version event.Offset, documents []views.Document) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(slices.Max(rawWriters))
	for some := range slices.Chunk(documents, warmRequest) {
		g.Go(func() error {
			failures, err := to.Write(ctx, version, some)
			for _, f := range failures {
				err = errors.Join(err, f.Err)
			}
			return err
		})
	}
	return g.Wait()
}
