package history_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/history"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// kept has all documents at one moment, computed by the source.
type kept struct {
	lsn  pglogrepl.LSN // what committed before it is in them
	time time.Time     // what committed at it or before
	docs map[string]string
}

// keep computes the documents while no transaction that changes the shop is in progress, so that position and time are
// exact.
func (w *world) keep(conn *pgx.Conn) (k kept) {
	w.t.Helper()
	ctx := w.t.Context()
	devstack.Eventually(w.t, time.Minute, func() error { // the traffic may win a deadlock
		k.docs = map[string]string{}
		return pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
			if _, err := tx.Exec(ctx, "LOCK TABLE "+strings.Join(shop.Tables(), ", ")+" IN SHARE MODE"); err != nil {
				return err
			}
			var lsn string
			if err := tx.QueryRow(ctx, "SELECT pg_current_wal_insert_lsn()::text, clock_timestamp()").Scan(&lsn, &k.time); err != nil {
				return err
			}
			rows, err := tx.Query(ctx, shop.Truth(w.view.Name()))
			if err != nil {
				return err
			}
			var id, doc string
			if _, err = pgx.ForEachRow(rows, []any{&id, &doc}, func() error {
				k.docs[id] = doc
				return nil
			}); err != nil {
				return err
			}
			k.lsn, err = pglogrepl.ParseLSN(lsn)
			return err
		})
	})
	return k
}

// TestShop keeps the documents of a joined view, computed by the source, at 50 moments under traffic. A document as of
// each of them, by position and by time, its history, and the differences between two of them must be the same.
// LANTERNIST_HISTORY_ALL compares every document at every moment.
func TestShop(t *testing.T) {
	seed := testplan.Seed(t)
	r := rand.New(rand.NewPCG(seed, 0))
	db, ctx := devstack.Postgres(t), t.Context()
	conn := db.Conn(ctx)
	defer conn.Close(context.WithoutCancel(ctx))
	check(t, shop.Create(ctx, conn, shop.Size{Customers: 12, Products: 8, Orders: 25}))
	w := follow(t, db, string(shop.Definition("order_summary")), shop.Tables()...)

	pool, err := pgxpool.New(ctx, db.URL())
	check(t, err)
	defer pool.Close()
	traffic := &shop.Traffic{Pool: pool, Workers: 2, Rate: 400, Seed: seed}
	running, stop := context.WithCancel(ctx)
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- traffic.Run(running) }()
	var all []kept
	for range 50 {
		until := traffic.Counts().Committed + int64(1+r.IntN(12))
		devstack.Eventually(t, time.Minute, func() error {
			if now := traffic.Counts().Committed; now < until {
				return fmt.Errorf("%d of %d transactions", now, until)
			}
			return nil
		})
		all = append(all, w.keep(conn))
	}
	stop()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}

	ids := map[string]bool{}
	for _, k := range all {
		for id := range k.docs {
			ids[id] = true
		}
	}
	list := slices.Sorted(maps.Keys(ids))
	each := 6
	if os.Getenv("LANTERNIST_HISTORY_ALL") != "" {
		each = len(list)
	}
	compared, changes := 0, 0
	for i, k := range all {
		r.Shuffle(len(list), func(a, b int) { list[a], list[b] = list[b], list[a] })
		for n, id := range list[:each] {
			moment := asof.Moment{LSN: k.lsn}
			if n%2 == 1 {
				moment = asof.Moment{Time: k.time}
			}
			sameDocument(t, fmt.Sprintf("document %s as of %s", id, moment), w.at(id, moment), k.docs[id])
			compared++
		}
		other, id := all[r.IntN(i+1)], list[0]
		was, is, err := w.Between(ctx, w.view, id, asof.Moment{LSN: other.lsn}, &asof.Moment{LSN: k.lsn})
		check(t, err)
		sameDocument(t, fmt.Sprintf("document %s between %s and %s, before", id, other.lsn, k.lsn), string(was.Body), other.docs[id])
		sameDocument(t, fmt.Sprintf("document %s between %s and %s, after", id, other.lsn, k.lsn), string(is.Body), k.docs[id])
	}
	for _, id := range list[:2*each/3] {
		changes += w.retell(id, all)
	}
	t.Logf("%d documents compared at %d moments, %d changes; %+v", compared, len(all), changes, traffic.Counts())
	if changes == 0 {
		t.Error("no document has changed")
	}
}

// retell reads the history of a document page by page. It must agree with every moment that was kept. It returns the
// number of changes.
func (w *world) retell(id string, all []kept) (changes int) {
	t := w.t
	t.Helper()
	first := asof.Moment{LSN: all[0].lsn}
	r := history.Range{From: &first, Limit: 7}
	var told []history.Change
	for {
		page := w.changes(id, r)
		if page.End != "" {
			t.Fatalf("history of %s: %s", id, page.End)
		}
		told = append(told, page.Changes...)
		if r.Until = page.Next; r.Until == 0 {
			break
		}
	}
	for i, c := range told {
		if len(c.Types) == 0 || c.Offset == 0 || c.XID == 0 || c.EndLSN <= c.CommitLSN || c.CommitTime.IsZero() {
			t.Errorf("history of %s: %+v", id, c)
		}
		if i > 0 {
			sameDocument(t, "document "+id+" between two of its changes", string(c.After.Body), string(told[i-1].Before.Body))
		}
	}
	for _, k := range all {
		if len(told) == 0 {
			sameDocument(t, "document "+id+", which has not changed", k.docs[id], all[0].docs[id])
			continue
		}
		is := told[len(told)-1].Before
		for _, c := range slices.Backward(told) {
			if c.CommitLSN < k.lsn {
				is = c.After
			}
		}
		sameDocument(t, fmt.Sprintf("document %s at %s, by its history", id, k.lsn), string(is.Body), k.docs[id])
	}
	return len(told)
}

// sameDocument compares two documents; "" is none.
func sameDocument(t testing.TB, what, got, want string) {
	t.Helper()
	if (got == "") != (want == "") || got != "" && !jsonscan.Same([]byte(got), []byte(want)) {
		t.Errorf("%s:\n%s\nand should be\n%s", what, got, want)
	}
}
