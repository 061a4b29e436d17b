package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
)

// measureCompose measures how many joined documents are composed per second of CPU time. The limit is a query in
// Postgres, which uses one process. Then the same documents are composed from the mirror.
func measureCompose(ctx context.Context, r *round) ([]sample, error) {
	t := task{
		Source: r.database.url, Slot: r.slot("compose"), Dir: filepath.Join(r.dir, "compose"), Subject: orders, Kind: copyTruth,
		Operations: r.options.orders,
	}
	queried, err := r.worker(ctx, "copy", t)
	if err != nil {
		return nil, err
	}
	composed, err := r.worker(ctx, "compose", t)
	if err != nil {
		return nil, err
	}
	const line = "orders compose"
	limit := queried.Phases[0].rawSample(line, "SQL", 1)
	limit.Name, limit.About, limit.Documents = "raw orders query", "the same documents by one query of Postgres, to nothing", 0
	p := composed.Phases[0]
	if p.CPUSeconds > 0 {
		p.Seconds = p.CPUSeconds
	}
	own := p.sample(line, "joined documents per second and core, from the mirror to nowhere")
	own.Sink, own.Apart = line, true
	return []sample{limit, own}, nil
}

// compose loads the tables and composes every document from a snapshot of the mirror, as a rebuild does. The sink drops
// the documents.
func compose(ctx context.Context, t task, p *path) (r report, err error) {
	view, err := t.Subject.compile(sinkRedis, p.tables)
	if err != nil {
		return r, err
	}
	if err := p.mirror.EnsureIndexes(ctx, view.Indexes()); err != nil {
		return r, err
	}
	if err := p.load(ctx); err != nil {
		return r, err
	}
	snapshot, err := p.mirror.Snapshot(ctx)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	cfg, letters, err := p.projectors(ctx)
	if err != nil {
		return r, err
	}
	cfg.Name = t.Subject.Name + ".nowhere"
	return timeWorker(t.Operations, func() error {
		filled, err := projectors.Fill(ctx, cfg, view, &discardStore{}, snapshot, sink.Checkpoint{JournalID: p.journal.Identity()}, p.journal, letters, p.log, nil)
		if err == nil && filled.Documents != int64(t.Operations) {
			return fmt.Errorf("composed %d documents, want %d", filled.Documents, t.Operations)
		}
		return err
	})
}
