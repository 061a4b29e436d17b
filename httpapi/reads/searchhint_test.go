package reads

import (
	"context"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/views/query"
)

// slowSearcher has a hint for each search.
type slowSearcher struct {
	apitest.Searcher
	err error
}

func (s *slowSearcher) Search(ctx context.Context, _ query.Query) (*query.Result, error) {
	if hint := query.HintOf(ctx); hint != nil {
		hint.Store(new("add an index"))
	}
	return &query.Result{}, s.err
}

func TestOnlyOperatorsGetHints(t *testing.T) {
	for status, err := range map[int]error{200: nil, 504: context.DeadlineExceeded} {
		w := newRuledWorld(t, func(w *ruledWorld) *View {
			v := inMemory(w)
			v.Search = &SearchSink{Projector: w, Documents: &slowSearcher{err: err}}
			return v
		}, nil)
		for caller, want := range map[string]bool{"admin": true, "reader": false, "manager": false} {
			if body := string(w.as(caller, "/v1/views/tickets/search").want(t, status).body); strings.Contains(body, "add an index") != want {
				t.Errorf("%s got %s", caller, body)
			}
		}
	}
}
