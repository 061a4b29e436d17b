package searchbox

import (
	"context"
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

func TestKeysAreCountedOnce(t *testing.T) {
	searches := 0
	b := &Box{Engine: func(_ context.Context, q query.Query) (*query.Result, error) {
		searches++
		result := &query.Result{}
		for _, field := range q.Facets {
			result.Facets = append(result.Facets, query.Facet{Field: field, Keys: field == "attrs.*", Buckets: []query.Bucket{{Value: []byte(`"cloth"`)}}})
		}
		return result, nil
	}}
	answer, err := b.Search(t.Context(), Request{Facets: []string{"attrs.*", "attrs.*"}})
	if err != nil || searches != 2 || len(answer.Facets) != 3 {
		t.Errorf("%d searches give %+v, %v", searches, answer, err)
	}
}
