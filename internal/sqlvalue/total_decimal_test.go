package sqlvalue

import (
	"math/big"
	"testing"

	"pgregory.net/rapid"
)

func TestDecimalSumIsExact(t *testing.T) {
	small := rapid.StringMatching(`-?[0-9]{1,5}(\.[0-9]{1,3})?`)
	rapid.Check(t, func(t *rapid.T) {
		texts := rapid.SliceOfN(rapid.OneOf(small, rapid.StringMatching(`-?[0-9]{1,25}(\.[0-9]{1,6})?`)), 1, 8).Draw(t, "addends")
		var sum DecimalSum
		want, scale := new(big.Rat), 0
		for _, text := range texts {
			sum.Add([]byte(text))
			v, _ := new(big.Rat).SetString(text)
			want.Add(want, v)
			scale = max(scale, scaleOf([]byte(text)))
		}
		if got := string(sum.Append(nil)); got != want.FloatString(scale) {
			t.Fatalf("sum of %v is %s, want %s", texts, got, want.FloatString(scale))
		}
	})
}

func TestDecimalSumSpecial(t *testing.T) {
	for _, c := range []struct {
		addends []string
		want    string
	}{
		{[]string{"1", "NaN", "2"}, "NaN"},
		{[]string{"1", "Infinity", "Infinity"}, "Infinity"},
		{[]string{"-Infinity", "5"}, "-Infinity"},
		{[]string{"Infinity", "-Infinity"}, "NaN"},
		{[]string{"NaN", "Infinity"}, "NaN"},
		{[]string{"9223372036854775807", "1"}, "9223372036854775808"},
		{[]string{"-9223372036854775808", "-1"}, "-9223372036854775809"},
		{[]string{"999999999999999999", "0.000001"}, "999999999999999999.000001"},
		{[]string{"0.05", "-0.06"}, "-0.01"},
		{[]string{"0.05", "-0.05"}, "0.00"},
		{[]string{"0", "0"}, "0"},
	} {
		var sum DecimalSum
		for _, text := range c.addends {
			sum.Add([]byte(text))
		}
		if got := string(sum.Append(nil)); got != c.want {
			t.Errorf("sum of %v is %s, want %s", c.addends, got, c.want)
		}
	}
}
