package year

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
)

// shop is the application that writes to the source.
type shop struct {
	db         *session
	afterWrite func()
	// Background writers hold open for reading. A judge locks it to keep the source still.
	open sync.RWMutex
	// rev numbers the writes. Unlike a sequence, it does not go back with the source.
	rev atomic.Int64

	mu     sync.Mutex
	random *rand.Rand
	trades int
}

// tradeKinds is the number of trades after which each kind has occurred.
const tradeKinds = 8

// trade commits a change together with an outbox row.
func (s *shop) trade() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	rev := s.rev.Add(1)
	if err := s.db.exec(s.change(rev) + ";" + outboxRow("letter.sent", rev, "{}")); err != nil {
		return err
	}
	s.trades++
	s.afterWrite()
	return nil
}

func (s *shop) change(rev int64) string {
	order, customer, declined := 3+s.random.IntN(198), 1+s.random.IntN(40), s.random.IntN(4) == 0
	checkout := fmt.Sprintf("INSERT INTO ledger.checkouts VALUES ('%d', %t);", rev, declined)
	request := fmt.Sprintf(`{"key": "%d", "declined": %t}`, rev, declined)
	switch s.trades % tradeKinds {
	case 0:
		return fmt.Sprintf("DELETE FROM orders WHERE id = %d", order)
	case 1:
		return fmt.Sprintf("UPDATE customers SET rev = %d WHERE id = %d", rev, customer)
	case 2:
		return checkout + outboxRow("checkout.requested", rev, request)
	case 3: // the restricted caller loses an order
		return fmt.Sprintf(`UPDATE orders SET customer_id = %d, rev = %d
			WHERE id = (SELECT max(id) FROM orders WHERE customer_id = 1 AND id > 2)`, customer, rev)
	case 4:
		return fmt.Sprintf(`DO $$ BEGIN EXECUTE format('UPDATE %%I.invoices SET rev = %d WHERE id = 1',
			(SELECT tenant FROM ledger.invoices() ORDER BY md5(tenant || %d) LIMIT 1)); END $$`, rev, order)
	case 5: // and gains one
		customer = 1
	case 6:
		return checkout + fmt.Sprintf(`SELECT lanternist.append('cart-%d', NULL, '[{"type": "checkout.requested", "data": %s}]')`, rev, request)
	}
	return fmt.Sprintf(`INSERT INTO orders (id, customer_id, rev) VALUES (%d, %d, %d)
		ON CONFLICT (id) DO UPDATE SET customer_id = excluded.customer_id, rev = excluded.rev, status = 'paid'`, order, customer, rev)
}

func outboxRow(eventType string, rev int64, payload string) string {
	return fmt.Sprintf("INSERT INTO lanternist.outbox (aggregatetype, aggregateid, type, payload) VALUES ('trade', '%d', '%s', '%s')",
		rev, eventType, payload)
}
