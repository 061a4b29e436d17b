package search

import (
	"encoding/json"
	"net/http"
	"os"
	"testing"
)

// LoadIndex creates the live index of a store from the mappings and documents that an earlier version has written.
func LoadIndex(t *testing.T, s *Store, file string) {
	var fixture struct {
		Mappings  json.RawMessage
		Documents map[string]json.RawMessage
	}
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &fixture)
	}
	if err != nil {
		t.Fatal(err)
	}
	index := "/" + s.names.generation(1).index
	aliases := object{s.names.alias: object{"filter": hideCheckpoint()}, s.names.generation(1).writer: object{"is_hidden": true}}
	calls := []call{{method: http.MethodPut, path: index, body: object{"mappings": fixture.Mappings, "aliases": aliases}}}
	for id, source := range fixture.Documents {
		calls = append(calls, call{method: http.MethodPut, path: index + "/_doc/" + id, body: source})
	}
	for _, c := range calls {
		if err := s.client.do(t.Context(), c, nil); err != nil {
			t.Fatal(err)
		}
	}
}
