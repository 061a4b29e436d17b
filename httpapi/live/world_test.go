package live

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/mirror"
)

var _ Source = (*projectors.Runner)(nil)

func at(offset event.Offset) mirror.Progress {
	return mirror.Progress{Offset: offset, LSN: pglogrepl.LSN(16 * offset)}
}

// fakeSource is a projector whose writes and watermarks a test makes.
type fakeSource struct {
	mu                sync.Mutex
	observer          projectors.Observer
	mirror, watermark event.Offset
	refusal           error
	buffer            []byte // is used for every body, as a worker's memory is
}

func (f *fakeSource) Observe(o projectors.Observer) (projectors.Observation, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.refusal != nil {
		return projectors.Observation{}, f.refusal
	}
	f.observer = o
	o.Reached(at(f.watermark))
	horizon := func() mirror.Progress {
		f.mu.Lock()
		defer f.mu.Unlock()
		return at(f.mirror)
	}
	stop := func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.observer == o {
			f.observer = nil
		}
	}
	return projectors.Observation{Generation: "g1", Horizon: horizon, Stop: stop}, nil
}

// notify calls the observer, if the source has one.
func (f *fakeSource) notify(call func(projectors.Observer)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.observer != nil {
		call(f.observer)
	}
}

// commit advances the mirror, and returns its offset.
func (f *fakeSource) commit() event.Offset {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.mirror++
	return f.mirror
}

// write passes on a document; the body "" deletes it.
func (f *fakeSource) write(id, body string, version event.Offset) {
	f.notify(func(o projectors.Observer) {
		if body == "" {
			o.Wrote(id, nil, version, version)
			return
		}
		f.buffer = append(f.buffer[:0], body...)
		o.Wrote(id, f.buffer, version, version)
		clear(f.buffer)
	})
}

func (f *fakeSource) reach(offset event.Offset) {
	f.mu.Lock()
	f.watermark = offset
	f.mu.Unlock()
	f.notify(func(o projectors.Observer) { o.Reached(at(offset)) })
}

// round commits and writes documents, which are given as pairs of id and body.
func (f *fakeSource) round(pairs ...string) {
	version := f.commit()
	for i := 0; i < len(pairs); i += 2 {
		f.write(pairs[i], pairs[i+1], version)
	}
	f.reach(version)
}

func (f *fakeSource) interrupt(reason error) {
	f.notify(func(o projectors.Observer) {
		f.observer = nil
		o.Ended(reason)
	})
}

// order returns a document.
func order(owner, note, secret string) string {
	return fmt.Sprintf(`{"owner":%q,"note":%q,"secret":%q}`, owner, note, secret)
}

// withoutSecret returns a copy of a document without its last field.
func withoutSecret(document []byte) []byte {
	visible, _, _ := bytes.Cut(document, []byte(`,"secret"`))
	return append(bytes.Clone(visible), '}')
}

// visible returns what ownedBy shows of an order.
func visible(owner, note string) string { return string(withoutSecret([]byte(order(owner, note, "")))) }

// ownedBy selects the orders of an owner, and hides their secrets.
func ownedBy(owner string) Query {
	prefix := fmt.Appendf(nil, `{"owner":%q`, owner)
	return Query{
		Equalities: []Equality{{Field: "owner", Values: []string{owner}}},
		Select: func(document []byte) []byte {
			if !bytes.HasPrefix(document, prefix) {
				return nil
			}
			return withoutSecret(document)
		},
	}
}

func everything() Query { return Query{Select: func(document []byte) []byte { return document }} }

// world is a Hubs with one source.
type world struct {
	*fakeSource
	t    testing.TB
	hubs *Hubs
}

// inWorld runs a test in a synctest bubble. Afterwards, all memory must be free.
func inWorld(t *testing.T, cfg Config, test func(t *testing.T, w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{fakeSource: &fakeSource{}, t: t, hubs: New(cfg)}
		defer w.close()
		w.round()
		test(t, w)
	})
}

func (w *world) close() {
	w.hubs.Close()
	if got := w.hubs.Stats(); got != (Stats{Limit: got.Limit}) || w.observer != nil || len(w.hubs.hubs) > 0 {
		w.t.Errorf("after Close: %+v, observer %v, %d hubs", got, w.observer, len(w.hubs.hubs))
	}
}

func (w *world) subscribe(q Query) *Subscription {
	w.t.Helper()
	s, err := w.hubs.Subscribe(w.fakeSource, q)
	if err != nil {
		w.t.Fatal(err)
	}
	return s
}

// reads returns a Read of these documents.
func reads(documents ...Document) Read {
	return func(_ context.Context, _ mirror.Progress, add func(Document) error) error {
		for _, d := range documents {
			if err := add(d); err != nil {
				return err
			}
		}
		return nil
	}
}

// follow returns a subscription that has sent its first result.
func (w *world) follow(q Query, first ...Document) *Subscription {
	w.t.Helper()
	s := w.subscribe(q)
	if _, err := s.Begin(w.t.Context(), 0, reads(first...)); err != nil {
		w.t.Fatal(err)
	}
	s.Sent()
	return s
}

// outcome is the result of Begin.
type outcome struct {
	Batch
	err error
}

// begin calls Begin in a goroutine.
func begin(s *Subscription, since event.Offset, read Read) <-chan outcome {
	done := make(chan outcome, 1)
	go func() {
		b, err := s.Begin(context.Background(), since, read)
		done <- outcome{b, err}
	}()
	return done
}

// text returns the changes of a batch, such as "+1 -2 @7".
func text(b Batch) string {
	var parts []string
	if b.IDs != nil {
		parts = append(parts, fmt.Sprint(b.IDs))
	}
	for _, d := range b.Puts {
		parts = append(parts, "+"+d.ID)
	}
	for _, id := range b.Removes {
		parts = append(parts, "-"+id)
	}
	if b.Order != nil {
		parts = append(parts, fmt.Sprint("order", b.Order))
	}
	return strings.Join(append(parts, fmt.Sprint("@", uint64(b.Position.Offset))), " ")
}

// want takes and sends the next batch, when the hub is idle.
func (w *world) want(s *Subscription, want string) Batch {
	w.t.Helper()
	synctest.Wait()
	ready := len(s.Ready()) > 0
	b, err := s.Take()
	if err != nil || text(b) != want || !b.Empty() && !ready {
		w.t.Fatalf("batch %q, ready %t, error %v; want %q", text(b), ready, err, want)
	}
	s.Sent()
	return b
}

// wantEnd checks that a subscription has ended, when the hub is idle.
func (w *world) wantEnd(s *Subscription, want error) {
	w.t.Helper()
	synctest.Wait()
	if _, err := s.Take(); !errors.Is(err, want) || !errors.Is(context.Cause(s.Context()), want) {
		w.t.Fatalf("error %v, want %v", err, want)
	}
}
