package relay

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
)

func TestNullInRules(t *testing.T) {
	e := &event.Envelope{ID: "1", Subject: "orders/1", Data: json.RawMessage(`{"after": {"total": null, "price": 12345.67}}`)}
	for _, c := range []struct {
		rules        Rules
		key, failure string
	}{
		{rules: Rules{When: "data.after.total > 100"}},
		{rules: Rules{When: "!(data.after.total > 100)"}},
		{rules: Rules{When: "data.after.total"}},
		{rules: Rules{When: "data.before.total != 100"}},
		{rules: Rules{When: "data.after.total != 100"}, key: "orders/1"},
		{rules: Rules{When: "coalesce(data.after.total, 0) < 100"}, key: "orders/1"},
		{rules: Rules{Key: "data.after.total"}, key: "1"},
		{rules: Rules{Key: "data.after.price * 100"}, key: "1234567"},
		{rules: Rules{Key: "'t' + string(data.after.total)"}, failure: "coalesce(data.after.total, …)"},
	} {
		route, err := NewRoute(c.rules)
		if err != nil {
			t.Fatal(err)
		}
		order, err := route.Order(&Change{}, e)
		if (err == nil) != (c.failure == "") || !strings.Contains(fmt.Sprint(err), c.failure) || err == nil && order.Key != c.key {
			t.Errorf("%+v: key %q, %v", c.rules, order.Key, err)
		}
	}
	topic, err := parseTemplate("orders.{data.after.total * 2}", "topic")
	if err != nil {
		t.Fatal(err)
	}
	if text, err := topic.string(&variables{envelope: e}); !strings.Contains(fmt.Sprint(err), "data.after.total is null") {
		t.Errorf("topic %q, %v", text, err)
	}
}
