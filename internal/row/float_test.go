package row_test

import (
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func TestAppendFloat(t *testing.T) {
	for _, c := range []struct {
		f      float64
		single bool
		want   string
	}{{0, false, "0"}, {1.5, false, "1.5"}, {1e15, false, "1e+15"}, {123456789012345, false, "123456789012345"}, {1e-5, false, "1e-05"}, {0.0001, false, "0.0001"},
		{1e6, true, "1e+06"}, {float64(float32(0.1)), true, "0.1"}, {1e300, true, "Infinity"}} {
		if got := string(row.AppendFloat(nil, c.f, c.single)); got != c.want {
			t.Errorf("%v is %s, want %s", c.f, got, c.want)
		}
	}
}
