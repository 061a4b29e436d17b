package cache

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// Compose composes documents from the mirror, in the order of ids. It composes all of them from one snapshot, and
// returns the offset of the snapshot. A document that does not exist has a nil Body. It may be called concurrently.
type Compose func(ctx context.Context, ids []string) ([]views.Document, event.Offset, error)

// Reader reads a view's documents. It composes expired and evicted documents again, and writes them back.
// It is safe for concurrent use.
type Reader struct {
	store   *Store
	compose Compose
}

// NewReader returns a reader of the documents in a store.
func NewReader(store *Store, compose Compose) *Reader {
	r := &Reader{store: store, compose: compose}
	store.reads(r)
	return r
}

// of returns the reader for the definition of a generation. By another definition, documents would have other fields
// and other lookups.
func (r *Reader) of(p *pointer) *Reader {
	if p.record.Hash == r.store.hash {
		return r
	}
	if other := r.store.reader(p.record.Hash); other != nil {
		return other
	}
	return r
}

// Get returns the document with the id, or ErrNotFound, or ErrUnavailable, or a *sink.OpenError.
func (r *Reader) Get(ctx context.Context, id string) (doc query.Document, err error) {
	err = r.store.client.cfg.Circuit.Read(ctx, func() error {
		doc, err = r.get(ctx, id)
		return err
	})
	return doc, err
}

func (r *Reader) get(ctx context.Context, id string) (query.Document, error) {
	doc, state, err := r.store.Get(ctx, id)
	if err != nil {
		return query.Document{}, err
	}
	switch state {
	case Found:
		return doc, nil
	case Deleted:
		return doc, query.ErrNotFound
	}
	docs, err := r.fill(ctx, []string{id})
	if errors.Is(err, query.ErrUnavailable) && query.IsLenient(ctx) && r.store.keepsAll() {
		return doc, query.ErrNotFound // the mirror is being loaded, or is on another node
	}
	if err != nil {
		return query.Document{}, err
	}
	if docs[0].Body == nil {
		return docs[0], query.ErrNotFound
	}
	return docs[0], nil
}

// keepsAll reports whether the live generation is known to have no documents that expire.
func (s *Store) keepsAll() bool {
	p := s.live.Load()
	return p != nil && p.record.Hash == s.hash && s.ttl == 0
}

// Lookup returns a page of the documents that have the value in a declared lookup, ordered by id as text. See
// Store.Lookup.
func (r *Reader) Lookup(ctx context.Context, lookup, value, after string, limit int) (page query.Page, err error) {
	err = r.store.client.cfg.Circuit.Read(ctx, func() error {
		page, err = r.lookup(ctx, lookup, value, after, limit)
		return err
	})
	return page, err
}

func (r *Reader) lookup(ctx context.Context, lookup, value, after string, limit int) (query.Page, error) {
	found, err := r.store.lookUp(ctx, lookup, value, after, limit)
	page, p := found.Page, found.of
	if err != nil || len(page.Missing) == 0 {
		return page, err
	}
	return r.of(p).complete(ctx, page, p, lookup, value)
}

// complete composes the documents of a page that have expired.
func (r *Reader) complete(ctx context.Context, page query.Page, p *pointer, lookup, value string) (query.Page, error) {
	index := slices.Index(r.store.lookups, lookup)
	if index < 0 { // no reader of this process has the definition with this lookup
		return query.Page{}, r.store.classify("look up documents", fmt.Errorf("%w: %q is a lookup of another definition", query.ErrUnavailable, lookup))
	}
	missing, version, err := r.composed(ctx, page.Missing)
	if err != nil {
		return query.Page{}, err
	}
	var stale pruning
	for i := range missing {
		doc := &missing[i]
		if doc.Body == nil || index >= len(doc.Lookups) || doc.Lookups[index] != value {
			stale.add(p, doc.ID, "")
			continue
		}
		page.Documents = append(page.Documents, query.Document{ID: doc.ID, Body: doc.Body, Version: version})
	}
	slices.SortFunc(page.Documents, func(a, b query.Document) int { return strings.Compare(a.ID, b.ID) })
	page.Missing = nil
	r.refill(ctx, p, version, missing)
	return page, r.store.classify("look up documents", stale.run(ctx, r.store, p, lookup, value))
}

// fill composes documents that are missing in Redis, and writes them back.
func (r *Reader) fill(ctx context.Context, ids []string) ([]query.Document, error) {
	p, err := r.store.pointer(ctx, false)
	if err != nil {
		return nil, r.store.classify("get document", err)
	}
	r = r.of(p)
	docs, version, err := r.composed(ctx, ids)
	if err != nil {
		return nil, err
	}
	r.refill(ctx, p, version, docs)
	filled := make([]query.Document, len(docs))
	for i := range docs {
		filled[i] = query.Document{ID: ids[i], Body: docs[i].Body, Version: version, Definition: r.store.hash}
	}
	return filled, nil
}

func (r *Reader) composed(ctx context.Context, ids []string) ([]views.Document, event.Offset, error) {
	docs, version, err := r.compose(ctx, ids)
	if err != nil {
		return nil, 0, r.store.classify("compose document", err)
	}
	if len(docs) != len(ids) {
		return nil, 0, r.store.classify("compose document", fmt.Errorf("%d documents for %d ids", len(docs), len(ids)))
	}
	for i := range docs {
		docs[i].ID = ids[i]
	}
	return docs, version, nil
}

// refill writes composed documents into the live generation, if that has the definition of the store and this process
// has opened it. It does not write documents that do not exist, because readers can ask for any id. If it fails, the
// next reader composes the documents again.
func (r *Reader) refill(ctx context.Context, p *pointer, version event.Offset, docs []views.Document) {
	g := &generation{store: r.store, number: p.number, record: p.record, keys: p.keys, session: r.store.Of(p.number, p.record.Identity)}
	if g.session == nil || p.record.Hash != r.store.hash || uint64(version) < g.Writes.fillsFrom.Load() {
		return
	}
	docs = slices.DeleteFunc(slices.Clone(docs), func(d views.Document) bool { return d.Body == nil })
	if _, err := g.write(ctx, version, docs); err != nil {
		r.store.client.log.Debug("expired documents not put back", "view", r.store.view, "documents", len(docs), "error", err)
	}
}
