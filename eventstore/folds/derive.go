package folds

import (
	"bytes"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// errNotLoaded means that an event cannot be applied while the event store is being loaded again. After
// that, the fold is built again.
var errNotLoaded = errors.New("the events before it are being loaded")

// logInterval is the least time between two log messages about events that a fold cannot apply: it may be all events.
const logInterval = time.Minute

// Derive implements ingest.Deriver: behind an event of a stream it appends the change of the stream's row, for each
// fold of the stream's category.
func (s *Set) Derive(dst []event.Event, batch *mirror.Batch, events, rest []event.Event) ([]event.Event, error) {
	if len(events) == 1 {
		s.later = nil
	}
	ev := &events[len(events)-1]
	if len(s.all()) == 0 || ev.Schema == nil || !event.IsEventStore(ev.Schema) {
		return dst, nil
	}
	switch ev.Op {
	case event.Truncate:
		for _, t := range s.all() {
			if t.live {
				clear(t.absent)
				t.searched.Store(false)
				dst = append(dst, event.Event{Op: event.Truncate, Schema: t.schema})
			}
		}
		return dst, nil
	case event.Insert:
		e, err := envelopes.ReadStored(ev.Schema, ev.After)
		if err != nil {
			return dst, err
		}
		return s.each(dst, e, func(t *table, dst []event.Event) ([]event.Event, error) {
			return t.follow(dst, stream{batch, s.mirror, ev.Schema.OID, e.Stream}, e, rest)
		})
	}
	return s.changed(dst, batch, events, rest)
}

// each calls derive for the folds of the stream's category.
func (s *Set) each(dst []event.Event, e *envelopes.StoredEvent, derive func(*table, []event.Event) ([]event.Event, error)) ([]event.Event, error) {
	category, _, ok := strings.Cut(e.Stream, "-")
	for _, t := range s.all() {
		if !t.live || !ok || category != t.Category {
			continue
		}
		var err error
		if dst, err = derive(t, dst); err != nil {
			return dst, err
		}
	}
	return dst, nil
}

// changed folds streams again whose events were changed or deleted. It does so only after the last such event in a part
// of a transaction, because an erasure changes many events of a stream.
func (s *Set) changed(dst []event.Event, batch *mirror.Batch, events, rest []event.Event) ([]event.Event, error) {
	if s.later == nil {
		s.later = map[string]int{}
		if err := s.last(events[len(events)-1:], len(events)-1); err != nil {
			return dst, err
		}
		if err := s.last(rest, len(events)); err != nil {
			return dst, err
		}
	}
	ev := &events[len(events)-1]
	streams, err := touched(ev)
	if err != nil {
		return dst, err
	}
	for _, e := range streams {
		if s.later[e.Stream] != len(events)-1 {
			continue
		}
		dst, err = s.each(dst, e, func(t *table, dst []event.Event) ([]event.Event, error) {
			return t.again(dst, stream{batch, s.mirror, ev.Schema.OID, e.Stream})
		})
		if err != nil {
			return dst, err
		}
	}
	return dst, nil
}

// last records, for each stream, which of the events is the last to change or delete something of it. from is the index
// of the first of these events in its part.
func (s *Set) last(events []event.Event, from int) error {
	for i := range events {
		ev := &events[i]
		if ev.Schema == nil || !event.IsEventStore(ev.Schema) || ev.Op != event.Update && ev.Op != event.Delete {
			continue
		}
		streams, err := touched(ev)
		if err != nil {
			return err
		}
		for _, e := range streams {
			s.later[e.Stream] = from + i
		}
	}
	return nil
}

// touched returns an event as it was and as it is, if these are of different streams, else only one of them.
func touched(ev *event.Event) (all []*envelopes.StoredEvent, err error) {
	for _, r := range []row.Row{ev.After, ev.Before} {
		if r == nil {
			continue
		}
		e, err := envelopes.ReadStored(ev.Schema, r)
		if err != nil {
			return nil, err
		}
		if len(all) == 0 || all[0].Stream != e.Stream {
			all = append(all, e)
		}
	}
	return all, nil
}

// stream reads the events of a stream, as a batch has left them.
type stream struct {
	batch  *mirror.Batch
	mirror *mirror.Mirror
	oid    uint32
	name   string
}

// event reads an event; nil when it is not there.
func (s stream) event(version int64) (*envelopes.StoredEvent, error) {
	rec, found, err := s.batch.Get(s.oid, eventKey(s.name, version))
	if !found || err != nil || rec.Row.HasUnchanged() { // the latter only while the table is being loaded
		return nil, err
	}
	return envelopes.ReadStored(rec.Schema, rec.Row)
}

// isInsertUpTo reports whether a change inserts an event of the stream that has at most a version.
func (s stream) isInsertUpTo(ev *event.Event, version int64) bool {
	if ev.Op != event.Insert || ev.Schema.OID != s.oid {
		return false
	}
	e, err := envelopes.ReadStored(ev.Schema, ev.After) // Derive returns the error when it gets to this change
	return err == nil && e.Stream == s.name && e.Version <= version
}

// versions returns the versions of the events that exist, in order.
func (s stream) versions() (all []int64, err error) {
	err = s.batch.Keys(s.oid, row.KeyOf(s.name), func(key []byte) error {
		version, err := strconv.ParseInt(string(row.SplitKey(key)[1]), 10, 64)
		all = append(all, version)
		return err
	})
	slices.Sort(all)
	return all, err
}

// eventKey returns the primary key of an event.
func eventKey(stream string, version int64) []byte {
	return row.KeyOf(stream, strconv.FormatInt(version, 10))
}

// follow appends the change that a new event makes. rest has the later events of its part.
func (t *table) follow(dst []event.Event, s stream, e *envelopes.StoredEvent, rest []event.Event) ([]event.Event, error) {
	was, at, err := t.row(s)
	if err != nil {
		return dst, err
	}
	if e.Version <= at {
		if len(rest) > 0 && s.isInsertUpTo(&rest[0], at) { // a repeated stream is not folded for each of its events
			return dst, nil
		}
		return t.again(dst, s)
	}
	is := was
	for v := at + 1; v < e.Version; v++ { // none, except for streams without a known row, or with deleted events
		earlier, err := s.event(v)
		switch {
		case err != nil:
			return dst, err
		case earlier != nil:
			is = t.next(is, earlier)
		case !s.mirror.Loaded(s.oid):
			return t.change(dst, s, was, t.Failed(is, e, errNotLoaded), e.Version), nil
		}
	}
	return t.change(dst, s, was, t.next(is, e), e.Version), nil
}

// again folds a stream from the beginning, with the events that exist, and appends the change of its row.
func (t *table) again(dst []event.Event, s stream) ([]event.Event, error) {
	if !s.mirror.Loaded(s.oid) {
		return dst, nil // the table is built again after that
	}
	was, _, err := t.row(s)
	if err != nil {
		return dst, err
	}
	versions, err := s.versions()
	if err != nil {
		return dst, err
	}
	var is row.Row
	last := int64(0)
	for _, last = range versions {
		e, err := s.event(last)
		if err != nil {
			return dst, err
		}
		is = t.next(is, e)
	}
	return t.change(dst, s, was, is, last), nil
}

// row returns the stream's row, or nil if the stream has no row yet, and the version of the last event that was applied.
func (t *table) row(s stream) (row.Row, int64, error) {
	rec, found, err := s.batch.Get(t.schema.OID, append([]byte(s.name), 0))
	if !found || err != nil {
		return nil, t.absent[s.name], err
	}
	at, err := t.Version(rec.Row)
	return rec.Row, at, err
}

// next returns the row after one more event.
func (t *table) next(is row.Row, e *envelopes.StoredEvent) row.Row {
	next, err := t.Next(is, e)
	if err == nil {
		return next
	}
	t.failures.Add(1)
	if now := time.Now(); now.Sub(t.told) >= logInterval {
		t.told = now
		t.log.Warn("event not applied by fold; the stream's row keeps its values and has the error", "fold", t.Name, "stream", e.Stream, "version", e.Version, "type", e.Type, "error", err)
	}
	return next
}

// maxAbsent bounds what is remembered of streams without a row.
const maxAbsent = 1 << 16

// change appends the change of a row, if it is one. version is that of the stream's last event.
func (t *table) change(dst []event.Event, s stream, was, is row.Row, version int64) []event.Event {
	ev := event.Event{Schema: t.schema, Before: was, BeforeComplete: was != nil, After: is}
	t.noteChange(s.name, is)
	if is == nil {
		if len(t.absent) >= maxAbsent {
			clear(t.absent)
		}
		t.absent[s.name] = version
	} else {
		delete(t.absent, s.name)
	}
	switch {
	case was == nil && is == nil:
		if s.mirror.Loaded(t.schema.OID) {
			return dst
		}
		// There may be a row that is not loaded yet.
		ev.Op, ev.Before = event.Delete, t.key(s.name)
	case is == nil:
		ev.Op = event.Delete
	case was == nil:
		ev.Op = event.Insert
	case bytes.Equal(was, is):
		return dst
	default:
		ev.Op = event.Update
	}
	return append(dst, ev)
}

// key returns a row of which only the key is known.
func (t *table) key(stream string) row.Row {
	values := make([]row.Value, len(t.schema.Columns))
	for i := range values {
		values[i].Kind = row.Null
	}
	values[0] = row.Value{Kind: row.Text, Text: []byte(stream)}
	return row.New(values...)
}
