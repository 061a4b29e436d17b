package projectors_test

import (
	"testing"

	"github.com/lanternist/lanternist/projectors"
)

func TestSinkDiffCompare(t *testing.T) {
	body := []byte(`{"a":1,"b":2}`)
	for _, c := range []struct {
		held, want      []byte
		asJSON, asBytes projectors.Verdict
	}{
		{nil, nil, projectors.Equal, projectors.Equal},
		{body, body, projectors.Equal, projectors.Equal},
		{nil, body, projectors.Missing, projectors.Missing},
		{body, nil, projectors.Extra, projectors.Extra},
		{[]byte{}, nil, projectors.Extra, projectors.Extra},
		{[]byte(`{"b":2, "a":1}`), body, projectors.Equal, projectors.Different},
		{[]byte(`{"a":1}`), body, projectors.Different, projectors.Different},
		{[]byte(`no JSON`), body, projectors.Different, projectors.Different},
	} {
		for by, want := range map[projectors.Equality]projectors.Verdict{projectors.AsJSON: c.asJSON, projectors.AsBytes: c.asBytes} {
			if got := projectors.CompareBodies(c.held, c.want, by); got != want {
				t.Errorf("Compare(%q, %q, %d) = %d, want %d", c.held, c.want, by, got, want)
			}
		}
	}
}
