package sinkdiff

import "testing"

func TestCompare(t *testing.T) {
	body := []byte(`{"a":1,"b":2}`)
	for _, c := range []struct {
		held, want      []byte
		asJSON, asBytes Verdict
	}{
		{nil, nil, Equal, Equal},
		{body, body, Equal, Equal},
		{nil, body, Missing, Missing},
		{body, nil, Extra, Extra},
		{[]byte{}, nil, Extra, Extra},
		{[]byte(`{"b":2, "a":1}`), body, Equal, Different},
		{[]byte(`{"a":1}`), body, Different, Different},
		{[]byte(`no JSON`), body, Different, Different},
	} {
		for by, want := range map[Equality]Verdict{AsJSON: c.asJSON, AsBytes: c.asBytes} {
			if got := Compare(c.held, c.want, by); got != want {
				t.Errorf("Compare(%q, %q, %d) = %d, want %d", c.held, c.want, by, got, want)
			}
		}
	}
}
