package main

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// document is a document of a view.
type document struct {
	id, body string
}

// loadDocuments reads the final documents of a view with a query, in order of their ids.
func loadDocuments(ctx context.Context, url, truth string) ([]document, error) {
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	rows, _ := conn.Query(ctx, truth) // CollectRows returns the error
	documents, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (d document, err error) {
		return d, row.Scan(&d.id, &d.body)
	})
	if err != nil {
		return nil, fmt.Errorf("read documents: %w", err)
	}
	return documents, nil
}

// operations returns n documents in the order in which the raw workloads write them: by a stride, and from the
// beginning again if n is larger than their number.
func operations(documents []document, n int) []document {
	stride := strideFor(len(documents))
	list := make([]document, n)
	for i := range list {
		list[i] = documents[i*stride%len(documents)]
	}
	return list
}

// share returns the range of n things that belongs to writer w of many.
func share(n, w, many int) (from, to int) { return n * w / many, n * (w + 1) / many }
