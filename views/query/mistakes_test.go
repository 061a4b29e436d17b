package query

import "testing"

func TestValueInAnotherSyntax(t *testing.T) {
	for value, want := range map[string]string{"(acme|zeta)": "acme,zeta", "acme||zeta": "acme,zeta", "[acme]": "acme", "ac%": "ac*", "acme": ""} {
		if got := otherSyntax(value); got != want {
			t.Errorf("the advice for %s is %q, want %q", value, got, want)
		}
	}
}
