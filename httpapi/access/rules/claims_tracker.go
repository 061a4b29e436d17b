package rules

import (
	"context"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"weak"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/views"
)

// tracker has the documents of one ClaimsSource that callers refer to. It is safe for concurrent use.
type tracker struct {
	store    *ClaimsStore
	source   ClaimsSource
	followed *views.View     // the view without its withheld tenants
	tables   map[uint32]bool // by OID
	fields   []string        // the live generation defines these fields as the file does
	loads    loads           // at the tracker's creation

	scanning chan struct{} // has an element while a goroutine reads the journal
	scanned  atomic.Uint64 // no event up to this offset has changed one of the documents
	updated  atomic.Uint64 // no later UPDATE up to scanned has changed a document of the view

	mu        sync.Mutex
	documents map[string]weak.Pointer[ClaimsDocument] // by id
	ended     bool
}

func newTracker(s *ClaimsStore, source ClaimsSource) *tracker {
	v, withheld := source.View, map[string]bool{}
	for _, tenant := range source.Withheld {
		withheld[tenant] = true
	}
	t := &tracker{
		store: s, source: source, followed: v.Ignoring(withheld), tables: map[uint32]bool{}, loads: loadsOf(s.mirror, v),
		fields:   source.declaredFields(),
		scanning: make(chan struct{}, 1), documents: map[string]weak.Pointer[ClaimsDocument]{},
	}
	for _, oid := range v.Tables() {
		t.tables[oid] = true
	}
	at, _ := s.mirror.Progress()
	from := at.Offset
	for batch, ok := s.journal.Recent(from.Sequence()); ok; batch, ok = s.journal.Recent(batch.Sequence - 1) {
		from = event.NewOffset(batch.Sequence, 0) // the first scan finds the last UPDATE
	}
	t.scanned.Store(uint64(from))
	t.updated.Store(uint64(from))
	return t
}

func (t *tracker) hasSameSource() bool {
	now, err := t.store.find(t.source.View.Name())
	return err == nil && now.equal(t.source)
}

// get returns the composed document of a principal.
func (t *tracker) get(ctx context.Context, p *access.Principal) (*ClaimsDocument, error) {
	id := ClaimsDocumentID(t.source.View, p)
	tenant := t.source.View.TenantOf(id)
	for _, name := range p.ClaimsFrom.Claims {
		if err := checkField(name, t.fields, t.source.View.Tenant(tenant)); err != nil {
			return nil, err
		}
	}
	if slices.Contains(t.source.Withheld, tenant) {
		return nil, fmt.Errorf("tenant %s is paused or gone", tenant)
	}
	if err := t.catchUp(ctx); err != nil {
		return nil, err
	}
	d := t.register(id)
	return d, d.load(ctx)
}

// ClaimsDocumentID returns the id of a principal's document, or "" if its claims give none.
func ClaimsDocumentID(v *views.View, p *access.Principal) string {
	if id, err := p.ClaimsFrom.DocumentID(p.Claims); err == nil {
		return StoredClaimsID(v, id)
	}
	return ""
}

// register returns the document of an id. A new one is known before its snapshot is taken, so it misses no change.
func (t *tracker) register(id string) *ClaimsDocument {
	t.mu.Lock()
	defer t.mu.Unlock()
	if d := t.documents[id].Value(); d != nil {
		if d.loads == loadsOf(t.store.mirror, d.part) {
			return d
		}
		d.cancel()
	}
	d := newDocument(t, id)
	if t.ended {
		d.cancel()
		return d
	}
	t.documents[id] = weak.Make(d)
	runtime.AddCleanup(d, t.forget, id)
	return d
}

// forget removes an id after the garbage collector has freed its document.
func (t *tracker) forget(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.documents[id].Value() == nil {
		delete(t.documents, id)
	}
}

func (t *tracker) isUnused() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.documents) == 0
}

// invalidate closes the channel of a document, so that the next caller composes it again.
func (t *tracker) invalidate(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if d := t.documents[id].Value(); d != nil {
		d.cancel()
	}
	delete(t.documents, id)
}

func (t *tracker) invalidateAll() {
	t.mu.Lock()
	ids := slices.Collect(maps.Keys(t.documents))
	t.mu.Unlock()
	for _, id := range ids {
		t.invalidate(id)
	}
}

// end invalidates the present documents, and all that are registered later.
func (t *tracker) end() {
	t.mu.Lock()
	t.ended = true
	t.mu.Unlock()
	t.invalidateAll()
}
