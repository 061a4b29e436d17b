package verify

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pglogrepl"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/views"
)

// Stored reads the documents of a view from another process than its projectors. It is called from several goroutines.
type Stored interface {
	// Describe waits until all sinks have reached a position, and describes the view. With 0 it does not wait.
	Describe(ctx context.Context, lsn pglogrepl.LSN) (*Description, error)
	// IDs visits the id of every document in a sink.
	IDs(ctx context.Context, sink string, visit func(id string) error) error
	// Get returns what a sink holds under the first of the ids, at least under one. It takes up to 500 ids.
	Get(ctx context.Context, sink string, ids []string) ([]Held, error)
}

// Bounds of Stored.Get.
const (
	batchMax    = 500     // ids
	batchIDs    = 8 << 10 // their bytes; in JSON they may be six times as many
	batchBodies = 4 << 20 // bytes of documents after which no more are read
)

// Description is what a comparison with a query must know of a view.
type Description struct {
	Hash   string         `json:"hash" doc:"Of the definition."`
	Fields []string       `json:"fields" doc:"The members of a document, in their order."`
	ID     views.IDFields `json:"id" doc:"The fields that show the id of a document."`
	Union  bool           `json:"union,omitempty" doc:"A document has only the fields of its branch."`
	Sinks  []SinkState    `json:"sinks"`
}

// SinkState is a sink in a Description.
type SinkState struct {
	Name        string `json:"name"`
	DeadLetters int64  `json:"dead_letters,omitempty"`
}

// Describe returns the Description of the view, without its dead letters. It returns an error if a
// projector is paused or pending.
func (c Comparison) Describe() (*Description, error) {
	d := &Description{Hash: c.View.Hash(), Fields: []string{}, ID: c.View.IDFields(), Union: len(c.View.Branches()) > 0}
	for _, f := range c.View.Fields() {
		d.Fields = append(d.Fields, f.Name)
	}
	for _, s := range c.Sinks {
		if err := waits(s.Projector.Status()); err != nil {
			return nil, err
		}
		d.Sinks = append(d.Sinks, SinkState{Name: s.Name})
	}
	return d, nil
}

// Read returns what the sink holds under the first of the ids. It leaves out the others if the documents are large.
func (s Sink) Read(ctx context.Context, ids []string) ([]Held, error) {
	var all []Held
	size := 0
	for part := range slices.Chunk(ids, workers) {
		held := make([]Held, len(part))
		g, ctx := errgroup.WithContext(ctx)
		for i, id := range part {
			g.Go(func() (err error) {
				held[i], err = s.Documents.Get(ctx, id)
				return err
			})
		}
		if err := g.Wait(); err != nil {
			return nil, fmt.Errorf("read from the %s sink: %w", s.Name, err)
		}
		for _, h := range held {
			all = append(all, h)
			if size += len(h.Body); size >= batchBodies {
				return all, nil
			}
		}
	}
	return all, nil
}
