package reads

import (
	"encoding/json"
	"math"
	"testing"

	"github.com/lanternist/lanternist/views/query"
)

func TestStatisticsKeepTheirDigits(t *testing.T) {
	exact := query.Stats{Field: "a", Count: 3, Min: 0.1, Max: 100, Sum: 9007199254740994}
	exact.Digits.Min, exact.Digits.Max, exact.Digits.Sum = "0.10", "100.00", "9007199254740993.30"
	for want, stats := range map[string]query.Stats{
		`{"field":"a","count":3,"min":0.1,"max":100,"sum":9007199254740993.3,"avg":3002399751580331}`: exact,
		`{"field":"a","count":0,"sum":0}`:                             {Field: "a"},
		`{"field":"a","count":2,"min":0,"max":1e+308,"rounded":true}`: {Field: "a", Count: 2, Max: 1e308, Sum: math.Inf(1), Rounded: true},
	} {
		got, err := json.Marshal(statsOf(stats))
		must(t, err)
		wantSame(t, "statistics", string(got), want)
	}
}
