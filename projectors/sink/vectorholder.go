package sink

import "context"

// VectorHolder is implemented by a Generation that stores views.Document.Vector, if its view has an embedding section.
// Write replaces a document's vector and its pending mark together with the document.
type VectorHolder interface {
	// Pending returns at most limit ids of the documents that are marked as pending: those after an id, in the order of
	// their bytes. It reflects every Write that has returned.
	Pending(ctx context.Context, after string, limit int) ([]string, error)
	// ShowWrites blocks until searches see every Write that has returned.
	ShowWrites(ctx context.Context) error
}
