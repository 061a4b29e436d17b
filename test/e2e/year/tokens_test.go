package year

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
)

// tokens changes order 1 again and again, and reads it with the token from each node and sink.
type tokens struct {
	*run
	db    *session
	shop  *shop
	nodes []*node
	count atomic.Int64
	// behind has the times in which some node did not show a commit within a second.
	behind outages

	mu          sync.Mutex
	worked      time.Time // when the last probe began that all nodes have answered
	lastErr     error
	unseenSince time.Time // the first commit since the running nodes have answered
	longestWait time.Duration
}

func startTokens(y *world) *tokens {
	k := &tokens{run: y.run, db: y.application(), shop: y.shop, nodes: y.nodes}
	y.every(300*time.Millisecond, k.probe)
	return k
}

func (k *tokens) probe() {
	began := time.Now()
	rev, token, err := k.write()
	if err != nil {
		k.behind.observe(began, false)
		return
	}
	committed := time.Now()
	up := slices.DeleteFunc(slices.Clone(k.nodes), func(n *node) bool { return n.down.overlaps(span{committed, committed}) })
	var reads []func() error
	for _, n := range up {
		for _, view := range orderViews {
			reads = append(reads, func() error {
				if rev%3 == 2 { // an answer from the mirror does not show that the sink has caught up
					if err := k.read(n, view, token, "mirror", rev); err != nil {
						return err
					}
				}
				return k.read(n, view, token, "sink", rev)
			})
		}
	}
	err = atOnce(reads...)
	complete := err == nil && len(up) == len(k.nodes)
	k.behind.observe(began, complete && time.Since(committed) < time.Second)
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.unseenSince.IsZero() {
		k.unseenSince = committed
	}
	if k.lastErr = err; err == nil && len(up) > 0 {
		k.longestWait, k.unseenSince = max(k.longestWait, time.Since(k.unseenSince)), time.Time{}
	}
	if complete {
		k.worked = began
	}
}

// write returns a token of either form.
func (k *tokens) write() (rev int64, token string, err error) {
	k.shop.open.RLock()
	defer k.shop.open.RUnlock()
	rev = k.shop.rev.Add(1)
	err = k.db.use(func(ctx context.Context, conn *pgx.Conn) error {
		err := conn.QueryRow(ctx, `WITH probe AS (INSERT INTO ledger.probes VALUES ($1))
			UPDATE orders SET rev = $1 WHERE id = 1 RETURNING 'xid:' || pg_current_xact_id()`, rev).Scan(&token)
		if err != nil || rev%2 == 0 {
			return err
		}
		return conn.QueryRow(ctx, "SELECT pg_current_wal_flush_lsn()::text").Scan(&token)
	})
	return rev, token, err
}

// read may fail. It may return an older document only if the source has lost the commit.
func (k *tokens) read(n *node, view, token, from string, rev int64) error {
	var got order
	err := n.get(operator, fmt.Sprintf("/v1/views/%s/1?after=%s&wait=1s&wait_for=%s", view, token, from), &got)
	if err != nil && !hasStatus(err, http.StatusNotFound) {
		return err
	}
	k.count.Add(1)
	if got.Rev == rev {
		return nil
	}
	stale := fmt.Errorf("node %s: %s has revision %d, want %d for the token %s (%s)", n.name, view, got.Rev, rev, token, from)
	var survived bool
	query := fmt.Sprintf("SELECT EXISTS (SELECT FROM ledger.probes WHERE rev = %d)", rev)
	if err := k.await(func() error { return k.db.scan(query, &survived) }); err != nil || survived {
		k.violated("a read with a token is stale: %v", errors.Join(stale, err))
	}
	return stale
}

func (k *tokens) workedAfter(since time.Time) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.worked.After(since) {
		return nil
	}
	return errors.Join(fmt.Errorf("no token has worked since %s", clock(k.worked)), k.lastErr)
}

func (k *tokens) takeLongestWait() (wait time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	wait, k.longestWait = k.longestWait, 0
	return wait.Round(time.Millisecond)
}

func atOnce(calls ...func() error) error {
	errs := make([]error, len(calls))
	var all sync.WaitGroup
	for i, call := range calls {
		all.Go(func() { errs[i] = call() })
	}
	all.Wait()
	return errors.Join(errs...)
}
