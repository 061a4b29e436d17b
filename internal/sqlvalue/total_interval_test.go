package sqlvalue

import (
	"bytes"
	"testing"
)

// The test adds and removes an extra value, and encodes and decodes each total. Neither may change the result.
func TestIntervalsAndMoney(t *testing.T) {
	for _, c := range []struct {
		kind         TotalKind
		addends      []string
		sum, average string // "" is null
	}{
		{IntervalTotal, nil, "", ""},
		{IntervalTotal, []string{"1 mon", "-1 days +02:00:00"}, "1 mon -1 days +02:00:00", "15 days -11:00:00"},
		{IntervalTotal, []string{"1 day", "infinity"}, "infinity", "infinity"},
		{IntervalTotal, []string{"-infinity", "infinity"}, "", ""},
		{IntervalTotal, []string{"2400000000:00:00", "2400000000:00:00"}, "200000000 days", "100000000 days"},
		{MoneyTotal, []string{"$999.99", "$0.01"}, "$1,000.00", ""},
		{MoneyTotal, []string{"-$0.05"}, "-$0.05", ""},
		{MoneyTotal, []string{"$92,233,720,368,547,758.07", "$92,233,720,368,547,758.07"}, "$184,467,440,737,095,516.14", ""},
	} {
		other := []byte(map[TotalKind]string{IntervalTotal: "-3 years -00:00:01", MoneyTotal: "-$1,234.56"}[c.kind])
		plain, changed := &Total{Kind: c.kind}, &Total{Kind: c.kind}
		changed.Add(other)
		for _, text := range c.addends {
			plain.Add([]byte(text))
			changed.Add([]byte(text))
		}
		if _, err := changed.Decode(changed.Encode(nil)); err != nil {
			t.Fatal(err)
		}
		changed.Remove(other)
		if !bytes.Equal(changed.Encode(nil), plain.Encode(nil)) {
			t.Errorf("%q: the removed addend has left a trace", c.addends)
		}
		if got, ok := changed.AppendSum(nil); string(got) != c.sum || ok != (c.sum != "") {
			t.Errorf("the sum of %q is %q, want %q", c.addends, got, c.sum)
		}
		if c.kind == MoneyTotal {
			continue
		}
		if got, ok := changed.AppendAverage(nil); string(got) != c.average || ok != (c.average != "") {
			t.Errorf("the average of %q is %q, want %q", c.addends, got, c.average)
		}
	}
}
