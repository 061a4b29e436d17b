package main

import (
	"context"
	"fmt"
)

// document is a document of a view.
type document struct {
	id, body string
}

// loadDocuments reads the final documents of a view with a query, in order of their ids.
func loadDocuments(ctx context.Context, url, truth string) (documents []document, err error) {
	err = eachDocuments(ctx, url, truth, func(some []document) error {
		documents = append(documents, some...)
		return nil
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
