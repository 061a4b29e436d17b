package shop

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"time"

	"github.com/lanternist/lanternist/eventstore"
)

// Partners simulates the other parties of the shop's processes. Customers and the warehouse answer events with events
// (Run). The payment service and the carrier answer HTTP requests (ServeHTTP).
type Partners struct {
	// Store is the event store in the shop's database.
	Store *eventstore.Store
	// Failing is the share of requests that get status 503. Default 0.
	Failing float64
	// Silent is the share of requests that take effect and get no response. Default 0.
	Silent float64
	// LeaveOpen leaves some instances for an operator: one order in 20 is never paid, and for one in 100 the first
	// refund is refused. Default: all instances end.
	LeaveOpen bool
	// Seed of the random failures.
	Seed uint64

	mu      sync.Mutex
	books   books
	shipped []int64 // orders whose delivery is not reported yet
}

// Submit starts the saga of count orders with consecutive IDs.
func (p *Partners) Submit(ctx context.Context, first int64, count int) error {
	events := orderEvents{}
	for order := first; order < first+int64(count); order++ {
		events.add(order, "order.submitted", fmt.Sprintf(`,"total":%d`, totalOf(order)))
	}
	return events.store(ctx, p.Store)
}

func totalOf(order int64) int64 { return 20 + order%180 }

// Run reads events from the API of a daemon and answers them, until ctx ends or a request fails.
func (p *Partners) Run(ctx context.Context, api string) error {
	client := &http.Client{Transport: &http.Transport{}}
	defer client.CloseIdleConnections()
	query := url.Values{"type": {"shipment.requested", "order.confirmed", "stock.requested"}, "wait": {"200ms"}, "limit": {"200"}}
	for {
		page, err := readEvents(ctx, client, api+"/v1/events?"+query.Encode())
		if err != nil {
			return err
		}
		events := orderEvents{}
		for _, e := range page.Events {
			p.reply(events, e.Type, e.Data.Order)
		}
		for _, order := range p.takeShipped() {
			events.add(order, "shipment.delivered", "")
		}
		if err := events.store(ctx, p.Store); err != nil {
			return err
		}
		query.Set("cursor", page.Next)
	}
}

// reply adds the events with which the customer or the warehouse answers an event.
func (p *Partners) reply(events orderEvents, typ string, order int64) {
	pay := func(amount int64) {
		events.add(order, "payment.received", fmt.Sprintf(`,"payment_id":%d,"method":"transfer","amount":%d`, order, amount))
	}
	switch s := scenarioOf(order); {
	case typ == "shipment.requested" && s == shipmentRefused:
		events.add(order, "shipment.refused", `,"reason":"no delivery to this country"`)
	case typ == "shipment.requested":
		events.add(order, "shipment.created", fmt.Sprintf(`,"shipment_id":"sh_%d"`, order))
	case typ == "stock.requested" && s == stockRefused:
		events.add(order, "stock.refused", `,"reason":"damaged in the warehouse"`)
	case typ == "stock.requested":
		events.add(order, "stock.reserved", "")
	case s == withdrawn:
		events.add(order, "order.withdrawn", "")
	case s == underpaid:
		pay(totalOf(order) / 2)
		pay(totalOf(order))
	case s != unpaid || !p.LeaveOpen:
		pay(totalOf(order))
	}
}

// takeShipped returns the next orders that the carrier delivers.
func (p *Partners) takeShipped() (orders []int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := min(len(p.shipped), 200)
	orders, p.shipped = p.shipped[:n], p.shipped[n:]
	return orders
}

// eventPage is the part of an answer of /v1/events that the partners use.
type eventPage struct {
	Events []struct {
		Type string `json:"event_type"`
		Data struct {
			Order int64 `json:"order_id"`
		} `json:"data"`
	} `json:"events"`
	Next string `json:"next"`
}

func readEvents(ctx context.Context, client *http.Client, address string) (*eventPage, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	res, err := client.Do(req)
	if err != nil {
		return nil, fmt.Errorf("read events: %w", err)
	}
	defer res.Body.Close()
	page := &eventPage{Next: req.URL.Query().Get("cursor")}
	switch res.StatusCode {
	case http.StatusOK:
		return page, json.NewDecoder(res.Body).Decode(page)
	case http.StatusGatewayTimeout: // the machine is busy; the caller asks again
		return page, nil
	case http.StatusBadGateway, http.StatusServiceUnavailable: // a node of a cluster has failed, or is starting
		select {
		case <-time.After(200 * time.Millisecond):
		case <-ctx.Done():
		}
		return page, nil
	}
	return nil, fmt.Errorf("read events: %s", res.Status)
}

// orderEvents has events to append, by order.
type orderEvents map[int64][]eventstore.Event

// add adds an event. members is the JSON that follows order_id in its data.
func (o orderEvents) add(order int64, typ, members string) {
	o[order] = append(o[order], eventstore.Event{Type: typ, Data: fmt.Appendf(nil, `{"order_id":%d%s}`, order, members)})
}

// store appends all events in one transaction.
func (o orderEvents) store(ctx context.Context, store *eventstore.Store) error {
	if len(o) == 0 {
		return nil
	}
	var appends []eventstore.Append
	for order, events := range o {
		appends = append(appends, eventstore.Append{Stream: "order-" + strconv.FormatInt(order, 10), Expected: eventstore.Any, Events: events})
	}
	_, err := store.AppendAll(ctx, appends...)
	return err
}
