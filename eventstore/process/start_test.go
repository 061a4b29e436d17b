package process_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/eventstore/process/processfile"
)

func TestColumnsOfRowEvent(t *testing.T) {
	p := parsed(t, `{process: p, start: orders.changed, key: data.id, columns: {sku: text, total: "numeric(6,2)", changed: jsonb},
  steps: [{reserve: {sql: {function: a.b, with: {sku: state.sku}}, undo: none}}]}`)
	for data, want := range map[string]string{
		`"before": null, "after": {"sku": "a", "total": 5}, "before_complete": false, "changed": null`:         `{"sku":"a","total":5.00}`,
		`"before": {"sku": "a"}, "after": {"sku": "b"}, "before_complete": true, "changed": ["sku"]`:           `{"changed":["sku"],"sku":"b"}`,
		`"before": {"sku": "a"}, "after": {"sku": null, "changed": 1}, "before_complete": true, "changed": []`: `{"changed":1}`,
		`"before": {"sku": "a"}, "after": null, "before_complete": true, "changed": null`:                      `{"sku":"a"}`,
		`"sku": "top", "after": {"sku": "no row"}`:                                                             `{"sku":"top"}`,
	} {
		if got := asJSON(t, play(t, p, "orders.changed "+data).At.Columns); got != want {
			t.Errorf("%s: got %s, want %s", data, got, want)
		}
	}
}

func TestHintAboutQuotes(t *testing.T) {
	for text, want := range map[string]string{
		"/reserve":                     `p.yaml:8: steps.one.http.post: "/reserve" is no expression; put quotes around text: "'/reserve'"`,
		"/v1/charges?capture=true":     `put quotes around text: "'/v1/charges?capture=true'"`,
		"https://example.com/a":        `put quotes around text: "'https://example.com/a'"`,
		"it's late":                    `put quotes around text: "'it\\'s late'"`,
		"/orders/{key}":                `add values with +, as in "'/orders/' + urlencode(key)"`,
		"/orders/ + state.order":       `add values with +`,
		"reserve":                      `put quotes around text: "'reserve'"`,
		`"'/orders/' + urlencode(key"`: "Syntax error",
	} {
		_, err := processfile.Parse("p.yaml", []byte("process: p\nstart: a.b\nkey: data.id\nsteps:\n- one:\n    http:\n      service: s\n      post: "+text+"\n    undo: none\n"))
		if got := fmt.Sprint(err); !strings.Contains(got, want) || strings.Contains(got, "\n") {
			t.Errorf("%s: got %s, want only %s", text, got, want)
		}
	}
}
