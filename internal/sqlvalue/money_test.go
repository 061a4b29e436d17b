package sqlvalue

import (
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func TestMoneyHasTheDecimalsOfItsCurrency(t *testing.T) {
	for text, byShift := range map[string]map[int]string{
		"$0.00":                       {0: "0.00", 2: "0", -1: "0.000"},
		"-$0.05":                      {0: "-0.05", 2: "-5", -1: "-0.005"},
		"-$92,233,720,368,547,758.08": {2: "-9223372036854775808", -1: "-9223372036854775.808"},
	} {
		for shift, number := range byShift {
			typ := &row.Type{Class: row.Money, Shift: shift}
			if shown, read := string(row.AppendJSON(nil, typ, []byte(text))), Stored(typ, number); shown != number || read != text {
				t.Errorf("with a shift of %d, %s is shown as %s, and %s is read as %s", shift, text, shown, number, read)
			}
		}
	}
}
