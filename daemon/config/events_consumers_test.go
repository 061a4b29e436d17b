package config

import (
	"strings"
	"testing"
)

func TestConsumers(t *testing.T) {
	const head = "source: {url: 'postgres://h/d', tables: [public.orders]}\nviews: [views/*.yaml]\nevents:\n  consumers:\n"
	c, err := Parse("lanternist.yaml", []byte(head+"    billing: {types: {order.placed: 2, orders.*: }, mode: notification}\n    all: {}\n"), lookup(nil))
	if err != nil {
		t.Fatal(err)
	}
	billing := c.Events.Consumers["billing"]
	if version, any := billing.Types["order.placed"], billing.Types["orders.*"]; version != 2 || any != 0 || len(billing.Types) != 2 || len(c.Events.Consumers) != 2 {
		t.Errorf("got %+v", c.Events.Consumers)
	}
	for text, want := range map[string]string{
		"{mode: sate}":                               `events.consumers.billing.mode is "sate"`,
		"{types: {'*': 1}}":                          `"*" is not an event type`,
		"{types: {order.*: 1}}":                      "a pattern has no version",
		"{types: {order.placed: -1}}":                "versions begin with 1",
		"{types: {order.placed: 1}, mode: sourcing}": "the version in which they were written",
		"{type: {order.placed: 1}}":                  `unknown setting "events.consumers.billing.type"; did you mean "types"?`,
	} {
		_, err := Parse("lanternist.yaml", []byte(head+"    billing: "+text+"\n"), lookup(nil))
		if err == nil || !strings.Contains(err.Error(), want) || !strings.HasPrefix(err.Error(), "lanternist.yaml:5: ") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
