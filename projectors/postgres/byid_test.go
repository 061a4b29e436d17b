package postgres

import (
	"errors"
	"reflect"
	"testing"

	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
)

// The shared statement is called directly, because reads hide its failure by making their own.
func TestSharedStatementEqualsSingleOnes(t *testing.T) {
	s := testClient(t, nil).Store(sinktest.Shop(t))
	const odd = `{"a,\`
	g := createdWith(t, s, 1, "1", `{"id":1}`)
	if _, err := g.Write(t.Context(), 9, []views.Document{{ID: odd, Body: []byte(`{"id":2}`)}, {ID: "deleted"}}); err != nil {
		t.Fatal(err)
	}
	promote(t, s, 1)
	r, err := s.liveRecord(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	ids := []string{odd, "1", "NULL", "", "1", "deleted"}
	all, err := s.getAll(t.Context(), r, ids)
	if err != nil || all[0] == nil {
		t.Fatal(all, err)
	}
	for i, id := range ids {
		if one, ok, err := s.get(t.Context(), r, id); err != nil || ok != (all[i] != nil) || ok && !reflect.DeepEqual(one, *all[i]) {
			t.Errorf("%q is %v alone (%v), and %v with others", id, one, err, all[i])
		}
	}
	createdWith(t, s, 2, "1", `{"id":3}`)
	promote(t, s, 2)
	if _, err := s.getAll(t.Context(), r, ids); !errors.Is(err, errMoved) {
		t.Errorf("a read of the old generation returns %v", err)
	}
}
