package engine

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/row"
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
		switch got := CheckEventNames(cfg, nil, c.tables); {
		case c.want == "" && len(got) == 0:
		case c.want == "" || len(got) != 1 || !got[0].Warning || !strings.Contains(got[0].What, c.want) || !strings.Contains(got[0].What, "events.consumers.hook"):
			t.Errorf("%s with %d tables: got %+v, want %q", c.name, len(c.tables), got, c.want)
		}
	}
}
