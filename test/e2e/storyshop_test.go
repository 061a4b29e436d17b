package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"
)

// storyTables are the shop's tables. A transaction's turn is its place in commit order, because the row in turns stays
// locked until the transaction has ended.
const storyTables = `
	CREATE TABLE orders (id bigint PRIMARY KEY, customer_id bigint NOT NULL, status text NOT NULL DEFAULT 'draft', total numeric(12,2), note text);
	CREATE TABLE order_items (order_id bigint REFERENCES orders, product_id bigint, qty int, price numeric(12,2), PRIMARY KEY (order_id, product_id));
	CREATE TABLE turns (turn int);
	INSERT INTO turns VALUES (0)`

// storyWriters is the number of concurrent connections.
const storyWriters = 4

// way is how the shop writes that an order was placed.
type way int

const (
	byRows way = iota // a rule derives it
	byOutbox
	byMessage
	byStream
	ways
)

// placed is an order that was placed.
type placed struct {
	number   int64 // from 1 on; 0 is the last order of all
	customer int64
	total    float64
	currency string
	way      way
	version  int    // in which it is written
	event    string // id; "" if a rule derives the event
}

func newPlaced(number int64, way way, version int) *placed {
	p := &placed{number: number, customer: number % 7, total: float64(number) + 0.5, currency: "EUR", way: way, version: version}
	if version > 1 {
		p.currency = []string{"EUR", "CHF", "PLN"}[number%3]
	}
	return p
}

// data returns the event's data in a version, as decoded JSON.
func (p *placed) data(version int) map[string]any {
	number, customer := float64(p.number), float64(p.customer)
	switch version {
	case 1:
		return map[string]any{"order_id": number, "customer_id": customer, "total": p.total}
	case 2:
		return map[string]any{"order_id": number, "customer_id": customer, "total": p.total, "currency": p.currency}
	}
	data := map[string]any{"order_id": number, "customer": map[string]any{"id": customer}, "total": map[string]any{"amount": p.total, "currency": p.currency}}
	if p.way == byRows && p.version == 2 || p.version == 3 { // the first rule keeps the changes from before the migration
		data["lines"] = []any{map[string]any{"product_id": customer, "qty": 2.0, "price": p.total}}
	}
	return data
}

// write places the order in a transaction.
func (p *placed) write(ctx context.Context, tx pgx.Tx, stream string) error {
	data, err := json.Marshal(p.data(p.version))
	if err != nil {
		return err
	}
	switch p.way {
	case byOutbox:
		if err = tx.QueryRow(ctx, `INSERT INTO lanternist.outbox (aggregatetype, aggregateid, type, version, payload)
			VALUES ('order', $1, 'order.placed', $2, $3) RETURNING id::text`, fmt.Sprint(p.number), p.version, data).Scan(&p.event); err == nil {
			_, err = tx.Exec(ctx, "DELETE FROM lanternist.outbox WHERE id::text = $1", p.event)
		}
	case byMessage:
		err = tx.QueryRow(ctx, "SELECT lanternist.emit('order.placed', $1, $2, version => $3)::text", fmt.Sprintf("order-%d", p.number), data, p.version).Scan(&p.event)
	case byStream:
		err = tx.QueryRow(ctx, `SELECT event_id::text FROM lanternist.append($1, NULL,
			jsonb_build_array(jsonb_build_object('type', 'order.placed', 'data', $2::jsonb, 'type_version', $3::int)))`, stream, data, p.version).Scan(&p.event)
	default:
		rows := &pgx.Batch{}
		rows.Queue("INSERT INTO orders (id, customer_id) VALUES ($1, $2)", p.number, p.customer)
		rows.Queue("INSERT INTO order_items VALUES ($1, $2, 2, $3)", p.number, p.customer, p.total)
		if p.version > 1 {
			rows.Queue("UPDATE orders SET currency = $2 WHERE id = $1", p.number, p.currency)
		}
		rows.Queue("UPDATE orders SET status = 'placed', total = $2 WHERE id = $1", p.number, p.total)
		err = tx.SendBatch(ctx, rows).Close()
	}
	return err
}

// storyShop writes orders and records them.
type storyShop struct {
	in         *installation
	random     *rand.Rand
	numbers    atomic.Int64 // of orders
	rolledBack atomic.Int64

	mu   sync.Mutex
	told map[int][]*placed // by the turns of committed transactions
}

// write commits transactions on several connections. Their orders are written in one version.
func (s *storyShop) write(version, transactions int) error {
	var writers errgroup.Group
	for n := range storyWriters {
		random := rand.New(rand.NewPCG(s.random.Uint64(), 0))
		writers.Go(func() error {
			ctx := s.in.t.Context()
			conn, err := pgx.Connect(ctx, s.in.database.URL())
			if err != nil {
				return err
			}
			defer conn.Close(context.WithoutCancel(ctx))
			var before int64
			for range (transactions + n) / storyWriters {
				if before, err = s.transaction(ctx, conn, random, version, before); err != nil {
					return fmt.Errorf("place orders: %w", err)
				}
			}
			return nil
		})
	}
	return writers.Wait()
}

// transaction places an order in each way and some more, in random order. Some savepoints and some transactions are
// rolled back. It also changes an order that was placed before, which is no event.
func (s *storyShop) transaction(ctx context.Context, conn *pgx.Conn, random *rand.Rand, version int, before int64) (last int64, err error) {
	tx, err := conn.Begin(ctx)
	if err != nil {
		return 0, err
	}
	defer tx.Rollback(context.WithoutCancel(ctx)) // has no effect after a commit
	if _, err := tx.Exec(ctx, "UPDATE orders SET note = 'packed' WHERE id = $1", before); err != nil {
		return 0, err
	}
	// A transaction uses one stream. Streams are locked, so several could cause a deadlock.
	stream := fmt.Sprintf("till-%d", random.IntN(storyWriters))
	var told []*placed
	for _, w := range append(random.Perm(int(ways)), random.Perm(int(ways))[:random.IntN(3)]...) {
		p := newPlaced(s.numbers.Add(1), way(w), version)
		if random.IntN(8) == 0 {
			savepoint, err := tx.Begin(ctx)
			if err == nil {
				err = p.write(ctx, savepoint, stream)
			}
			if err == nil {
				err = savepoint.Rollback(ctx)
			}
			if err != nil {
				return 0, err
			}
			continue
		}
		if err := p.write(ctx, tx, stream); err != nil {
			return 0, err
		}
		if told = append(told, p); p.way == byRows {
			last = p.number
		}
	}
	if random.IntN(6) == 0 {
		s.rolledBack.Add(1)
		return 0, tx.Rollback(ctx)
	}
	return last, s.commit(ctx, tx, told)
}

// commit takes the transaction's turn and commits it.
func (s *storyShop) commit(ctx context.Context, tx pgx.Tx, told []*placed) error {
	var turn int
	if err := tx.QueryRow(ctx, "UPDATE turns SET turn = turn + 1 RETURNING turn").Scan(&turn); err != nil {
		return err
	}
	if err := tx.Commit(ctx); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.told[turn] = told
	return nil
}

// end places the last order, and returns all orders in commit order.
func (s *storyShop) end() ([]*placed, error) {
	ctx := s.in.t.Context()
	conn := s.in.database.Conn(ctx)
	last := newPlaced(0, byMessage, len(storyEras))
	if err := pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error { return last.write(ctx, tx, "") }); err != nil {
		return nil, err
	}
	var all []*placed
	for _, turn := range slices.Sorted(maps.Keys(s.told)) {
		all = append(all, s.told[turn]...)
	}
	return append(all, last), nil
}
