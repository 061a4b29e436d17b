package viewgen_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/viewgen"
	"github.com/lanternist/lanternist/views"
)

// run is one execution of a case, with a mirror of its own.
type run struct {
	source *source
	c      *viewgen.Case
	counts map[string]int // of what was checked
	// tamper changes events before the views get them. It may be nil.
	tamper func(*event.Event)

	dir      string
	mirror   *mirror.Mirror
	sequence uint64
	views    []*follower
	pending  []*event.Event   // the copies have not followed them yet
	history  [][]*event.Event // by transaction
}

// check runs the case. The first line of an error names the kind of the failure.
func (r *run) check(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	if r.dir, err = os.MkdirTemp("", "viewgen"); err != nil {
		return err
	}
	defer func() {
		if p := recover(); p != nil { // the mirror may be locked, so it stays open
			err, r.mirror = fmt.Errorf("panic: %v\n%s", p, debug.Stack()), nil
		}
		if r.mirror != nil {
			err = errors.Join(err, r.close())
		}
		_, _, dropped := r.source.commit(ctx, r.c.Drop())
		err = errors.Join(err, dropped, os.RemoveAll(r.dir))
	}()
	if err := r.start(ctx); err != nil {
		return err
	}
	if err := r.compare(ctx, nil, true); err != nil {
		return fmt.Errorf("%w\nbefore the first transaction", err)
	}
	for i, step := range r.c.Steps {
		if err := r.step(ctx, step, !step.Together || i == len(r.c.Steps)-1); err != nil {
			return fmt.Errorf("%w\nat transaction %d", err, i+1)
		}
	}
	return r.comparePast(ctx)
}

func (r *run) open() (err error) {
	cfg := mirror.Config{Dir: r.dir, CacheSize: 3 << 20, MemTableSize: 1 << 20, SummaryFrom: cmp.Or(r.c.SummaryFrom, -1), SummaryChunk: 2}
	r.mirror, err = mirror.Open(cfg, r.source.registry, discard)
	return err
}

func (r *run) close() error {
	m := r.mirror
	r.mirror = nil
	r.counts["checked: reads of summaries"] += int(m.SummaryStats().Reads)
	return m.Close()
}

// fill fills some chunks of the summaries that the composers have requested.
func (r *run) fill(chunks int) error {
	for range chunks {
		if more, err := r.mirror.FillSummary(); err != nil || !more {
			return err
		}
	}
	return nil
}

// start creates and loads the tables, and compiles the views.
func (r *run) start(ctx context.Context) error {
	if _, _, err := r.source.commit(ctx, r.c.Create()); err != nil {
		return err
	}
	if err := r.open(); err != nil {
		return err
	}
	if r.c.LoadFirst {
		if err := r.load(ctx, r.c.Tables()...); err != nil {
			return err
		}
	}
	if _, err := r.apply(ctx, r.c.Alter()); err != nil {
		return err
	}
	if err := r.compile(ctx); err != nil {
		return err
	}
	if r.c.LoadFirst {
		if err := r.comparePreview(ctx); err != nil {
			return err
		}
		return r.declare(ctx)
	}
	if err := r.declare(ctx); err != nil {
		return err
	}
	return r.load(ctx, r.c.Tables()...)
}

func (r *run) compile(ctx context.Context) error {
	catalog, err := r.source.definitions(ctx, r.c.Tables()...)
	if err != nil {
		return err
	}
	defs, err := views.Parse("views.yaml", []byte(r.c.YAML()))
	if err != nil {
		return fmt.Errorf("parse: %w", err)
	}
	compiled, err := views.Compile(defs, catalog)
	if err != nil {
		return fmt.Errorf("compile: %w", err)
	}
	for i, v := range compiled {
		r.views = append(r.views, &follower{view: v, generated: r.c.Views[i], composer: v.Composer(), counts: r.counts})
	}
	return nil
}

// declare gives the mirror what the views need.
func (r *run) declare(ctx context.Context) error {
	var indexes []mirror.Index
	for _, f := range r.views {
		indexes = append(indexes, f.view.Indexes()...)
	}
	return r.mirror.EnsureIndexes(ctx, indexes)
}

// load loads tables from a snapshot of the source.
func (r *run) load(ctx context.Context, names ...string) error {
	tables, err := r.source.definitions(ctx, names...)
	if err != nil {
		return err
	}
	for _, t := range tables {
		if err := r.mirror.StartLoad(t, []mirror.LoadRange{{}}); err != nil {
			return err
		}
	}
	session, err := cdc.OpenSession(ctx, r.source.cfg)
	if err != nil {
		return err
	}
	defer session.Close()
	r.mirror.Advance(session.ConsistentPoint()) // it has every transaction that was committed
	for _, t := range tables {
		if err := r.copy(ctx, session, t); err != nil {
			return fmt.Errorf("load %s: %w", t.QualifiedName(), err)
		}
	}
	return nil
}

func (r *run) copy(ctx context.Context, session *cdc.Session, t *row.Schema) error {
	bulk := r.mirror.Bulk(t.OID, t, session.ConsistentPoint())
	defer bulk.Close()
	var n int64
	if err := session.Copy(ctx, t, cdc.Range{}, func(rows []row.Row) error {
		n += int64(len(rows))
		return bulk.Add(ctx, rows)
	}); err != nil {
		return err
	}
	if err := bulk.Flush(ctx); err != nil {
		return err
	}
	if bulk.Spent().Ingesting > 0 {
		r.counts["checked: tables ingested as files"]++
	}
	if err := r.mirror.FinishRange(t.OID, 0, session.ConsistentPoint(), n); err != nil {
		return err
	}
	return r.mirror.FinishLoad(ctx, t.OID)
}

// apply commits statements in the source, and their changes in the mirror, which completes the events.
func (r *run) apply(ctx context.Context, sql string) ([]*event.Event, error) {
	tx, events, err := r.source.commit(ctx, sql)
	if err != nil {
		return nil, err
	}
	r.sequence++
	b := r.mirror.Begin()
	defer b.Discard()
	if err := b.Expect(slices.Values(events)); err != nil {
		return nil, err
	}
	for i, ev := range events {
		ev.Offset = event.NewOffset(r.sequence, i)
		if err := b.Apply(ev); err != nil {
			return nil, err
		}
	}
	return events, b.Commit(event.NewOffset(r.sequence, len(events)), tx.EndLSN, true)
}

func (r *run) step(ctx context.Context, step *viewgen.Step, follow bool) error {
	if step.Restart {
		if err := r.close(); err != nil {
			return err
		}
		if err := r.open(); err != nil {
			return err
		}
		if err := r.declare(ctx); err != nil {
			return err
		}
	}
	if step.Reload != "" {
		if err := r.load(ctx, step.Reload); err != nil {
			return err
		}
	}
	if err := r.fill(step.Chunks); err != nil {
		return fmt.Errorf("fill summaries: %w", err)
	}
	events, err := r.apply(ctx, step.SQL())
	if err != nil {
		return err
	}
	r.counts["checked: transactions"]++
	r.history = append(r.history, events)
	for _, ev := range events {
		seen := *ev
		if r.tamper != nil {
			r.tamper(&seen)
		}
		r.pending = append(r.pending, &seen)
	}
	return r.compare(ctx, events, follow)
}

// compare compares each view with its query. With follow, the copies get the pending events, and are compared too.
func (r *run) compare(ctx context.Context, events []*event.Event, follow bool) error {
	s, err := r.mirror.Snapshot(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	for _, f := range r.views {
		want, err := r.source.documents(ctx, f.generated)
		if err == nil {
			err = f.compare(s, events, want)
		}
		if err == nil && follow {
			err = f.follow(s, r.pending, want)
		}
		if err != nil {
			return fmt.Errorf("%w\nin view %s", err, f.view.Name())
		}
	}
	if follow {
		r.pending = nil
	}
	return nil
}

// comparePreview composes the documents without the indexes of the views.
func (r *run) comparePreview(ctx context.Context) error {
	s, err := r.mirror.Snapshot(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	for _, f := range r.views {
		want, err := r.source.documents(ctx, f.generated)
		if err != nil {
			return err
		}
		got, err := previewAll(f.view.Preview(ctx, s, 1<<20, views.DefaultMaxDocument))
		if err != nil {
			return fmt.Errorf("preview: %w", err)
		}
		if err := got.compare("the preview", want); err != nil {
			return fmt.Errorf("%w\nin view %s", err, f.view.Name())
		}
		r.counts["checked: documents of previews"] += len(want)
	}
	return nil
}

func previewAll(p *views.Preview) (documents, error) {
	var keys [][]byte
	if err := p.Keys(func(key []byte, _ mirror.Record) error {
		keys = append(keys, slices.Clone(key))
		return nil
	}); err != nil {
		return nil, err
	}
	all := documents{}
	for _, key := range keys {
		doc, err := p.Compose(key)
		if err != nil {
			return nil, err
		}
		if err := all.put(doc.ID, doc.Body); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// comparePast undoes the transactions, the last first, and compares the documents with the earlier results of the
// queries. It ends where the past is not known: at a TRUNCATE or a load.
func (r *run) comparePast(ctx context.Context) error {
	s, err := r.mirror.Snapshot(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	var oids []uint32
	for _, t := range r.mirror.Tables() {
		oids = append(oids, t.OID)
	}
	past, err := s.Past(oids)
	if err != nil {
		return err
	}
	for i, events := range slices.Backward(r.history) {
		for _, ev := range slices.Backward(events) {
			if ev.Op == event.Truncate {
				return nil
			}
			if err := past.Undo(ev); err != nil {
				return fmt.Errorf("undo: %w", err)
			}
		}
		for _, f := range r.views {
			got, err := f.composeAll(s)
			if err == nil {
				err = got.compare("the past", f.results[i])
			}
			if err != nil {
				return fmt.Errorf("%w\nin view %s, after transaction %d was undone", err, f.view.Name(), i+1)
			}
			r.counts["checked: documents of the past"] += len(got)
		}
		if r.c.Steps[i].Reload != "" {
			break
		}
	}
	return nil
}
