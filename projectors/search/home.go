package search

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// sharedState has the state that the stores of one view share. Each store has its own definition of the view.
//
// A query is translated by one definition, which determines the names of exact fields and the types of values. On an
// index with another definition, it would miss documents. So each search uses the store that the live index belongs to,
// and is repeated if another index has become live in the meantime.
type sharedState struct {
	visible   *visibility
	promoting sync.Mutex
	term      atomic.Uint64 // see UseTerm
	sessions  sink.Sessions[*marks]
	lastRead  atomic.Int64 // the generation that a lossCheck has last found live
	repeats   repeats
	gets      sink.SharedReads[bool, string, stored] // see Store.getLive
	unshared  atomic.Int64                           // how many further calls of Get send a separate request, if positive
	ranks     sync.Map                               // of type ranks, by index
	whole     sync.Map                               // by field, visibility.changes when no document had an unindexed value in it
	// Warnings about the aliases of users, from the last promotion and the last listing. Both may be nil.
	refusedAliases, leftAliases atomic.Pointer[[]string]

	mu      sync.Mutex
	stores  map[string]*Store // by the hash of their definition
	hashes  map[string]string // of definitions, by index
	live    *Store            // of the live index; nil when it is not known
	asked   int               // visibility.moves when live was set
	towards *Store            // of the index that is being promoted
	// displaced has, by hash, a store whose keys have other rules than those of the one in stores.
	displaced map[string]*Store
}

func newHome(visible *visibility) *sharedState {
	return &sharedState{visible: visible, stores: map[string]*Store{}, hashes: map[string]string{}, displaced: map[string]*Store{}}
}

// Redefined returns a store of the same documents with another definition of the view. The two share their state:
// searches through either use the definition of the live generation.
func (s *Store) Redefined(view *views.View) *Store {
	other := defined(s.client, view)
	other.sharedState = s.sharedState
	other.known(view.Hash())
	return other
}

// known registers the store under the hash of its definition.
func (s *Store) known(hash string) {
	s.hash = hash
	s.mu.Lock()
	defer s.mu.Unlock()
	if other := s.stores[hash]; other != nil && !views.SameRules(other.binding, s.binding) {
		s.displaced[hash] = other
	}
	s.stores[hash] = s
}

// alone reports whether this store can search every index of the view. It can if the view has one known definition.
func (s *Store) alone() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.aloneLocked()
}

// aloneLocked is alone for a caller that holds s.mu.
func (s *Store) aloneLocked() bool { return len(s.stores)+len(s.displaced) < 2 }

// of returns the store of a definition; nil if the definition is not known.
func (h *sharedState) of(hash, binding string) *Store {
	h.mu.Lock()
	defer h.mu.Unlock()
	if other := h.displaced[hash]; other != nil && views.SameRules(other.binding, binding) {
		return other
	}
	return h.stores[hash]
}

// saw records the definition of an index.
func (h *sharedState) saw(index, hash string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.hashes[index] = hash
}

// definition returns the hash of an index's definition; "" if it is unknown.
func (h *sharedState) definition(index string) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.hashes[index]
}

// begin records that the alias is being moved to an index of store s.
func (h *sharedState) begin(s *Store, index string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.towards = s
	h.visible.move(index)
}

// end records that the move of the alias has ended. If err is nil, it now points to an index of store s.
func (h *sharedState) end(s *Store, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.visible.move("")
	h.live = nil
	if err == nil {
		h.live, h.asked = s, h.visible.moves()
	}
}

// reader returns the store that searches must use now, and the number of moves for which this is valid. While the alias
// is being moved to an index with another definition, it waits.
func (h *sharedState) reader(ctx context.Context, s *Store) (*Store, int, error) {
	for {
		h.mu.Lock()
		moves, settled := h.visible.state()
		live, alone := h.live, s.aloneLocked()
		known := live != nil && h.asked == moves
		if settled != nil && live != nil && live.hash == h.towards.hash && views.SameRules(live.binding, h.towards.binding) {
			known, settled = true, nil // from one index of the definition to another
		}
		h.mu.Unlock()
		switch {
		case alone:
			return s, moves, nil
		case settled != nil:
			select {
			case <-settled:
			case <-ctx.Done():
				return nil, 0, ctx.Err()
			}
		case known:
			return live, moves, nil
		default:
			if err := h.ask(ctx, s, moves); err != nil {
				return nil, 0, err
			}
		}
	}
}

// ask asks Elasticsearch which index is live.
func (h *sharedState) ask(ctx context.Context, s *Store, moves int) error {
	states, err := s.states(ctx)
	if err != nil {
		return err
	}
	live := s // if nothing is live, or the definition of the live index is unknown, s returns the error or the answer
	for _, state := range states {
		if _, ok := state.Aliases[s.names.alias]; !ok {
			continue
		}
		about := state.Mappings.Meta.Lanternist
		live = cmp.Or(h.of(about.Hash, about.Binding), s)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if now, _ := h.visible.state(); now == moves {
		h.live, h.asked = live, moves
	}
	return nil
}

// ofCursor returns the store that searches the pages of a cursor.
func (h *sharedState) ofCursor(s *Store, text string) (*Store, error) {
	c, err := readCursor(text)
	if err != nil || c.Definition == "" || c.Definition == s.hash {
		return s, nil //nolint:nilerr // decodeCursor reports the error
	}
	if owner := h.of(c.Definition, s.binding); owner != nil {
		return owner, nil
	}
	return nil, fmt.Errorf("%w: the view's definition has changed", query.ErrCursorExpired)
}
