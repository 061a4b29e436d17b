package row_test

import (
	"encoding/json"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func TestStoredDefinitionKeepsItsFormat(t *testing.T) {
	const (
		start = `{"id":1,"version":1,"oid":16400,"namespace":"public","name":"users","columns":[` +
			`{"name":"login","type":{"oid":16390,"mod":-1,"name":"public.citext","class":1`
		end = `}}],"key":[0],"identity":100`
	)
	for _, stored := range []string{
		start + end + `}`, start + end + `,"format":2}`,
		start + `,"casing":"ascii"` + end + `,"format":3}`, start + `,"shift":2` + end + `,"format":3}`,
		start + `},"switches":1` + end[1:] + `,"format":4}`,
	} {
		var s row.Schema
		if err := json.Unmarshal([]byte(stored), &s); err != nil {
			t.Fatal(err)
		}
		if again, err := json.Marshal(&s); err != nil || string(again) != stored {
			t.Errorf("%s is stored again as\n%s, %v", stored, again, err)
		}
	}
}
