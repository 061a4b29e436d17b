package stream

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
)

// ErrHoldFull means that Config.HoldEvents events are held.
var ErrHoldFull = errors.New("too many events are held")

// held counts the keys of the events that are dead letters or wait behind one. Later events with these keys must wait,
// too.
type held struct {
	loaded bool
	events int
	keys   map[string]int // how many of the events have the key
	tables map[string]int // how many have the key of a row of the table, or are within the group
	whole  map[string]int // how many have the key of the whole table or group
}

// wholeTable is the end of the key of a whole table. The key of a row never has a *.
const wholeTable = "/*"

// The beginnings of the keys that stand for Order.Within and Order.Whole.
const (
	withinGroup = "in:"
	wholeGroup  = "all:"
)

// keysOf returns the keys of what an event concerns.
func (p *Projector) keysOf(ctx context.Context, ev *event.Event) (keys []string, err error) {
	if p.cfg.Order == nil {
		return defaultKeys(ev), nil
	}
	var order Order
	err = p.repeat(ctx, func() (err error) {
		order, err = p.cfg.Order(ctx, ev)
		return err
	})
	add := func(prefix string, names []string) {
		for _, name := range names {
			keys = append(keys, prefix+name)
		}
	}
	add("key:", order.Keys)
	add(withinGroup, order.Within)
	add(wholeGroup, order.Whole)
	return keys, err
}

// findNewKeys computes the keys of the letters again, because Config.Order may have changed since they were stored. A
// letter then has both its stored keys and its present ones. A gap has none if it lacks either, because it may then be
// overtaken.
func (p *Projector) findNewKeys(ctx context.Context) error {
	if p.cfg.Order == nil || p.newKeys != nil {
		return nil
	}
	changed := map[string][]string{}
	err := p.parts.Letters.List(ctx, deadletter.Filter{Projector: p.cfg.Name}, func(head deadletter.Letter) error {
		l, found, err := p.parts.Letters.Get(ctx, head.ID)
		if err != nil || !found || l.Class == deadletter.Damaged {
			return err
		}
		ev, err := p.eventOf(ctx, &l)
		if err != nil {
			return ctx.Err() // the letter keeps its stored keys, and a redrive reports the error
		}
		if l.Sent == nil && p.nameDocument(&l, &ev) { // an earlier version has parked it
			l.Attempts = 0 // Park adds the stored ones
			if err := p.parts.Letters.Park(ctx, l); err != nil {
				return err
			}
		}
		keys, err := p.keysOf(ctx, &ev)
		if ev.Op == event.Gap && (len(keys) == 0 || len(l.Keys) == 0) {
			changed[l.ID] = nil
		} else if keys = slices.DeleteFunc(keys, func(key string) bool { return slices.Contains(l.Keys, key) }); len(keys) > 0 {
			changed[l.ID] = slices.Concat(l.Keys, keys)
		}
		return err
	})
	if err == nil {
		p.newKeys = changed
	}
	return err
}

// letterKeys returns all keys of a letter.
func (p *Projector) letterKeys(l *deadletter.Letter) []string {
	if keys, changed := p.newKeys[l.ID]; changed {
		return keys
	}
	return l.Keys
}

// wholeOf returns the table or group that a key stands for as a whole.
func wholeOf(key string) (name string, ok bool) {
	if name, ok = strings.CutPrefix(key, wholeGroup); ok || strings.HasPrefix(key, withinGroup) {
		return name, ok
	}
	return strings.CutSuffix(key, wholeTable)
}

// defaultKeys returns the keys of an event when Config.Order is nil.
func defaultKeys(ev *event.Event) []string {
	if ev.Schema == nil {
		return []string{"message:" + ev.Prefix}
	}
	var keys []string
	for _, r := range []row.Row{ev.After, ev.Before} {
		if r == nil {
			continue
		}
		of := event.Event{Op: ev.Op, Schema: ev.Schema, After: r}
		key := string(of.AppendSubject(nil))
		if key == ev.Schema.QualifiedName() {
			keys = nil
			break
		}
		if !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	if keys == nil || ev.Op == event.Truncate {
		return []string{ev.Schema.QualifiedName() + wholeTable}
	}
	return keys
}

// tableOf returns the table of a row's key.
func tableOf(key string) string { return key[:max(0, strings.LastIndexByte(key, '/'))] }

// blocks reports whether an event with any of the keys must wait.
func (h *held) blocks(keys []string) bool {
	return h.events > 0 && slices.ContainsFunc(keys, h.blocksKey)
}

func (h *held) blocksKey(key string) bool {
	if name, ok := wholeOf(key); ok {
		return h.whole[name] > 0 || h.tables[name] > 0
	}
	if name, ok := strings.CutPrefix(key, withinGroup); ok {
		return h.whole[name] > 0
	}
	return h.keys[key] > 0 || h.whole[tableOf(key)] > 0
}

// add records that an event is held (by is 1), or no longer held (by is -1).
func (h *held) add(keys []string, by int) {
	if h.keys == nil {
		h.keys, h.tables, h.whole = map[string]int{}, map[string]int{}, map[string]int{}
	}
	h.events += by
	for _, key := range keys {
		if name, ok := wholeOf(key); ok {
			change(h.whole, name, by)
		} else if name, ok := strings.CutPrefix(key, withinGroup); ok {
			change(h.tables, name, by)
		} else {
			change(h.keys, key, by)
			change(h.tables, tableOf(key), by)
		}
	}
}

func change(counts map[string]int, key string, by int) {
	if counts[key] += by; counts[key] <= 0 {
		delete(counts, key)
	}
}

// inOrder waits for the right to hand events on in order. done releases it.
func (p *Projector) inOrder(ctx context.Context) (done func(), err error) {
	return acquire(ctx, p.ordering)
}

// acquire puts a token into a channel. done takes it out.
func acquire(ctx context.Context, lock chan struct{}) (done func(), err error) {
	select {
	case lock <- struct{}{}:
		return func() { <-lock }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// load reads the held events from the dead letters.
func (p *Projector) load(ctx context.Context) error {
	var h held
	err := p.repeat(ctx, func() error {
		if err := p.findNewKeys(ctx); err != nil {
			return err
		}
		h = held{loaded: true}
		return p.parts.Letters.List(ctx, deadletter.Filter{Projector: p.cfg.Name}, func(l deadletter.Letter) error {
			h.add(p.letterKeys(&l), 1)
			return checkReadable(&l)
		})
	})
	if err != nil {
		return fmt.Errorf("read what is held: %w", err)
	}
	p.held = h
	return nil
}

// checkReadable returns an error for a damaged letter, because it is unknown which events must wait for it.
func checkReadable(l *deadletter.Letter) error {
	if l.Class == deadletter.Damaged {
		return sink.Fatalf("lanternist deadletters discard "+l.ID, "dead letter %s is damaged: which events wait for it is not known", l.ID)
	}
	return nil
}

// splitHeld returns the indexes of the events that may be handed on. It stores those that must wait durably as waiting
// letters, and returns their number. It returns an event in later instead if it must also wait for an event that is not
// finished yet: as a letter, it could be released before that one.
func (p *Projector) splitHeld(ctx context.Context, events []event.Event) (free, later []int, waiting int64, err error) {
	var freeKeys, laterKeys held
	for i := range events {
		keys, err := p.keysOf(ctx, &events[i])
		if err != nil {
			return nil, nil, waiting, err
		}
		switch blocked := p.held.blocks(keys); {
		case laterKeys.blocks(keys), blocked && freeKeys.blocks(keys):
			later = append(later, i)
			laterKeys.add(keys, 1)
		case blocked:
			stored, err := p.keepWaiting(ctx, &events[i])
			if err != nil {
				return nil, nil, waiting, err
			}
			if stored {
				waiting++
			}
		default:
			free = append(free, i)
			freeKeys.add(keys, 1)
		}
	}
	return free, later, waiting, nil
}

// keepWaiting stores an event as a waiting letter. It returns false if it was stored before a crash.
func (p *Projector) keepWaiting(ctx context.Context, ev *event.Event) (stored bool, err error) {
	l, err := p.letter(ctx, ev)
	if err != nil {
		return false, err
	}
	var kept bool
	err = p.repeat(ctx, func() (err error) {
		_, kept, err = p.parts.Letters.Parked(ctx, p.cfg.Name, l.DocumentID)
		return err
	})
	if err != nil || kept {
		return false, err
	}
	blocked := slices.DeleteFunc(slices.Clone(l.Keys), func(key string) bool { return !p.held.blocksKey(key) })
	l.Class, l.Reason = deadletter.Waiting, "an earlier event of "+strings.Join(blocked, ", ")+" is a dead letter"
	p.firstWaiting = min(p.firstWaiting, l.Offset)
	return true, p.keep(ctx, l)
}
