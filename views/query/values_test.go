package query

import "testing"

func TestNumbersThatADoubleWouldRound(t *testing.T) {
	for value, rounded := range map[string]bool{
		"0": false, "-0.00": false, "+1.50": false, "0.1": false, "100": false, "001.2E3": false, ".5": false, "9007199254740992": false,
		"9007199254740993": true, "0.12345678901234567890": true, "1e-999999": true,
	} {
		if err := checkUnrounded(value, KindNumber); (err != nil) != rounded {
			t.Errorf("%s: %v, want a refusal: %t", value, err, rounded)
		}
	}
}
