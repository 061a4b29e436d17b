package postgres

import (
	"errors"
	"log/slog"
	"testing"

	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/internal/query"
	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/projectors/storetest"
	"github.com/lanternist/lanternist/views"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// testClient returns a client of a new database.
func testClient(t testing.TB, change func(*Config)) *Client {
	t.Helper()
	cfg := Config{URL: devstack.Postgres(t).URL()}
	if change != nil {
		change(&cfg)
	}
	c, err := NewClient(cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func TestStore(t *testing.T) {
	storetest.Run(t, func(t *testing.T, view *views.View) storetest.Sink {
		s := testClient(t, nil).Store(view)
		return storetest.Sink{Store: s, Read: func(t *testing.T, id string) (string, bool) {
			doc, err := s.Documents().Get(t.Context(), id)
			if errors.Is(err, query.ErrNotFound) {
				return "", false
			}
			if err != nil {
				t.Fatal(err)
			}
			return string(doc.Body), true
		}}
	})
}
