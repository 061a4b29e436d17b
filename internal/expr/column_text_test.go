package expr

import (
	"testing"
	"time"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/row"
)

// TestText checks that values get the text that Postgres writes, and that values that do not fit the column are
// refused.
func TestText(t *testing.T) {
	var (
		money     = row.Type{Name: "numeric(6,2)", Class: row.Numeric, Mod: 6<<16 | 2 + 4}
		small     = row.Type{Name: "smallint", Class: row.Int, Mod: -1}
		uuid      = row.Type{Name: "uuid", Class: row.UUID, Mod: -1}
		date      = row.Type{Name: "date", Class: row.Date, Mod: -1}
		text      = row.Type{Name: "text", Class: row.String, Mod: -1}
		boolean   = row.Type{Name: "boolean", Class: row.Bool, Mod: -1}
		timestamp = row.Type{Name: "timestamp with time zone", Class: row.TimestampTZ, Mod: -1}
	)
	at := time.Date(2026, 1, 31, 12, 0, 0, 1500, time.FixedZone("", 3600))
	for _, test := range []struct {
		typ  row.Type
		in   ref.Val
		want string // "" when it is refused
	}{
		{money, types.Double(12.345), "12.35"}, {money, types.String("-0.001"), "0.00"}, {money, types.Int(9999), "9999.00"}, {money, types.Int(10000), ""},
		{money, types.String("1e3"), ""}, {money, types.Bool(true), ""},
		{small, types.Double(7), "7"}, {small, types.Double(7.5), ""}, {small, types.Int(40000), ""}, {small, types.String("-12"), "-12"}, {small, types.Uint(1 << 63), ""},
		{uuid, types.String("6BA7B810-9DAD-11D1-80B4-00C04FD430C8"), "6ba7b810-9dad-11d1-80b4-00c04fd430c8"}, {uuid, types.String("x"), ""},
		{date, types.Timestamp{Time: at}, "2026-01-31"}, {date, types.String("soon"), ""},
		{timestamp, types.Timestamp{Time: at}, "2026-01-31 11:00:00.000002+00"}, {timestamp, types.String("2026-01-31 12:00:00+00"), "2026-01-31 12:00:00+00"},
		{text, types.String("a\x00b"), ""}, {text, types.Int(7), "7"}, {boolean, types.True, "t"}, {boolean, types.String("t"), ""},
	} {
		got, err := ColumnText(&test.typ, test.in)
		if (err != nil) != (test.want == "") || string(got.Text) != test.want {
			t.Errorf("%v in a %s is %q, %v; want %q", test.in, test.typ.Name, got.Text, err, test.want)
		}
	}
	if got, err := ColumnText(&text, types.NullValue); err != nil || got.Kind != row.Null {
		t.Errorf("null is %+v, %v", got, err)
	}
}
