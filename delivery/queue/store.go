package queue

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
)

// keys is the prefix of a queue's keys in the control store.
type keys string

// keyPrefix begins the keys of all queues.
const keyPrefix = "queues/"

func keysOf(name string) keys { return keys(keyPrefix + url.PathEscape(name) + "/") }

func (k keys) cursor() string               { return string(k) + "cursor" }
func (k keys) messages() string             { return string(k) + "message/" }
func (k keys) pieces() string               { return string(k) + "event/" }
func (k keys) message(n uint64) string      { return fmt.Sprintf("%s%016x", k.messages(), n) }
func (k keys) piece(n uint64, i int) string { return fmt.Sprintf("%s%016x/%d", k.pieces(), n, i) }

// cursor records which events were added. The projector repeats events after a crash, and the queue skips them.
type cursor struct {
	Next      uint64       `json:"next"`   // number of the next message
	Offset    event.Offset `json:"offset"` // of the last event that was added, except by a replay
	JournalID string       `json:"journal_id"`
	Format    int          `json:"format,omitempty"` // of the queue's keys; 0 means 1
}

// format is the present format of a queue. In format 1, messages have neither Exclusive nor Shared.
const format = 2

// change is a pending write to the control store.
type change struct {
	key   string
	value any // nil deletes the key; a []byte is stored as it is, and any other value as JSON
}

// Forget removes all messages of a queue that is not open.
func Forget(ctx context.Context, store control.Store, name string) error {
	if err := control.DeleteAll(ctx, store, string(keysOf(name))); err != nil {
		return fmt.Errorf("remove queue %s: %w", name, err)
	}
	return nil
}

// flush writes the pending changes, in order.
func (q *Queue) flush(ctx context.Context) error {
	changes := q.state.changes
	q.state.changes = nil
	return write(ctx, q.parts.Control, changes)
}

func write(ctx context.Context, store control.Store, changes []change) (err error) {
	if len(changes) == 0 {
		return nil
	}
	ops := make([]control.Op, len(changes))
	for i, c := range changes {
		ops[i].Key = c.key
		switch value := c.value.(type) {
		case nil:
			ops[i].Delete = true
		case []byte:
			ops[i].Value = value
		default:
			if ops[i].Value, err = json.Marshal(value); err != nil {
				return fmt.Errorf("encode %s: %w", c.key, err)
			}
		}
	}
	return control.Apply(ctx, store, ops...)
}

// load reads the state unless it is in memory, and removes what an interrupted write has left.
func (q *Queue) load(ctx context.Context) error {
	if q.state != nil {
		return nil
	}
	q.state = newState(keysOf(q.Name()))
	for _, step := range []func(context.Context) error{q.loadCursor, q.loadMessages, q.adoptJournal, q.upgrade, q.removeStaleLetters} {
		if err := step(ctx); err != nil {
			return fmt.Errorf("load: %w", err)
		}
	}
	return nil
}

func (q *Queue) loadCursor(ctx context.Context) error {
	_, err := jsonrecord.Read(ctx, q.parts.Control, q.state.keys.cursor(), format, &q.state.cursor)
	return err
}

func (q *Queue) loadMessages(ctx context.Context) error {
	s, pieces := q.state, map[string]bool{}
	err := q.parts.Control.List(ctx, s.keys.messages(), func(key string, value []byte) error {
		m := &message{}
		if err := jsonrecord.Decode(value, format, m); err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
		if m.Number >= s.cursor.Next {
			s.changes = append(s.changes, change{key: key})
			return nil
		}
		for i := range m.Pieces {
			pieces[s.keys.piece(m.Number, i)] = true
		}
		s.insert(m)
		return nil
	})
	if err != nil {
		return err
	}
	return control.ListKeys(ctx, q.parts.Control, s.keys.pieces(), func(key string) error {
		if !pieces[key] {
			s.changes = append(s.changes, change{key: key})
		}
		return nil
	})
}

// upgrade gives the messages of format 1 their order. They keep their groups.
func (q *Queue) upgrade(ctx context.Context) error {
	s := q.state
	if s.cursor.Format == format {
		return nil
	}
	clear(s.lines)
	for _, number := range slices.Sorted(maps.Keys(s.messages)) {
		m := s.messages[number]
		e, change, err := q.events.envelope(ctx, m)
		if err != nil && !isUnreadable(err) { // a pull reports an unreadable event
			return err
		}
		if err == nil {
			order, _ := q.route(&change, e) // and the error of an expression
			m.setOrder(&order)
		}
		s.enterLines(m)
		s.save(m)
	}
	s.cursor.Format = format
	s.changes = append(s.changes, change{s.keys.cursor(), s.cursor})
	return nil
}
