package sqlvalue_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func totalOf(kind sqlvalue.TotalKind, texts ...string) *sqlvalue.Total {
	t := &sqlvalue.Total{Kind: kind}
	for _, text := range texts {
		t.Add([]byte(text))
	}
	return t
}

// results returns the sum and the average.
func results(t *sqlvalue.Total) string {
	sum, ok := t.AppendSum(nil)
	if !ok {
		return "null"
	}
	average, _ := t.AppendAverage(nil)
	return string(sum) + " " + string(average)
}

func TestResults(t *testing.T) {
	for _, c := range []struct {
		kind          sqlvalue.TotalKind
		addends, want string
	}{
		{sqlvalue.ExactTotal, "", "null"},
		{sqlvalue.ExactTotal, "1 2", "3 1.5000000000000000"},
		{sqlvalue.ExactTotal, "1.0 -1.00", "0.00 0.00000000000000000000"},
		{sqlvalue.ExactTotal, "1 NaN", "NaN NaN"},
		{sqlvalue.ExactTotal, "1 -Infinity", "-Infinity -Infinity"},
		{sqlvalue.ExactTotal, "Infinity -Infinity", "NaN NaN"},
		{sqlvalue.ExactTotal, "1 one", "NaN NaN"},
		{sqlvalue.DoubleTotal, "1e100 1 -1e100 1", "2 0.5"},
		{sqlvalue.DoubleTotal, "5e-324 5e-324", "1e-323 5e-324"},
		{sqlvalue.DoubleTotal, "1e308 1e308", "Infinity 1e+308"},
		{sqlvalue.DoubleTotal, "-0", "0 0"},
		{sqlvalue.DoubleTotal, "Infinity 1", "Infinity Infinity"},
		{sqlvalue.RealTotal, "0.1", "0.1 0.10000000149011612"},
	} {
		if got := results(totalOf(c.kind, strings.Fields(c.addends)...)); got != c.want {
			t.Errorf("kind %d, %s: %s, want %s", c.kind, c.addends, got, c.want)
		}
	}
}

func floatText() *rapid.Generator[string] {
	return rapid.Map(rapid.Float64Range(-math.MaxFloat64, math.MaxFloat64), func(f float64) string { return strconv.FormatFloat(f, 'g', -1, 64) })
}

func TestRemovedAddendsLeaveNoTrace(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		kind := rapid.SampledFrom([]sqlvalue.TotalKind{sqlvalue.ExactTotal, sqlvalue.DoubleTotal, sqlvalue.RealTotal}).Draw(t, "kind")
		number := rapid.OneOf(rapid.StringMatching(`-?[0-9]{1,4}(\.[0-9]{1,3})?`), rapid.StringMatching(`-?[0-9]{15,25}(\.[0-9]{1,25})?`))
		if kind != sqlvalue.ExactTotal {
			number = floatText()
		}
		special := rapid.SampledFrom([]string{"NaN", "Infinity", "-Infinity"})
		kept := rapid.SliceOfN(number, 0, 6).Draw(t, "kept")
		removed := rapid.SliceOfN(rapid.OneOf(number, special), 0, 6).Draw(t, "removed")
		stored := totalOf(kind, rapid.Permutation(append(append([]string{}, kept...), removed...)).Draw(t, "order")...)
		for _, text := range removed {
			if rapid.Bool().Draw(t, "decode") {
				if rest, err := stored.Decode(append(stored.Encode(nil), 7)); err != nil || !bytes.Equal(rest, []byte{7}) {
					t.Fatalf("decode: rest %x, %v", rest, err)
				}
			}
			stored.Remove([]byte(text))
		}
		want := totalOf(kind, kept...)
		if results(stored) != results(want) || !bytes.Equal(stored.Encode(nil), want.Encode(nil)) {
			t.Fatalf("%s (%x), want %s (%x)", results(stored), stored.Encode(nil), results(want), want.Encode(nil))
		}
	})
}

func TestFloatSumIsRoundedOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		texts := rapid.SliceOfN(floatText(), 1, 8).Draw(t, "addends")
		exact := new(big.Rat)
		for _, text := range texts {
			f, _ := strconv.ParseFloat(text, 64)
			exact.Add(exact, new(big.Rat).SetFloat64(f))
		}
		want, _ := exact.Float64()
		text, _ := totalOf(sqlvalue.DoubleTotal, texts...).AppendSum(nil)
		if got, err := strconv.ParseFloat(string(text), 64); err != nil || got != want {
			t.Fatalf("%s, want %v", text, want)
		}
	})
}

func TestDecodeRefusesPartOfAnEncoding(t *testing.T) {
	for _, kind := range []sqlvalue.TotalKind{sqlvalue.ExactTotal, sqlvalue.DoubleTotal} {
		encoded := totalOf(kind, "1.5", "-300.25", "NaN").Encode(nil)
		for n := range encoded {
			if _, err := new(sqlvalue.Total).Decode(encoded[:n]); !errors.Is(err, sqlvalue.ErrTotalEncoding) {
				t.Errorf("kind %d, %d of %d bytes: %v", kind, n, len(encoded), err)
			}
		}
	}
}

func TestSumAndAverageEqualPostgres(t *testing.T) {
	conn := devstack.Postgres(t).Conn(t.Context())
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	digits := func(n int) (text string) {
		for range n {
			text += strconv.Itoa(max(0, random.IntN(14)-4))
		}
		return text
	}
	for range 400 {
		texts := make([]string, 1+random.IntN([]int{3, 40}[random.IntN(2)]))
		whole, scale := random.IntN(4)*random.IntN(9), random.IntN(4)*random.IntN(9)
		for i := range texts {
			texts[i] = []string{"", "", "-"}[random.IntN(3)] + "0" + digits(random.IntN(whole+1))
			if n := random.IntN(scale + 1); n > 0 {
				texts[i] += "." + strings.Repeat("0", scale/2) + digits(n)
			}
		}
		copies := []int{1, 1, 1, 300}[random.IntN(4)]
		var want string
		query := fmt.Sprintf("SELECT sum(x::numeric) || ' ' || avg(x::numeric) FROM unnest($1::text[]) x, generate_series(1, %d)", copies)
		if err := conn.QueryRow(t.Context(), query, texts).Scan(&want); err != nil {
			t.Fatal(err)
		}
		sum := totalOf(sqlvalue.ExactTotal)
		for i := range copies * len(texts) {
			sum.Add([]byte(texts[i%len(texts)]))
		}
		if got := results(sum); got != want {
			t.Fatalf("%d times %v: %s, want %s", copies, texts, got, want)
		}
	}
}
