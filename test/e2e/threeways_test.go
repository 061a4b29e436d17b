package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/examples/readyourwrites"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// threeWaysRounds is how often each way is used. LANTERNIST_E2E_ROUNDS overrides it.
var threeWaysRounds = testplan.Size(200, 1000)

// TestThreeWaysToReadYourWrites runs the example of docs/reading/tokens.md. No way may ever show a balance older than
// the one written.
func TestThreeWaysToReadYourWrites(t *testing.T) {
	testplan.Subject(t, "views/documents")
	t.Parallel()
	rounds := int64(roundsOf(t, threeWaysRounds))
	database := devstack.Postgres(t)
	database.Exec(readyourwrites.Schema, "INSERT INTO accounts (id, owner) VALUES (1, 'Ada'), (2, 'Bo'), (3, 'Cy'), (4, 'Di')")
	in := install(t, options{
		database: database, tables: []string{"public.accounts", "public.entries"}, views: map[string][]byte{"account": readyourwrites.View},
		more: "events: {store: {url: \"${DATABASE_URL}\"}}\n",
	})
	if code, _, stderr := in.run("migrations", "apply"); code != 0 {
		t.Fatalf("migrations: %s", stderr)
	}
	d := in.start()
	d.ready()
	c, err := lanternist.New(lanternist.Config{URL: in.base, HTTP: &http.Client{Timeout: client.Timeout, Transport: patient{client.Transport}}})
	if err != nil {
		t.Fatal(err)
	}
	session := &readyourwrites.Session{}
	for _, way := range []struct {
		name string
		id   int64
		// round deposits 1 and reads the account.
		round func(ctx context.Context, b *readyourwrites.Bank, id int64) (*readyourwrites.Account, error)
	}{
		{"synchronous", 1, func(ctx context.Context, b *readyourwrites.Bank, id int64) (*readyourwrites.Account, error) {
			return b.Deposit(ctx, id, 1)
		}},
		{"by version", 2, func(ctx context.Context, b *readyourwrites.Bank, id int64) (*readyourwrites.Account, error) {
			revision, err := b.DepositRevision(ctx, id, 1)
			if err != nil {
				return nil, err
			}
			return b.AccountSince(ctx, id, revision)
		}},
		{"by the client", 3, func(ctx context.Context, b *readyourwrites.Bank, id int64) (*readyourwrites.Account, error) {
			if err := session.Deposit(ctx, b, id, 1); err != nil {
				return nil, err
			}
			return session.Account(ctx, b, id)
		}},
		{"by the client, in search", 4, func(ctx context.Context, b *readyourwrites.Bank, id int64) (*readyourwrites.Account, error) {
			if err := session.Deposit(ctx, b, id, 1); err != nil {
				return nil, err
			}
			found, err := session.Owned(ctx, b, "Di")
			if err != nil || len(found) != 1 {
				return nil, fmt.Errorf("found %d accounts: %w", len(found), err)
			}
			return found[0], nil
		}},
	} {
		t.Run(way.name, func(t *testing.T) {
			b := &readyourwrites.Bank{DB: database.Conn(t.Context()), Lanternist: c}
			rounds := rounds
			if way.id == 4 {
				rounds = (rounds + 19) / 20 // each read refreshes the index
			}
			began := time.Now()
			for n := int64(1); n <= rounds; n++ {
				a, err := way.round(t.Context(), b, way.id)
				if err != nil {
					t.Fatalf("round %d: %v", n, err)
				}
				if a.Balance != n || a.Moved != n || a.Revision != n+1 {
					t.Fatalf("stale in round %d: %+v", n, a)
				}
			}
			t.Logf("%d rounds, none stale, %v each", rounds, time.Since(began)/time.Duration(rounds))
		})
	}
	t.Run("events", func(t *testing.T) { clientEvents(t, c, database.Conn(t.Context())) })
	d.stop()
}

// patient makes reads wait as long as allowed, because on an overloaded machine a refused read is not an error.
type patient struct{ http.RoundTripper }

func (p patient) RoundTrip(r *http.Request) (*http.Response, error) {
	if query := r.URL.Query(); r.Method == http.MethodGet && !query.Has("wait") && (query.Has("after") || query.Has("min_row_version")) {
		query.Set("wait", "30s")
		r = r.Clone(r.Context())
		r.URL.RawQuery = query.Encode()
	}
	return p.RoundTripper.RoundTrip(r)
}

// clientEvents waits for the event of a write, which may exist before the request, and appends to a stream.
func clientEvents(t *testing.T, c *lanternist.Client, conn *pgx.Conn) {
	before, err := lanternist.Token(t.Context(), conn)
	if err != nil {
		t.Fatal(err)
	}
	b := &readyourwrites.Bank{DB: conn, Lanternist: c}
	if _, err := b.Deposit(t.Context(), 1, 77); err != nil {
		t.Fatal(err)
	}
	e, err := c.Await(t.Context(), lanternist.EventQuery{Types: []string{"entries.created"}, From: before}, nil)
	if err != nil || !strings.Contains(string(e.Data), `"amount":77`) {
		t.Fatalf("event %+v, error %v", e, err)
	}
	placed := lanternist.NewEvent{Type: "order.placed", Data: []byte(`{"total": 5}`)}
	appended, err := c.Append(t.Context(), "order-42", lanternist.NoStream, placed)
	if err != nil || appended.Version != 1 || appended.Position == "" {
		t.Fatalf("appended %+v, error %v", appended, err)
	}
	_, err = c.Append(t.Context(), "order-42", lanternist.NoStream, placed)
	if problem, ok := errors.AsType[*lanternist.Error](err); !ok || !errors.Is(err, lanternist.ErrConflict) || problem.CurrentVersion != 1 {
		t.Errorf("a second first event: %v", err)
	}
	if err := c.Wait(t.Context(), "account", appended.Position); err != nil {
		t.Error(err)
	}
}
