package rules

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/trust"
)

// Limits of one document.
const (
	MaxClaimsBytes = 256 << 10
	maxRows        = 20_000
)

// ErrClaimsDocument is wrapped by the error for a document that is too large, or whose expression fails.
var ErrClaimsDocument = errors.New("the document of a caller cannot be composed")

var errDoubted = errors.New("one of its tables is being compared with the source")

// ClaimsDocument is one state of a caller's document, or of its absence. It is safe for concurrent use.
type ClaimsDocument struct {
	tracker *tracker
	id      string      // "" if the caller's claims give none
	part    *views.View // the view, or the branch of the id's tenant; nil for an unknown tenant
	loads   loads       // from before the snapshot
	content atomic.Pointer[content]
	valid   context.Context
	cancel  context.CancelFunc
}

type content struct {
	body    []byte
	updated event.Offset
}

func newDocument(t *tracker, id string) *ClaimsDocument {
	v := t.source.View
	d := &ClaimsDocument{tracker: t, id: id, part: v.Tenant(v.TenantOf(id))}
	d.loads = loadsOf(t.store.mirror, d.part)
	d.valid, d.cancel = context.WithCancel(context.Background())
	if id == "" {
		d.content.Store(&content{})
	}
	return d
}

// Body returns the JSON of the document, or nil if the view has none with this id.
func (d *ClaimsDocument) Body() []byte { return d.content.Load().body }

// Updated returns an offset after which no UPDATE has changed the document. An UPDATE can rewrite ids, so the claims must
// not be compared with older documents of other views.
func (d *ClaimsDocument) Updated() event.Offset { return d.content.Load().updated }

// Changed returns a channel that is closed when the document may have changed. The caller must keep a reference to d.
func (d *ClaimsDocument) Changed() <-chan struct{} { return d.valid.Done() }

// IsCurrent reports whether the document reflects the mirror's progress at the time of the call. It blocks only after a
// change of the view's tables.
func (d *ClaimsDocument) IsCurrent(ctx context.Context) bool {
	return d.valid.Err() == nil && d.tracker.catchUp(ctx) == nil && d.hasSameOrigin() && d.valid.Err() == nil
}

// hasSameOrigin reports whether the view and the loads of its tables are as they were before the snapshot.
func (d *ClaimsDocument) hasSameOrigin() bool {
	return d.tracker.hasSameSource() && d.loads == loadsOf(d.tracker.store.mirror, d.part)
}

// load composes the document, unless another caller has.
func (d *ClaimsDocument) load(ctx context.Context) error {
	if d.tracker.source.Stored != nil {
		return d.loadStored(ctx)
	}
	if d.loads.running {
		return errors.New("one of its tables is being loaded")
	}
	if d.loads.doubted && time.Since(d.loads.noticed) < waitLimit {
		return fmt.Errorf("%w: %w", ErrClaimsPending, errDoubted)
	}
	if d.loads.doubted {
		return errDoubted
	}
	if d.content.Load() != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, waitLimit)
	defer cancel()
	slots := d.tracker.store.slots
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-ctx.Done():
		return fmt.Errorf("wait for the documents of other callers: %w", context.Cause(ctx))
	}
	if d.content.Load() != nil {
		return nil
	}
	snapshot, err := d.tracker.store.mirror.Snapshot(ctx)
	if err != nil {
		return err
	}
	composer := d.tracker.source.View.Composer()
	composer.SetContext(ctx)
	docs, err := composer.ComposeWithin(snapshot, []string{d.id}, maxRows, MaxClaimsBytes)
	if err = errors.Join(err, snapshot.Close()); err != nil {
		return fmt.Errorf("%w: %w", ErrClaimsDocument, err)
	}
	if err := d.tracker.catchUp(ctx); err != nil { // to the snapshot
		return err
	}
	body := bytes.Clone(docs[0].Body) // the copy frees the composer's buffer
	d.content.CompareAndSwap(nil, &content{body, event.Offset(d.tracker.updated.Load())})
	return nil
}

// loadStored is load with ClaimsSource.Stored.
func (d *ClaimsDocument) loadStored(ctx context.Context) error {
	if d.content.Load() != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, waitLimit)
	defer cancel()
	body, err := d.tracker.source.Stored(ctx, d.id)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrClaimsDocument, err)
	}
	d.content.CompareAndSwap(nil, &content{body: body})
	return nil
}

// loads identifies the loads and comparisons of some tables. A load changes rows without events. Until a comparison
// ends, the mirror may have members that the source has removed.
type loads struct {
	sum     pglogrepl.LSN // grows with each load, and with the end of each doubt
	running bool
	doubted bool      // an open doubt concerns the view
	noticed time.Time // when the oldest such doubt began
}

// loadsOf returns the loads of the tables of a view, which may be nil.
func loadsOf(m *mirror.Mirror, v *views.View) (l loads) {
	if v == nil {
		return l
	}
	for _, oid := range v.Tables() {
		loaded := m.Loaded(oid)
		state, _, err := m.LoadState(oid)
		t := trust.OfTable(m, oid)
		if t.Affects(v) && (!l.doubted || t.Since.Before(l.noticed)) {
			l.doubted, l.noticed = true, t.Since
		}
		l.sum += state.LoadedAt + state.CopiedAt + t.Floor.LSN
		l.running = l.running || !loaded || err != nil
	}
	return l
}
