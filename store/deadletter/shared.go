package deadletter

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/store/control"
)

// ErrElsewhere means that a letter was not changed, because another node of the cluster writes its view.
var ErrElsewhere = errors.New("another node writes the dead letters of this view")

// Share makes the store one of several that write the same letters, one in each node of a cluster. It must be called
// before the store is used.
//
// writer returns the control store through which this process writes the letters of a view, or nil if it may not write
// them. It must not block. Letters of relays, queues and other readers of events are written through the control store
// of Open.
//
// List, Get and Parked see the letters of all nodes. Count and Depths include another node's changes only after
// Recount, and Changes never does.
func (s *Store) Share(writer func(view string) control.Store) { s.writer = writer }

// Recount counts the letters of a view again, which another process may have changed. A process must call it before it
// begins to write them.
func (s *Store) Recount(ctx context.Context, view string) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	prefix := escape(view + ".")
	fresh := map[string]map[string]*tally{}
	for _, projector := range s.tallies.named(prefix) {
		fresh[projector] = map[string]*tally{}
	}
	err := control.ListKeys(ctx, s.control, documentPrefix+prefix, func(key string) error {
		e, err := parseEntry(key)
		if err != nil {
			return err
		}
		if fresh[e.projector] == nil {
			fresh[e.projector] = map[string]*tally{}
		}
		count(fresh[e.projector], e)
		if !s.sketch.has(e.projector, e.digest) { // a shared store removes nothing from its sketch
			s.sketch.add(e.projector, e.digest, 1)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("count the dead letters of %s: %w", view, err)
	}
	for projector, classes := range fresh {
		s.tallies.set(projector, classes)
	}
	return nil
}

// shared reports whether other processes write letters, too.
func (s *Store) shared() bool { return s.writer != nil }

// viewOf returns the view of a projector of documents. Its name is "<view>.<sink>".
func viewOf(projector string) string {
	return projector[:max(0, strings.LastIndexByte(projector, '.'))]
}

// writerOf returns the control store through which a letter is written, or nil if another node writes it. Only letters
// of documents have a generation.
func (s *Store) writerOf(l *Letter) control.Store {
	if !s.shared() || l.Generation == 0 {
		return s.control
	}
	return s.writer(viewOf(l.Projector))
}

// current reports whether the sketch has all letters of a projector.
func (s *Store) current(projector string) bool {
	return !s.shared() || s.writer(viewOf(projector)) != nil
}

// write replaces the letters in gone by those in put. All of them belong to one view, or to none.
func (s *Store) write(ctx context.Context, gone, put []Letter) error {
	some := gone
	if len(some) == 0 {
		some = put
	}
	if len(some) == 0 {
		return nil
	}
	store := s.writerOf(&some[0])
	if store == nil {
		return fmt.Errorf("view %s: %w", viewOf(some[0].Projector), ErrElsewhere)
	}
	return s.writeThrough(ctx, store, gone, put)
}

// rewrite replaces a letter for an erasure. If this process does not write the letter's view, it uses the control store
// of Open. So the leader can strip the letters of a node that is down.
func (s *Store) rewrite(ctx context.Context, old, l Letter) error {
	store := s.writerOf(&l)
	if store == nil {
		store = s.control
	}
	return s.writeThrough(ctx, store, []Letter{old}, []Letter{l})
}

// byWriter divides letters into the groups that can be written together. It keeps their order.
func (s *Store) byWriter(letters []Letter) (groups [][]Letter) {
	from := 0
	for i := range letters {
		if i == len(letters)-1 || s.shared() && letters[i+1].Projector != letters[i].Projector {
			groups, from = append(groups, letters[from:i+1:i+1]), i+1
		}
	}
	return groups
}
