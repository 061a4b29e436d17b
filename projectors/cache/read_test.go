package cache

import (
	"reflect"
	"testing"
)

func TestSharedCommandEqualsSingleOnes(t *testing.T) {
	s, g := liveStore(t, testClient(t, nil), orders)
	mustWrite(t, g, 5, order("1", "7", "", "one"), order("2", "7", "", "two"), gone("3"))
	p, err := s.pointer(t.Context(), false)
	must(t, err)
	ids := []string{"2", "missing", "1", "3", "2"}
	all, err := s.fetch(t.Context(), p, ids)
	must(t, err)
	for i, id := range ids {
		one, err := s.readEach(t.Context(), p.keys.documents+id, s.liveKey(), p.keys.writes, s.termKey())
		must(t, err)
		if all[i] != (fetched{one[0], one[1], one[2], one[3]}) {
			t.Errorf("%q is %v alone, and %v with others", id, one, all[i])
		}
	}
}

func TestSharedLookupsEqualSingleOnes(t *testing.T) {
	s, g := liveStore(t, testClient(t, nil), orders)
	mustWrite(t, g, 5, order("1", "7", "", "one"), order("2", "7", "", "two"), order("3", "8", "", "three"))
	p, err := s.pointer(t.Context(), false)
	must(t, err)
	by := p.record.Lookups[0]
	pages := []pageRequest{{by, "7", "", 10}, {by, "8", "", 10}, {by, "9", "", 10}, {by, "7", "", 1}, {by, "7", "1", 10}}
	var alone [][]any
	for i, documents := range []int{2, 1, 0, 1, 1} {
		one, err := s.readLookups(t.Context(), p, pages[i:i+1])
		if must(t, err); len(one[0]) != 4+2*documents {
			t.Fatalf("%v is %v, want %d documents", pages[i], one, documents)
		}
		alone = append(alone, one...)
	}
	all, err := s.readLookups(t.Context(), p, pages)
	if must(t, err); !reflect.DeepEqual(all, alone) {
		t.Errorf("the pages are %v alone, and %v together", alone, all)
	}
}
