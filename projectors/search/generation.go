package search

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// Generation is one index. It implements sink.Generation.
type Generation struct {
	store *Store
	names generationNames
	term  uint64 // of its writes; 0 without a cluster
}

// newWrite returns a write of documents to the generation.
func (g *Generation) newWrite(version event.Offset, docs []views.Document) *write {
	w := &write{client: g.store.client, target: g.names.writer, docs: docs, tail: appendTail(nil, version)}
	w.storesIDs, w.terms, w.keys = g.store.storesIDs, g.store.terms, g.store.keys
	w.ranks, w.companions = g.store.ranksOf(g.names.index), g.store.companions
	if g.term != 0 {
		w.fenced = g
	}
	return w
}

// checkpointID is the id of the checkpoint document. No document of a view has it: Postgres text has no zero byte.
const checkpointID = "\x00checkpoint"

// checkpointField holds the checkpoint, as an object that is kept and not indexed.
const checkpointField = "lanternist_checkpoint"

// hideCheckpoint returns the filter of the aliases.
func hideCheckpoint() map[string]any {
	return map[string]any{"bool": map[string]any{"must_not": map[string]any{"ids": map[string]any{"values": []string{checkpointID}}}}}
}

// storedCheckpoint is the checkpoint document.
type storedCheckpoint struct {
	Checkpoint *sink.Checkpoint `json:"lanternist_checkpoint"`
}

// Checkpoint implements sink.Generation. It reads what was saved last, refreshed or not.
func (g *Generation) Checkpoint(ctx context.Context) (sink.Checkpoint, bool, error) {
	doc, err := g.store.client.get(ctx, g.names.writer, checkpointID)
	if err != nil {
		return sink.Checkpoint{}, false, fmt.Errorf("read checkpoint of %s: %w", g.names.index, g.explain(ctx, classify(err)))
	}
	if !doc.Found {
		return sink.Checkpoint{}, false, nil
	}
	var stored storedCheckpoint
	if err := jsonrecord.Decode(doc.Source, jsonrecord.First, &stored); err != nil || stored.Checkpoint == nil {
		return sink.Checkpoint{}, false, sink.Fatalf("rebuild the view",
			"checkpoint of %s cannot be read: %.200s", g.names.index, doc.Source)
	}
	return *stored.Checkpoint, true, nil
}

// SaveCheckpoint implements sink.Generation. Like a document, a checkpoint with a smaller offset than the one
// saved changes nothing.
func (g *Generation) SaveCheckpoint(ctx context.Context, cp sink.Checkpoint) error {
	body, err := json.Marshal(storedCheckpoint{Checkpoint: &cp})
	if err != nil {
		return fmt.Errorf("encode checkpoint: %w", err)
	}
	failures, err := g.Write(ctx, cp.Offset, []views.Document{{ID: checkpointID, Body: body}})
	if err == nil && len(failures) > 0 {
		err = failures[0].Err
	}
	if err != nil {
		return fmt.Errorf("save checkpoint of %s: %w", g.names.index, err)
	}
	return nil
}

// stored is a document as returned by a get by id.
type stored struct {
	ID      string          `json:"_id"`
	Index   string          `json:"_index"`
	Version event.Offset    `json:"_version"`
	Found   bool            `json:"found"`
	Source  json.RawMessage `json:"_source"`
	Error   *cause          `json:"error"`
}

// failure returns the error that the answer has instead of the document, or nil.
func (d *stored) failure() error {
	if d.Error == nil {
		return nil
	}
	status := http.StatusServiceUnavailable
	if d.Error.Type == "index_not_found_exception" {
		status = http.StatusNotFound
	}
	return &statusError{status: status, kind: d.Error.Type, reason: d.Error.text()}
}
