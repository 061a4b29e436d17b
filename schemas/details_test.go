package schemas_test

import (
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
)

// format1 is a definition as releases have stored it.
const format1 = `{"id":1,"version":1,"oid":16400,"namespace":"public","name":"orders","columns":[` +
	`{"name":"id","type":{"oid":1009,"mod":-1,"name":"text[]","class":15,"elem":{"oid":25,"mod":-1,"name":"text","class":1}}}],"key":[0],"identity":100}`

func TestDetailsGiveAnIDAndKeepTheVersion(t *testing.T) {
	kv := store(t)
	if err := kv.Put(t.Context(), "schemas/0000000001", []byte(format1)); err != nil {
		t.Fatal(err)
	}
	r := open(t, kv)
	released, _ := r.Schema(1)
	if !released.Incomplete {
		t.Fatalf("the definition of a release is %+v", released)
	}
	for i, change := range []func(*row.Type){
		func(*row.Type) {},
		func(t *row.Type) { t.Collation.Locale = "en_US.UTF-8" },
		func(t *row.Type) { t.Labels = "low\x00" },
		func(t *row.Type) { t.Base = "text" },
		func(t *row.Type) { t.Casing = "ascii" },
		func(t *row.Type) { t.Shift = 2 },
	} {
		s := orders("id")
		change(s.Columns[0].Type.Elem)
		for range 2 { // the second time, it is read from the store
			got, err := open(t, kv).Register(t.Context(), s)
			if err != nil || int(got.ID) != i+2 || got.Version != 1 || got.Incomplete || *got.Columns[0].Type.Elem != *s.Columns[0].Type.Elem {
				t.Fatalf("change %d gives %+v, %v", i, got, err)
			}
			if changes := schemas.Diff(released, got); len(changes) > 0 {
				t.Errorf("change %d is listed as %q", i, changes)
			}
		}
	}
	r = open(t, kv)
	if got := r.Distinct(released.OID); len(got) != 1 || got[0].ID != 1 {
		t.Errorf("distinct definitions are %+v", got)
	}
}

func TestIncompleteDefinitionGetsTheValuesOfOlderRows(t *testing.T) {
	r, released, now := open(t, store(t)), orders("id"), orders("id")
	released.Incomplete, released.Columns[0].Number = true, 1
	now.Partitioned, now.Columns[0].Number, now.Columns[0].Missing = true, 1, new("{}")
	for _, s := range []*row.Schema{released, now} {
		if _, err := r.Register(t.Context(), s); err != nil {
			t.Fatal(err)
		}
	}
	if got, _ := r.Schema(1); !got.Incomplete || !got.Partitioned || got.Columns[0].Missing == nil {
		t.Errorf("got %+v", got)
	}
}

func TestDefinitionOfANewerFormatIsRefused(t *testing.T) {
	kv := store(t)
	if err := kv.Put(t.Context(), "schemas/0000000001", []byte(`{"id":1,"format":5}`)); err != nil {
		t.Fatal(err)
	}
	if _, err := schemas.Open(t.Context(), kv); err == nil {
		t.Error("it was read")
	}
}
