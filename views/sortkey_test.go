package views

import (
	"bytes"
	"cmp"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// sortableTexts has generators of values that are often equal, or prefixes of each other.
func sortableTexts() map[row.Class]*rapid.Generator[string] {
	matching := rapid.StringMatching
	long := rapid.Map(rapid.IntRange(252, 258), func(n int) string { return strings.Repeat("1", n) })
	year := `(0001|0044|0100|2026|9999|10000)-(01|12)-(01|31)`
	clock := ` (00|23):00:0[01](\.[15]{1,2})?`
	return map[row.Class]*rapid.Generator[string]{
		row.Int:     matching(`-?[019]{1,3}`),
		row.Numeric: rapid.OneOf(matching(`-?[019]{1,2}(\.[019]{1,3})?|-?Infinity|NaN`), long),
		row.Money:   matching(`-?\$([19],[09]{3}|[019])\.[09]{2}`),
		row.Float: rapid.OneOf(matching(`-?(0|1|0\.5|5e-324|1e\+20|Infinity)|NaN`),
			rapid.Map(rapid.Float64(), func(f float64) string { return strconv.FormatFloat(f, 'g', -1, 64) })),
		row.Date:        matching(year + `( BC)?|-?infinity`),
		row.Timestamp:   matching(year + clock + `( BC)?|-?infinity`),
		row.TimestampTZ: matching(year + clock + `\+00( BC)?|-?infinity`),
		row.String:      matching(`[\x00\x01aé]{0,3}`),
		row.Bool:        matching(`[ft]`),
	}
}

func TestSortKeysOrderAsRowsDo(t *testing.T) {
	texts := sortableTexts()
	classes := rapid.SampledFrom([]row.Class{
		row.Int, row.Numeric, row.Money, row.Float, row.Date, row.Timestamp, row.TimestampTZ, row.String, row.Bool,
	})
	rapid.Check(t, func(t *rapid.T) {
		var order []orderColumn
		rows := make([][]row.Value, 24)
		for slot := range rapid.IntRange(1, 3).Draw(t, "columns") {
			typ := row.Type{Class: classes.Draw(t, "class")}
			by := orderColumn{
				slot: slot, order: sqlvalue.ByteOrderOf(&typ),
				descending: rapid.Bool().Draw(t, "descending"), nullsFirst: rapid.Bool().Draw(t, "nulls first"),
			}
			order = append(order, by)
			for i := range rows {
				v := row.Value{Kind: row.Null}
				if rapid.IntRange(0, 5).Draw(t, "null") < 5 {
					v = row.Value{Kind: row.Text, Text: []byte(texts[typ.Class].Draw(t, "text"))}
				}
				rows[i] = append(rows[i], v)
			}
		}
		keys := make([][]byte, len(rows))
		for i := range rows {
			var ok bool
			if keys[i], ok = appendSortKey(nil, rows[i], order); !ok {
				t.Fatalf("%q has no key", rows[i])
			}
		}
		for i, a := range keys {
			for j, b := range keys {
				want := cmp.Compare(compareRows(rows[i], rows[j], order), 0)
				if got := bytes.Compare(a, b); got != want || want != 0 && bytes.HasPrefix(a, b) {
					t.Fatalf("%q against %q is %d, but their keys are %x and %x", rows[i], rows[j], want, a, b)
				}
			}
		}
	})
}
