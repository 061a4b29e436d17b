package config

import (
	"maps"
	"strings"
	"testing"
)

const consumersHead = "source: {url: 'postgres://h/d', tables: [public.orders]}\nviews: [views/*.yaml]\nevents:\n  consumers:\n"

func TestTypesMayBeAList(t *testing.T) {
	for text, want := range map[string]map[string]int{
		"{types: [orders.*, order.placed]}":                       {"orders.*": 0, "order.placed": 0},
		"{types: [orders.*, order.placed: 2]}":                    {"orders.*": 0, "order.placed": 2},
		"{types: order.placed}":                                   {"order.placed": 0},
		"{types: ['${TYPE}']}":                                    {"order.paid": 0},
		"{types: &both [a.b, c.d]}\n    copy: {types: *both}":     {"a.b": 0, "c.d": 0},
		"\n      types:\n      - orders.*\n      - order.paid: 3": {"orders.*": 0, "order.paid": 3},
	} {
		c, err := Parse("l.yaml", []byte(consumersHead+"    billing: "+text+"\n"), lookup(map[string]string{"TYPE": "order.paid"}))
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		for name, consumer := range c.Events.Consumers {
			if !maps.Equal(consumer.Types, want) {
				t.Errorf("%s: %s has %v, want %v", text, name, consumer.Types, want)
			}
		}
	}
}

func TestAValueOfTheWrongShapeIsNamedWithoutGoTypes(t *testing.T) {
	for text, want := range map[string]string{
		"{types: []}":                  "types is an empty list",
		"{types: [[a.b]]}":             "types has a list in its list",
		"{types: [a.b, a.b]}":          "types.a.b is set twice",
		"{types: ['*']}":               `"*" is not an event type`,
		"{types: {a.b: [1]}}":          "types.a.b is a list; want a single value",
		"{types: {a.b: two}}":          `types.a.b: "two" must be a whole number`,
		"{when: [a], queue: {}}":       "when is a list; want a single value",
		"{mode: {a: b}}":               "mode is a mapping; want a single value",
		"{queue: true}":                "queue is a single value; want a mapping",
		"[orders.*]":                   "billing is a list; want a mapping",
		"{queue: {attempts: several}}": `attempts: "several" must be a whole number`,
	} {
		_, err := Parse("l.yaml", []byte(consumersHead+"    billing: "+text+"\n"), lookup(nil))
		if err == nil || !strings.Contains(err.Error(), want) || !strings.HasPrefix(err.Error(), "l.yaml:5: ") ||
			strings.Contains(err.Error(), "unmarshal") || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v, want only %s", text, err, want)
		}
	}
}
