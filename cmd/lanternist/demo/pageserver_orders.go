package demo

import (
	"fmt"
	"net/http"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// maxOrders limits the orders of both customers together. One live query, and one page of a search, holds them all.
	maxOrders    = 200
	maxItemRunes = 80
)

// place adds an order for the form's item.
func (b *backend) place(r *http.Request, customer int) (any, error) {
	if err := r.ParseForm(); err != nil {
		return nil, &refusal{http.StatusBadRequest, "read the form: " + err.Error()}
	}
	item := strings.TrimSpace(r.PostForm.Get("item"))
	if item == "" || utf8.RuneCountInString(item) > maxItemRunes || !utf8.ValidString(item) || strings.ContainsFunc(item, unicode.IsControl) {
		return nil, &refusal{http.StatusUnprocessableEntity, fmt.Sprintf("the item must be one line of text, with 1 to %d characters", maxItemRunes)}
	}
	b.placing.Lock()
	defer b.placing.Unlock()
	done, err := b.pool.Exec(r.Context(),
		"INSERT INTO orders (customer_id, item) SELECT $1, $2 WHERE (SELECT count(*) FROM orders) < $3", customer, item, maxOrders)
	if err != nil {
		return nil, fmt.Errorf("place an order: %w", err)
	}
	if done.RowsAffected() == 0 {
		return nil, &refusal{http.StatusConflict, fmt.Sprintf("the example holds at most %d orders; start the demo again", maxOrders)}
	}
	return nil, nil
}

// advance gives an order its next status. A delivered order stays as it is.
func (b *backend) advance(r *http.Request, customer int) (any, error) {
	return nil, b.update(r, customer, "status = CASE status WHEN 'placed' THEN 'paid' WHEN 'paid' THEN 'shipped' ELSE 'delivered' END")
}

// handOver gives an order to the other customer.
func (b *backend) handOver(r *http.Request, customer int) (any, error) {
	return nil, b.update(r, customer, "customer_id = (SELECT min(id) FROM customers WHERE id <> $2)")
}

// update applies a constant assignment to the order of the path, if it belongs to the customer. Rules cover only reads,
// so a backend checks its own writes.
func (b *backend) update(r *http.Request, customer int, assignment string) error {
	order, err := pathID(r, "order")
	if err != nil {
		return err
	}
	done, err := b.pool.Exec(r.Context(), "UPDATE orders SET "+assignment+" WHERE id = $1 AND customer_id = $2", order, customer)
	if err != nil {
		return fmt.Errorf("change order %d: %w", order, err)
	}
	if done.RowsAffected() == 0 {
		return &refusal{http.StatusNotFound, fmt.Sprintf("customer %d has no order %d", customer, order)}
	}
	return nil
}
