package mirror

import (
	"errors"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// A stored row is stale if the source has changed or removed it without an event. The journal's readers have seen the
// stale row. So an event that replaces it must have it as its Before, because no later comparison finds that
// difference.

// errStaleKey means that a row has taken the key of a stale row, which its event cannot have as its Before.
var errStaleKey = errors.New("a row has taken the key of one that was removed without an event")

// These marks in a table's stored failure mean that rows have changed without events. They are a stored format: never
// change them, even if the errors are reworded.
const (
	storedUnknownValue = "unchanged value is not in the mirror"
	storedStaleKey     = "a row has taken the key of one that was removed without an event"
)

// storedFailure returns the text of an error, with the mark of its kind.
func storedFailure(why error) string {
	text := why.Error()
	switch {
	case MissedChanges(text): // it has a mark already
	case errors.Is(why, ErrUnknownValue):
		return storedUnknownValue + ": " + text
	case errors.Is(why, errStaleKey):
		return storedStaleKey + ": " + text
	}
	return text
}

// MissedChanges reports whether a reason that Forsaken returns shows that rows have changed without events.
func MissedChanges(why string) bool {
	return strings.Contains(why, storedUnknownValue) || strings.Contains(why, storedStaleKey)
}

// setBefore makes a stored row the Before of an event.
func (b *Batch) setBefore(s *stage, ev *event.Event, old stored) error {
	mp, err := s.t.mapping(old.schema, ev.Schema)
	if err != nil {
		return err
	}
	ev.BeforeComplete = true
	if ev.Before = old.row; mp != nil {
		ev.Before = b.arena.keep(mp.convert(b.arena.take(mp.convertRoom(old.row)), old.row))
	}
	return nil
}

// applyRecovered applies a difference that a comparison found, without completing the event. The mirror may already
// have the result. A recovered TRUNCATE is ignored: it is meant only for consumers, which then get the mirror's rows.
func (b *Batch) applyRecovered(s *stage, p *plan, ev *event.Event) error {
	if ev.Op == event.Truncate {
		return nil
	}
	rec := stored{lsn: ev.Transaction.CommitLSN, schema: p.schema.ID, row: ev.After}
	if ev.Op == event.Delete {
		rec.row = ev.Before
	}
	key, ok := p.schema.AppendKey(b.newKey[:0], rec.row)
	if b.newKey = key; !ok {
		return fmt.Errorf("%w: the key of a difference is null", ErrNoKey)
	}
	old, found, err := s.get(key)
	if err != nil || found && s.newer(old, rec.lsn) {
		return err
	}
	switch {
	case s.load != nil:
		s.t.load.noteChange(key)
		if ev.Op == event.Delete {
			return s.removeWithTombstone(key, old, found, rec.lsn)
		}
		return s.replace(p, key, old, found, rec, formerKeys{})
	case ev.Op != event.Delete:
		return s.put(p, key, old, found, rec)
	case found:
		return s.remove(key, old)
	}
	return nil
}

// HasOtherKey reports whether the rows of a table are stored by other columns than the key of a definition. It does not
// block. It reports false before the table's load has begun.
func (m *Mirror) HasOtherKey(schema *row.Schema) bool {
	state := m.shownState(schema.OID)
	return state != nil && !state.sameKey(schema)
}

// OnlyName returns the qualified name that a table had at its load and at all changes since. It does not block. It
// returns "" if there were several, or before the load has begun.
func (m *Mirror) OnlyName(oid uint32) string {
	if state := m.shownState(oid); state != nil && state.Renamed == "" {
		return state.Name
	}
	return ""
}

// Erasable returns Config.Erasable.
func (m *Mirror) Erasable() bool { return m.cfg.Erasable }
