package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/internal/backoff"
)

// arrivals measures the time from a document's COMMIT until the document is in a sink. It reads the sink itself, and
// does not depend on the writer.
type arrivals interface {
	// committed starts the measurement of a document. After the change, the document contains the mark. committed
	// does not block.
	committed(id, mark string, at time.Time)
	// wait blocks until all documents have arrived, and returns their times. No further change may be committed.
	wait(ctx context.Context) ([]time.Duration, error)
}

// keyArrivals measures writes to Redis keys with a prefix. Redis reports them by its invalidation messages, which it
// sends to clients that cache keys. It sends one message in each turn of its event loop. The times include the transfer
// of this message, so they are never too short.
type keyArrivals struct {
	prefix   string
	listener *redis.Client // has one connection, which receives the messages
	tracker  *redis.Client
	conn     *redis.Conn // the connection that has tracking turned on
	told     *redis.PubSub
	ended    chan error

	mu      sync.Mutex
	began   map[string]time.Time
	arrived map[string]time.Time // first write since the COMMIT; wait clears it
	more    chan struct{}        // signals that a key was written
}

// watchKeys starts to watch the keys of documents. A key is the prefix followed by the id. close ends this.
func watchKeys(ctx context.Context, url, prefix string) (_ *keyArrivals, err error) {
	a := &keyArrivals{
		prefix: prefix, ended: make(chan error, 1), more: make(chan struct{}, 1),
		began: map[string]time.Time{}, arrived: map[string]time.Time{},
	}
	options, err := redis.ParseURL(url)
	if err != nil {
		return nil, fmt.Errorf("url of Redis: %w", err)
	}
	options.DisableIdentity, options.Protocol = true, 2
	a.tracker = redis.NewClient(options)
	a.conn = a.tracker.Conn()
	listen, id := *options, int64(0)
	listen.OnConnect = func(ctx context.Context, conn *redis.Conn) (err error) {
		id, err = conn.ClientID(ctx).Result()
		return err
	}
	a.listener = redis.NewClient(&listen)
	a.told = a.listener.Subscribe(ctx, "__redis__:invalidate")
	if _, err = a.told.Receive(ctx); err == nil {
		err = a.conn.Do(ctx, "CLIENT", "TRACKING", "ON", "REDIRECT", id, "BCAST", "PREFIX", prefix).Err()
	}
	if err != nil {
		close(a.ended)
		return nil, errors.Join(fmt.Errorf("have Redis tell what is written: %w", err), a.close())
	}
	go a.listen(ctx)
	return a, nil
}

func (a *keyArrivals) listen(ctx context.Context) {
	defer close(a.ended)
	for {
		message, err := a.told.ReceiveMessage(ctx)
		if err != nil {
			a.ended <- err
			return
		}
		at := time.Now()
		a.mu.Lock()
		for _, key := range message.PayloadSlice {
			id := strings.TrimPrefix(key, a.prefix)
			if _, again := a.arrived[id]; !again {
				a.arrived[id] = at
			}
		}
		a.mu.Unlock()
		select {
		case a.more <- struct{}{}:
		default:
		}
	}
}

func (a *keyArrivals) committed(id, _ string, at time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.began[id] = at
}

// take returns the times of all documents and forgets them. If one has not arrived yet, it returns nil.
func (a *keyArrivals) take() []time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	all := make([]time.Duration, 0, len(a.began))
	for id, began := range a.began {
		arrived, ok := a.arrived[id]
		if !ok {
			return nil
		}
		all = append(all, arrived.Sub(began))
	}
	clear(a.began)
	clear(a.arrived)
	return all
}

func (a *keyArrivals) wait(ctx context.Context) ([]time.Duration, error) {
	for {
		if all := a.take(); all != nil {
			return all, nil
		}
		select {
		case <-a.more:
		case err := <-a.ended:
			return nil, fmt.Errorf("hear from Redis what is written: %w", err)
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

func (a *keyArrivals) close() error {
	err := errors.Join(a.told.Close(), a.listener.Close(), a.conn.Close(), a.tracker.Close())
	for range a.ended { // until the listener has returned
	}
	return err
}

// How often documents are read until they arrive.
const (
	pollDelayMin  = time.Millisecond // first pause between two reads of a document
	lookShare     = 8                // later, this part of the time since the COMMIT, to limit the load
	looksAtSecond = 50               // documents that are measured per second
)

// indexArrivals measures a sample of the documents in an index or a table. It reads a document by its id, which needs
// no refresh, until it has arrived. Each document has its own goroutine, so a slow one does not delay the others. The
// times are never too short. They may be too long by one read and a pause, which is up to an eighth.
type indexArrivals struct {
	find  func(id, mark string) error // returns when the document contains the mark
	every int                         // one of this many documents is measured

	looking sync.WaitGroup
	mu      sync.Mutex
	count   int
	all     []time.Duration
	failed  error
}

// watchIndex measures documents in an index or an alias. rate is the number of transactions per second.
func watchIndex(ctx context.Context, url string, rate int) *indexArrivals {
	return &indexArrivals{every: max(1, rate/looksAtSecond), find: func(id, mark string) error { return findDocument(ctx, url+"/_source/"+id, mark) }}
}

func (a *indexArrivals) committed(id, mark string, at time.Time) {
	a.mu.Lock()
	a.count++
	chosen := a.count%a.every == 0
	a.mu.Unlock()
	if !chosen {
		return
	}
	a.looking.Go(func() {
		err := a.find(id, mark)
		took := time.Since(at)
		a.mu.Lock()
		defer a.mu.Unlock()
		a.all, a.failed = append(a.all, took), errors.Join(a.failed, err)
	})
}

// findDocument returns when the document at a URL contains the mark.
func findDocument(ctx context.Context, url, mark string) error {
	return lookUntil(ctx, mark, func() (string, error) {
		body, code, err := get(ctx, url)
		if err == nil && code != http.StatusOK && code != http.StatusNotFound {
			err = fmt.Errorf("%s: %d %s", url, code, body)
		}
		return string(body), err
	})
}

// watchTable measures documents in a table. The query reads the document with the id $1. The returned function closes
// the connections.
func watchTable(ctx context.Context, url, query string, rate int) (arrivals, func() error, error) {
	pool, err := pgxpool.New(ctx, url)
	if err != nil {
		return nil, nil, fmt.Errorf("url of Postgres: %w", err)
	}
	find := func(id, mark string) error {
		return lookUntil(ctx, mark, func() (body string, err error) {
			if err = pool.QueryRow(ctx, query, id).Scan(&body); errors.Is(err, pgx.ErrNoRows) {
				err = nil
			}
			return body, err
		})
	}
	return &indexArrivals{every: max(1, rate/looksAtSecond), find: find}, func() error { pool.Close(); return nil }, nil
}

// lookUntil reads a document repeatedly until it contains the mark.
func lookUntil(ctx context.Context, mark string, look func() (string, error)) error {
	for began := time.Now(); ; {
		body, err := look()
		if err != nil {
			return fmt.Errorf("look for a document: %w", err)
		}
		if strings.Contains(body, mark) {
			return nil
		}
		if err := backoff.Sleep(ctx, max(pollDelayMin, time.Since(began)/lookShare)); err != nil {
			return err
		}
	}
}

func (a *indexArrivals) wait(context.Context) ([]time.Duration, error) {
	a.looking.Wait()
	return a.all, a.failed
}
