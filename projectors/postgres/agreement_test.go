package postgres

import (
	"context"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
)

func TestLiveLookupsAgree(t *testing.T) {
	sinktest.RunLookups(t, func(t *testing.T, view *views.View) (sink.Store, sinktest.Lookup) {
		s := testClient(t, nil).Store(view)
		return s, func(ctx context.Context, lookup, value string, limit int) (ids []string, err error) {
			page, err := s.Documents().Lookup(ctx, lookup, value, "", limit)
			for _, doc := range page.Documents {
				ids = append(ids, doc.ID)
			}
			return ids, err
		}
	})
}
