package live

import (
	"math"
	"slices"
	"sync"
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
	holders holders
	serial  uint64 // of the newest subscription
	reading int    // subscriptions whose first read has not ended
	// commonID is nil until a query has a Query.CommonID. byID has such a query under its result.
	commonID func(id string) string
}

// place is where the index has a subscription.
type place struct {
	kind placeKind
	keys []Equality // no field and no value occurs twice; only placeValues has fields
}

// entries iterates over the fields and values under which the index has the subscription.
func (p place) entries(yield func(field, value string) bool) {
	for _, key := range p.keys {
		for _, value := range key.Values {
			if !yield(key.Field, value) {
				return
			}
		}
	}
}

// include adds the values of an equality to the place.
func (p *place) include(e *Equality) {
	i := slices.IndexFunc(p.keys, func(key Equality) bool { return key.Field == e.Field })
	if i < 0 {
		i, p.keys = len(p.keys), append(p.keys, Equality{Field: e.Field})
	}
	values := slices.Concat(p.keys[i].Values, e.Values)
	slices.Sort(values)
	p.keys[i].Values = slices.Compact(values)
}

type placeKind int

const (
	placeBroad placeKind = iota
	placeID
	placeValues
)

// booleanLoad is the load that choose adds for a boolean, because many documents have each of its values.
const booleanLoad = 100

// choose returns the place with the least load for a query: one of its equalities, or one of each alternative.
func (x *index) choose(q Query) place {
	if q.HasID {
		if q.CommonID != nil {
			q.ID = q.CommonID(q.ID)
		}
		return place{kind: placeID, keys: []Equality{{Values: []string{q.ID}}}}
	}
	single, singleLoad := x.cover(q.Equalities)
	several, severalLoad := x.cover(q.Alternatives...)
	switch {
	case severalLoad < singleLoad:
		return several
	case singleLoad < noPlace:
		return single
	}
	return place{kind: placeBroad, keys: []Equality{{Values: []string{""}}}}
}

// noPlace is the load of conditions that cannot be indexed.
const noPlace = math.MaxInt

// cover returns the place that has the best equality of each list, and its load.
func (x *index) cover(lists ...[]Equality) (p place, total int) {
	if len(lists) == 0 {
		return place{}, noPlace
	}
	p.kind = placeValues
	for _, equalities := range lists {
		e, load := x.best(equalities)
		if e == nil {
			return place{}, noPlace
		}
		p.include(e)
		total += load
	}
	return p, total
}

// best returns the equality whose values have the fewest subscriptions so far, or nil. Of equal ones, it is the one
// whose field has the most values in the index, and then the last.
func (x *index) best(equalities []Equality) (best *Equality, least int) {
	for i := range equalities {
		e := &equalities[i]
		if len(e.Values) > MaxValues {
			continue
		}
		load := x.load(e)
		if best == nil || load < least || load == least && len(x.byValue[e.Field]) >= len(x.byValue[best.Field]) {
			best, least = e, load
		}
	}
	return best, least
}

func (x *index) load(e *Equality) (load int) {
	for _, value := range e.Values {
		load += 1 + x.byValue[e.Field][value].size()
		if value == "true" || value == "false" {
			load += booleanLoad
		}
	}
	return load
}

// groupsAt returns the map that has the subscriptions of a place. It creates that of a field if necessary.
func (x *index) groupsAt(p place, field string) groups {
	switch {
	case p.kind == placeBroad:
		return x.broad
	case p.kind == placeID:
		return x.byID
	case x.byValue[field] == nil:
		x.byValue[field] = groups{}
	}
	return x.byValue[field]
}

// add adds a subscription that has not read yet, and gives it its serial number.
func (x *index) add(s *Subscription, commonID func(id string) string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if commonID != nil {
		x.commonID = commonID
	}
	for field, value := range s.place.entries {
		x.groupsAt(s.place, field).add(value, s)
	}
	x.serial++
	x.reading++
	s.serial = x.serial
}

func (x *index) remove(s *Subscription) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for field, value := range s.place.entries {
		at := x.groupsAt(s.place, field)
		if at.remove(value, s); len(at) == 0 && s.place.kind == placeValues {
			delete(x.byValue, field)
		}
	}
}

// endRead records that a subscription's first read has ended.
func (x *index) endRead() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.reading--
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
		if x.commonID != nil {
			add(x.byID[x.commonID(id)])
		}
		for field, values := range x.byValue {
			EachValue(document, field, func(value []byte) { add(values[string(value)]) })
		}
	}
	return candidates, x.serial, x.reading > 0 || x.holders.any(keyOf(id))
}
