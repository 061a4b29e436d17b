package live

import "hash/maphash"

// idKey stands for the id of a document. It has no pointer, so the garbage collector skips the maps that use it.
type idKey [2]uint64

var secondSeed = maphash.MakeSeed()

func keyOf(id string) idKey {
	return idKey{maphash.String(hashSeed, id), maphash.String(secondSeed, id)}
}

// holders maps a document to the subscriptions that have it, or an unreleased change of it. It stores their numbers.
// Most documents have one holder, which needs no object on the heap.
type holders struct {
	first  map[idKey]uint64
	others map[idKey]map[uint64]struct{}
}

func newHolders() holders {
	return holders{first: map[idKey]uint64{}, others: map[idKey]map[uint64]struct{}{}}
}

// any reports whether a document has a holder.
func (h holders) any(key idKey) bool { return h.first[key] != 0 || h.others[key] != nil }

func (h holders) has(key idKey, s *Subscription) bool {
	_, has := h.others[key][s.number]
	return has || h.first[key] == s.number
}

// each calls visit with the number of each holder. visit may remove that holder.
func (h holders) each(key idKey, visit func(number uint64)) {
	if number := h.first[key]; number != 0 {
		visit(number)
	}
	for number := range h.others[key] {
		visit(number)
	}
}

// addHolder adds a subscription that does not hold the document yet.
func (x *index) addHolder(key idKey, s *Subscription) {
	x.mu.Lock()
	defer x.mu.Unlock()
	switch h := x.holders; {
	case h.first[key] == 0:
		h.first[key] = s.number
	case h.others[key] == nil:
		h.others[key] = map[uint64]struct{}{s.number: {}}
	default:
		h.others[key][s.number] = struct{}{}
	}
}

func (x *index) removeHolder(key idKey, s *Subscription) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if h := x.holders; h.first[key] == s.number {
		delete(h.first, key)
	} else if delete(h.others[key], s.number); len(h.others[key]) == 0 {
		delete(h.others, key)
	}
}
