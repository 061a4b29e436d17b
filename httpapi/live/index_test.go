package live

import (
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func equal(field string, values ...string) Equality {
	return Equality{Field: field, Values: values}
}

func numbers(n int) (texts []string) {
	for i := range n {
		texts = append(texts, strconv.Itoa(i))
	}
	return texts
}

func where(equalities ...Equality) Query {
	q := everything()
	q.Equalities = equalities
	return q
}

// counted adds the calls of a query's Select to a number.
func counted(q Query, calls *atomic.Int32) Query {
	selects := q.Select
	q.Select = func(document []byte) []byte {
		calls.Add(1)
		return selects(document)
	}
	return q
}

func TestSharedConditionIsNoIndex(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		var calls atomic.Int32
		for _, user := range numbers(200) {
			w.follow(counted(where(equal("user", user), equal("tenant", "acme"), equal("open", "true")), &calls))
		}
		w.round("1", `{"tenant":"acme","user":77,"open":true}`)
		if synctest.Wait(); calls.Load() > 2 {
			t.Errorf("%d subscriptions were evaluated", calls.Load())
		}
	})
}

func TestEqualitiesWithManyValues(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		most, tooMany := w.follow(where(equal("a.b", numbers(MaxValues)...))), w.follow(where(equal("a.b", numbers(MaxValues+1)...)))
		twice, none := w.follow(where(equal("a.b", "7", "7"))), w.follow(where(equal("a.b")))
		if most.place.kind != placeValues || tooMany.place.kind != placeBroad {
			t.Errorf("places %d and %d", most.place.kind, tooMany.place.kind)
		}
		w.round("1", `{"a":[{"b":[7,1023]},{"b":7}]}`)
		for _, s := range []*Subscription{most, tooMany, twice} {
			w.want(s, "+1 @2")
		}
		w.want(none, "@2")
		w.hubs.Close()
		if x := &most.hub.index; len(x.byValue)+len(x.broad)+len(x.holders.first)+len(x.holders.others)+x.reading > 0 {
			t.Errorf("the index keeps %v, %v, %v and %d readers", x.byValue, x.broad, x.holders, x.reading)
		}
	})
}

func TestBodiesAreShared(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		var calls atomic.Int32
		keyed := counted(ownedBy("ada"), &calls)
		keyed.Key = "ada"
		all := []*Subscription{w.follow(keyed), w.follow(keyed), w.follow(ownedBy("ada")), w.follow(everything())}
		w.round("1", order("ada", "a", ""))
		var bodies []*byte
		for _, s := range all {
			bodies = append(bodies, &w.want(s, "+1 @2").Puts[0].Body[0])
		}
		if bodies[0] != bodies[1] || bodies[0] != bodies[2] || bodies[0] == bodies[3] || calls.Load() != 1 {
			t.Errorf("bodies at %v after %d calls", bodies, calls.Load())
		}
	})
}

func TestAlternativesAreIndexed(t *testing.T) {
	inWorld(t, Config{}, func(t *testing.T, w *world) {
		var calls atomic.Int32
		var all []*Subscription
		for _, user := range numbers(2 * MaxBroad) {
			q := everything()
			q.Alternatives = [][]Equality{{equal("owner", user)}, {equal("open", "true"), equal("team", user)}, {equal("owner", user, "x"+user)}}
			all = append(all, w.follow(counted(q, &calls)))
		}
		partly := everything()
		partly.Alternatives = [][]Equality{{equal("owner", "0")}, nil}
		broad := w.follow(partly)
		w.round("1", `{"owner":[7,"x8"],"team":[7,9],"open":true}`)
		for _, s := range []*Subscription{all[7], all[8], all[9], broad} {
			w.want(s, "+1 @2")
		}
		if calls.Load() != 3 {
			t.Errorf("%d subscriptions were evaluated", calls.Load())
		}
		if w.hubs.Close(); len(broad.hub.index.byValue) > 0 {
			t.Errorf("the index keeps %v", broad.hub.index.byValue)
		}
	})
}
