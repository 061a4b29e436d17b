package postgres

import (
	"errors"
	"log/slog"
	"testing"

	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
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
	sinktest.Run(t, func(t *testing.T, view *views.View) sinktest.Sink {
		s := testClient(t, nil).Store(view)
		return sinktest.Sink{Store: s, Read: func(t *testing.T, id string) (string, bool) {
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
