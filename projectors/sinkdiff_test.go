package projectors_test

import (
	"testing"

	"github.com/lanternist/lanternist/internal/sinkdiff"
)

func TestSinkDiffCompare(t *testing.T) {
	body := []byte(`{"a":1,"b":2}`)
	for _, c := range []struct {
		held, want      []byte
		asJSON, asBytes sinkdiff.Verdict
	}{
		{nil, nil, sinkdiff.Equal, sinkdiff.Equal},
		{body, body, sinkdiff.Equal, sinkdiff.Equal},
		{nil, body, sinkdiff.Missing, sinkdiff.Missing},
		{body, nil, sinkdiff.Extra, sinkdiff.Extra},
		{[]byte{}, nil, sinkdiff.Extra, sinkdiff.Extra},
		{[]byte(`{"b":2, "a":1}`), body, sinkdiff.Equal, sinkdiff.Different},
		{[]byte(`{"a":1}`), body, sinkdiff.Different, sinkdiff.Different},
		{[]byte(`no JSON`), body, sinkdiff.Different, sinkdiff.Different},
	} {
		for by, want := range map[sinkdiff.Equality]sinkdiff.Verdict{sinkdiff.AsJSON: c.asJSON, sinkdiff.AsBytes: c.asBytes} {
			if got := sinkdiff.Compare(c.held, c.want, by); got != want {
				t.Errorf("Compare(%q, %q, %d) = %d, want %d", c.held, c.want, by, got, want)
			}
		}
	}
}
