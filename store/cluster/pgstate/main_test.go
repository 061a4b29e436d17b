package pgstate

import (
	"crypto/rand"
	"log/slog"
	"net/url"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/journaltest"
)

func TestMain(m *testing.M) {
	// The driver sends a cancel request for an abandoned connection, for up to 15 seconds.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/jackc/pgx/v5/pgconn.(*PgConn).asyncClose.func1"))
}

var quiet = slog.New(slog.DiscardHandler)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newSchema() string { return "lanternist_" + strings.ToLower(rand.Text()) }

func open(t testing.TB, url, schema string) *State {
	t.Helper()
	s, err := Open(t.Context(), Config{URL: url, Schema: schema, Deployment: "shop", Node: "a"}, quiet)
	check(t, err)
	t.Cleanup(func() { s.Close() })
	return s
}

// take takes the source duty, and returns the fence of its new term.
func take(t testing.TB, s *State) cluster.Fence {
	t.Helper()
	r, err := s.Roster(t.Context())
	check(t, err)
	seen := r.Duty(cluster.Source)
	next := cluster.Duty{Name: cluster.Source, Term: seen.Term + 1, Node: "a"}
	check(t, s.Swap(t.Context(), seen, next))
	return func() cluster.Duty { return next }
}

func controlOf(s *State, fence cluster.Fence) control.Store { return s.newControl(fence) }

func fill(t testing.TB, l *Log, from, to uint64) {
	t.Helper()
	for sequence := from; sequence <= to; sequence++ {
		check(t, l.Append(t.Context(), sequence, journaltest.Entry(sequence)))
	}
}

// changed returns a URL after a change.
func changed(t testing.TB, address string, change func(*url.URL)) string {
	t.Helper()
	u, err := url.Parse(address)
	check(t, err)
	change(u)
	return u.String()
}

// proxied returns a proxy of a database, and the URL that leads through it.
func proxied(t *testing.T, address string) (proxy *faultproxy.Proxy, through string) {
	t.Helper()
	through = changed(t, address, func(u *url.URL) {
		var err error
		proxy, err = faultproxy.New(u.Host)
		check(t, err)
		u.Host = proxy.Address()
	})
	t.Cleanup(func() { proxy.Close() })
	return proxy, through
}
