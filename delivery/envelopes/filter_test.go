package envelopes_test

import (
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
)

func TestFilterValidate(t *testing.T) {
	for text, f := range map[string]envelopes.Filter{
		"type":  {Types: []string{"order.placed", "*"}},
		"table": {Tables: []string{"orders"}},
	} {
		if err := f.Validate(); err == nil {
			t.Errorf("%s: %+v is taken", text, f)
		}
	}
	good := envelopes.Filter{Types: []string{"order.placed", "orders.*"}, Tables: []string{"public.*"}, Subject: "public.orders/42"}
	if err := good.Validate(); err != nil {
		t.Error(err)
	}
}
