package search

import (
	"cmp"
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
	home  string // see indexState.home
	*session
}

// newWrite returns a write of documents to the generation.
func (g *Generation) newWrite(version event.Offset, docs []views.Document) *write {
	w := &write{client: g.store.client, generation: g, target: g.names.writer, docs: docs, tail: appendTail(nil, version)}
	w.storesIDs, w.terms, w.keys = g.store.storesIDs, g.store.terms, g.store.keys
	w.ranks, w.companions = g.store.ranksOf(g.names.index), g.store.companions
	return w
}

// checkpointID is the id of the checkpoint document. No document of a view has it: Postgres text has no zero byte.
const checkpointID = "\x00checkpoint"

// checkpointField holds the checkpoint and the marks of writes, as an object that is kept and not indexed.
const checkpointField = "lanternist_checkpoint"

// hideCheckpoint returns the filter of the aliases.
func hideCheckpoint() map[string]any {
	return map[string]any{"bool": map[string]any{"must_not": map[string]any{"ids": map[string]any{"values": []string{checkpointID}}}}}
}

// record is the content of checkpointField. Earlier versions have stored only the checkpoint.
type record struct {
	*sink.Checkpoint        // nil if none was saved
	Basis            *basis `json:"basis,omitempty"`
	Writes           cells  `json:"writes,omitempty"`
}

// basis lists the writes that a checkpoint covers. The checkpoint is valid only if the index has them all.
type basis struct {
	Session uint64 `json:"session"`
	Marks   []mark `json:"marks"` // of the requests that the checkpoint covers
	Home    string `json:"home"`
}

// record decodes the checkpoint document. That of a missing one is empty.
func (d *stored) record() (*record, error) {
	var doc struct {
		Record record `json:"lanternist_checkpoint"`
	}
	if d.Source != nil && jsonrecord.Decode(d.Source, jsonrecord.First, &doc) != nil {
		return nil, sink.Fatalf("rebuild the view", "checkpoint of %s cannot be read: %.200s", d.Index, d.Source)
	}
	return &doc.Record, nil
}

// readRecord reads the checkpoint document of an index or alias, refreshed or not.
func (c *Client) readRecord(ctx context.Context, name string) (*record, error) {
	docs, err := c.getAll(ctx, name, []string{checkpointID})
	if err != nil {
		return nil, fmt.Errorf("read checkpoint of %s: %w", name, classify(err))
	}
	return docs[0].record()
}

func (r *record) checkpoint() sink.Checkpoint { return *cmp.Or(r.Checkpoint, &sink.Checkpoint{}) }

func (r *record) offset() event.Offset { return r.checkpoint().Offset }

// coversDocuments reports whether there is a checkpoint that the documents are not behind. They may be behind if it was
// saved just after the index had gone back, or if several shards were copied, each at its own time.
func (r *record) coversDocuments(home string) bool {
	b := r.Basis
	if b == nil {
		return r.Checkpoint != nil
	}
	continued := r.Writes.newest() > b.Session // by a session that has checked it
	return (home == "" || home == b.Home) && (continued || r.Writes.have(b.Marks, b.Session))
}

// check reads the checkpoint document. It returns sink.ErrLost if that lacks a mark of the session.
func (g *Generation) check(ctx context.Context) (*record, error) {
	expected := g.Writes.expected()
	r, err := g.store.client.readRecord(ctx, g.names.writer)
	if err == nil && (g.Err() != nil || !g.Writes.foundIn(r, expected)) {
		err = fmt.Errorf("index %s: %w", g.names.index, g.Lose())
	}
	return r, g.explain(ctx, err)
}

// Checkpoint implements sink.Generation.
func (g *Generation) Checkpoint(ctx context.Context) (sink.Checkpoint, bool, error) {
	r, err := g.check(ctx)
	if err != nil {
		return sink.Checkpoint{}, false, err
	}
	covers := r.coversDocuments(g.home)
	if covers {
		g.Reach(r.checkpoint())
	}
	return r.checkpoint(), covers, nil
}

// SaveCheckpoint implements sink.Generation. It first checks the marks, so that an index that has gone back nearly always
// keeps its own checkpoint, and needs no rebuild. A checkpoint with a smaller offset than that one changes nothing.
func (g *Generation) SaveCheckpoint(ctx context.Context, cp sink.Checkpoint) error {
	if r, err := g.check(ctx); err != nil || cp.Offset < r.offset() {
		return err
	}
	g.Sending(cp.Offset)
	w := g.newWrite(cp.Offset, nil)
	w.checkpoint = &cp
	_, out, err := w.send(ctx, &chunk{})
	if err = cmp.Or(err, out.refused); err != nil {
		return fmt.Errorf("save checkpoint of %s: %w", g.names.index, g.explain(ctx, err))
	}
	g.Reach(cp)
	return nil
}

// PeekCheckpoint implements sink.Store.
func (s *Store) PeekCheckpoint(ctx context.Context, number int) (sink.Checkpoint, bool, error) {
	r, err := s.client.readRecord(ctx, s.names.generation(number).index)
	if err != nil {
		return sink.Checkpoint{}, false, err
	}
	return r.checkpoint(), r.Checkpoint != nil, nil
}

// stored is a document as returned by a get by id.
type stored struct {
	ID      string          `json:"_id"`
	Index   string          `json:"_index"`
	Version event.Offset    `json:"_version"`
	Found   bool            `json:"found"`
	Source  json.RawMessage `json:"_source"`
	Error   *cause          `json:"error"`

	checkpoint *stored // the checkpoint document, if the same request has read it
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
