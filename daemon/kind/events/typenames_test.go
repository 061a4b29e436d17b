package events

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/row"
)

func TestTypesThatMatchNothing(t *testing.T) {
	tables := []*row.Schema{{Namespace: "public", Name: "order_order"}, {Namespace: "sales", Name: "invoices"}, {Namespace: "public", Name: "orders"}}
	withOutbox := append(tables[:3:3], &row.Schema{Namespace: "lanternist", Name: "outbox"})
	for _, c := range []struct {
		name   string
		tables []*row.Schema
		want   string
	}{
		{"order_order.*", tables, ""},
		{"sales.*", tables, ""},
		{"sales.invoices.deleted", tables, ""},
		{"gap", tables, ""},
		{"public.order_order.*", tables, "did you mean order_order.*?"},
		{"public.order_order.created", withOutbox, "did you mean order_order.created?"},
		{"order_order", withOutbox, "did you mean order_order.*?"},
		{"order_order.INSERT", tables, "did you mean order_order.created?"},
		{"invoices.*", tables, "did you mean sales.invoices.*?"},
		{"order_ordr.updated", withOutbox, "did you mean order_order.updated?"},
		{"order.created", tables, "did you mean orders.created?"},
		{"order.created", withOutbox, ""},
		{"payment.received", withOutbox, ""},
		{"payments.*", tables, "add its table to source.tables"},
	} {
		cfg := &config.Config{}
		cfg.Events.Consumers = map[string]config.Consumer{"hook": {Types: map[string]int{c.name: 0}}}
		switch got := CheckNames(cfg, nil, c.tables); {
		case c.want == "" && len(got) == 0:
		case c.want == "" || len(got) != 1 || !got[0].Warning || !strings.Contains(got[0].What, c.want) || !strings.Contains(got[0].What, "events.consumers.hook"):
			t.Errorf("%s with %d tables: got %+v, want %q", c.name, len(c.tables), got, c.want)
		}
	}
}

func TestColumnsThatNoTableHas(t *testing.T) {
	tables := []*row.Schema{
		{Namespace: "public", Name: "orders", Columns: []row.Column{{Name: "totals"}}},
		{Namespace: "public", Name: "items", Columns: []row.Column{{Name: "total"}}},
	}
	type object = map[string]any
	orders := map[string]int{"orders.*": 0}
	for i, c := range []struct {
		consumer config.Consumer
		want     string
	}{
		{config.Consumer{Types: orders, When: "data.after.total > data.before.total"}, `"totals"`},
		{config.Consumer{Types: orders, Queue: &config.Queue{Key: "data.after.total"}}, "key reads"},
		{config.Consumer{Types: orders, To: &config.Relay{Headers: map[string]string{"X": "{data.after.total}"}}}, "headers.X reads"},
		{config.Consumer{Types: orders, Pattern: object{"detail": object{"$or": []any{object{"after": object{"total": []any{1}}}}}}}, "pattern reads"},
		{config.Consumer{When: "data.after.paid"}, `"paid"`},
		{config.Consumer{When: "data.after.total > 1"}, ""},
		{config.Consumer{Types: orders, When: "data.after.totals.net > 1"}, ""},
		{config.Consumer{Types: orders, When: "has(data.after.total) && data.after.total > 1"}, ""},
		{config.Consumer{Types: map[string]int{"orders.created": 1}, When: "data.after.total > 1"}, ""},
		{config.Consumer{Types: map[string]int{"gap": 0}, When: "data.after.paid"}, ""},
	} {
		cfg := &config.Config{}
		cfg.Events.Consumers = map[string]config.Consumer{"hook": c.consumer}
		got := CheckNames(cfg, nil, tables)
		if c.want == "" && len(got) != 0 || c.want != "" && (len(got) != 1 || !strings.Contains(got[0].What, c.want)) {
			t.Errorf("case %d: got %+v, want %q", i, got, c.want)
		}
	}
}
