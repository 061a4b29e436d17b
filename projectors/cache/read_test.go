package cache

import "testing"

func TestSharedCommandEqualsSingleOnes(t *testing.T) {
	s, g := liveStore(t, testClient(t, nil), orders)
	mustWrite(t, g, 5, order("1", "7", "", "one"), order("2", "7", "", "two"), gone("3"))
	p, err := s.pointer(t.Context(), false)
	must(t, err)
	ids := []string{"2", "missing", "1", "3", "2"}
	all, err := s.fetch(t.Context(), p, ids)
	must(t, err)
	for i, id := range ids {
		one, err := s.readEach(t.Context(), p.keys.documents+id, s.liveKey(), p.keys.writes)
		must(t, err)
		if all[i] != (fetched{one[0], one[1], one[2]}) {
			t.Errorf("%q is %v alone, and %v with others", id, one, all[i])
		}
	}
}
