package process_test

import (
	"testing"

	"github.com/lanternist/lanternist/eventstore/process"
)

func TestNumberKey(t *testing.T) {
	for number, want := range map[string]string{
		"7": "7", "7.00": "7", "700": "700", "0.70e1": "7", "1e+21": "1000000000000000000000", "-0.0": "0", "-1.50": "-1.5",
		"12345678901234567890123456789012345678.10": "12345678901234567890123456789012345678.1",
		`"7.0"`: "", "007": "", "1e99999": "", "NaN": "",
	} {
		if got, ok := process.NumberKey(number); got != want || ok != (want != "") {
			t.Errorf("%s has the key %q, want %q", number, got, want)
		}
	}
}
