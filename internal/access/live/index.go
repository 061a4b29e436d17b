package live

import (
	"slices"
	"sync"

	"github.com/lanternist/lanternist/internal/access/live/filter"
)

// group is a set of subscriptions. Most groups have one, which needs no map. Hubs.mu guards it.
type group struct {
	one  *Subscription
	more map[*Subscription]struct{}
}

// add adds a subscription that the group does not have.
func (g *group) add(s *Subscription) {
	switch {
	case g.one == nil:
		g.one = s
	case g.more == nil:
		g.more = map[*Subscription]struct{}{s: {}}
	default:
		g.more[s] = struct{}{}
	}
}

func (g *group) remove(s *Subscription) {
	if g.one == s {
		g.one = nil
	} else if delete(g.more, s); len(g.more) == 0 {
		g.more = nil
	}
}

func (g *group) size() int {
	switch {
	case g == nil:
		return 0
	case g.one == nil:
		return len(g.more)
	}
	return len(g.more) + 1
}

// all iterates over the subscriptions. The loop may remove them.
func (g *group) all(yield func(*Subscription) bool) {
	if g == nil || g.one != nil && !yield(g.one) {
		return
	}
	for s := range g.more {
		if !yield(s) {
			return
		}
	}
}

// groups maps a text to a group that is not empty.
type groups map[string]*group

func (m groups) add(key string, s *Subscription) {
	g := m[key]
	if g == nil {
		g = &group{}
		m[key] = g
	}
	g.add(s)
}

func (m groups) remove(key string, s *Subscription) {
	if g := m[key]; g != nil {
		if g.remove(s); g.size() == 0 {
			delete(m, key)
		}
	}
}

// index finds the subscriptions that a document may concern. A change needs both Hubs.mu and mu. Projectors read it
// under mu alone, and do not look into groups.
type index struct {
	mu      sync.RWMutex
	byValue map[string]groups // by field
	byID    groups            // subscriptions of one id
	broad   groups            // under "", the subscriptions that have neither
	holders groups            // by id, the subscriptions that have the document or an unreleased change of it
	serial  uint64            // of the newest subscription
	reading int               // subscriptions whose first read has not ended
}

// place is where the index has a subscription.
type place struct {
	kind   placeKind
	field  string
	values []string
}

type placeKind int

const (
	placeBroad placeKind = iota
	placeID
	placeValues
)

// booleanLoad is the load that choose adds for a boolean, because many documents have each of its values.
const booleanLoad = 100

// choose returns the best place for a query. That is the equality whose values have the fewest subscriptions so far.
// Of equal ones, it is the one whose field has the most values in the index, and then the last.
func (x *index) choose(q Query) place {
	if q.HasID {
		return place{kind: placeID, values: []string{q.ID}}
	}
	var best *filter.Equality
	least := 0
	for i := range q.Equalities {
		e := &q.Equalities[i]
		if len(e.Values) > MaxValues {
			continue
		}
		load := x.load(e)
		if best == nil || load < least || load == least && len(x.byValue[e.Field]) >= len(x.byValue[best.Field]) {
			best, least = e, load
		}
	}
	if best == nil {
		return place{kind: placeBroad, values: []string{""}}
	}
	return place{kind: placeValues, field: best.Field, values: slices.Compact(slices.Sorted(slices.Values(best.Values)))}
}

func (x *index) load(e *filter.Equality) (load int) {
	for _, value := range e.Values {
		load += 1 + x.byValue[e.Field][value].size()
		if value == "true" || value == "false" {
			load += booleanLoad
		}
	}
	return load
}

// groupsAt returns the map that has the subscriptions of a place. It creates that of a field if necessary.
func (x *index) groupsAt(p place) groups {
	switch {
	case p.kind == placeBroad:
		return x.broad
	case p.kind == placeID:
		return x.byID
	case x.byValue[p.field] == nil:
		x.byValue[p.field] = groups{}
	}
	return x.byValue[p.field]
}

// add adds a subscription that has not read yet, and gives it its serial number.
func (x *index) add(s *Subscription) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, value := range s.place.values {
		x.groupsAt(s.place).add(value, s)
	}
	x.serial++
	x.reading++
	s.serial = x.serial
}

func (x *index) remove(s *Subscription) {
	x.mu.Lock()
	defer x.mu.Unlock()
	at := x.groupsAt(s.place)
	for _, value := range s.place.values {
		at.remove(value, s)
	}
	if len(at) == 0 && s.place.kind == placeValues {
		delete(x.byValue, s.place.field)
	}
}

// endRead records that a subscription's first read has ended.
func (x *index) endRead() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.reading--
}

func (x *index) addHolder(id string, s *Subscription) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.holders.add(id, s)
}

func (x *index) removeHolder(id string, s *Subscription) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.holders.remove(id, s)
}

// route returns the groups whose results a document may belong to, and the serial number of the newest subscription.
// watched reports whether a subscription may have to remove the document.
func (x *index) route(id string, document []byte) (candidates []*group, serial uint64, watched bool) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if document != nil {
		add := func(g *group) {
			if g != nil {
				candidates = append(candidates, g)
			}
		}
		add(x.broad[""])
		add(x.byID[id])
		for field, values := range x.byValue {
			filter.Values(document, field, func(value []byte) { add(values[string(value)]) })
		}
	}
	return candidates, x.serial, x.reading > 0 || x.holders[id] != nil
}
