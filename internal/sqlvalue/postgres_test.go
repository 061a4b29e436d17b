package sqlvalue

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
)

// sample has literals of one type.
type sample struct {
	sql      string // the type in a cast, with its collation
	typ      row.Type
	literals string // separated by |
}

func typed(name string, class row.Class, literals string) sample {
	return sample{name, row.Type{Name: name, Class: class, Mod: -1}, literals}
}

const words = "apple|Apple|APPLE|Äpfel|apfel|banana|Émile|emile|e\u0301mile|émile|Zebra|zebra|øl|ol|Öl|oel|Ås|Aarhus|coté|côte|čaj|cz|a b|ab|a10|a9|a09|0a|9|00|ΟΔΟΣ|οδος|οδοσ|ıs|is|Is|İs||日本"

// samples returns samples of each way to compare, and creates what they need.
func samples(t *testing.T, conn *pgx.Conn) []sample {
	list := []sample{
		typed("bigint", row.Int, "0|-1|+7|007|10|9223372036854775807|-9223372036854775808"),
		typed("numeric", row.Numeric, "0|-0.0|7|7.0|07.00|.5|5.|-1.50|-1.5|100|NaN|Infinity|-Infinity"),
		typed("double precision", row.Float, "0|-0|1.5|1e20|1.5e20|1e-20|100|NaN|Infinity|-Infinity"),
		typed("money", row.Money, "0|-1000.5|999|1000"),
		typed("date", row.Date, "2026-01-01|12026-01-01|0044-03-15 BC|0001-01-01 BC|infinity|-infinity"),
		typed("uuid", row.UUID, "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11|{a0eebc999c0b4ef8bb6d6bb9bd380a11}|00000000-0000-0000-0000-000000000001"),
		typed("time without time zone", row.Time, "17:00|17:00:00.5|9:05|24:00|00:00:00.000001|17:00:00.50"),
		typed("time with time zone", row.Time, "12:00+00|13:00+01|11:00-01|12:00:00.5-03:30|00:00+15:59:59|24:00-12"),
		typed("interval", row.Interval, "7 days|10 days|1 week|168 hours|1 mon|30 days|1 year|360 days|1.5 hours|1.5 months|1.55 years|1 day 02:30|1 2:30|"+
			"1 year 2 days ago|-1 day +25:00|1 day -1 hour|-1 mon 1 day -00:00:01|P1Y2M3DT4H5M6.5S|PT1M|90|0|@ 3 mins|-0.5d|100 ms|2000000000 hours|1h30m"),
		typed("inet", row.Network, "10.0.0.1|10.0.0.1/32|10.0.0.1/8|10.0.0.0/8|10.1.0.0/16|9.255.0.1|10.0.0.0/7|::1|2001:DB8:0::1/32|::ffff:1.2.3.4|0.0.0.0/0"),
		typed("cidr", row.Network, "10.0.0.0/8|10.0.0.1|2001:db8::/32"),
		typed("macaddr", row.Network, "08:00:2B:01:02:03|0800.2b01.0203|ff-00-00-00-00-00"),
		typed("macaddr8", row.Network, "08:00:2B:01:02:03|08:00:2b:ff:fe:01:02:03"),
		typed("bit varying", row.Other, "|0|1|10|01|100000000"),
		{`bpchar COLLATE "C"`, row.Type{Name: "character", Class: row.String}, "a|a  |a\t|a b|B| a|"},
		{`citext COLLATE "C"`, row.Type{Name: "public.citext", Class: row.String}, "a|A|B|b|_|Ab"},
		{`text COLLATE libc`, row.Type{Name: "text", Class: row.String, Collation: row.Collation{Locale: "en_US.UTF-8"}},
			"| |-|-1|1|1-1|1.1|11| ab|-ab|a  b|a b|a--b|a-b|a_b|ab|ab |ab-|a B|aB|A b|Ab|a-c|$5|€5|+a|Émile|Oak desk|Oakbed|O'Neil|Onassis|a😀b|a@z"},
		{"priority", row.Type{Name: "priority", Class: row.Enum, Labels: "low\x00normal\x00high\x00"}, "high|low|normal"},
	}
	statements := "CREATE EXTENSION citext; CREATE TYPE priority AS ENUM ('low', 'normal', 'high');"
	statements += "CREATE COLLATION libc (locale = 'en_US.UTF-8');"
	for i, c := range []row.Collation{
		{Locale: "en-US"}, {Locale: "sv"}, {Locale: "de@collation=phonebook"}, {Locale: "en-u-kn"},
		{Locale: "da-DK"}, {Locale: "tr-TR"}, {Locale: "nb-NO"}, {Locale: "no"}, {Locale: "fr-CA"}, {Locale: "bs"}, {Locale: "sr-Latn"},
		{Locale: "und-u-ks-level2", Nondeterministic: true}, {Locale: "@colStrength=primary", Nondeterministic: true},
		{Locale: "tr-u-ks-level2", Nondeterministic: true}, {Locale: "und-u-kn-true", Nondeterministic: true},
	} {
		c.ICU = true
		statements += fmt.Sprintf("CREATE COLLATION c%d (provider = icu, locale = '%s', deterministic = %t);", i, c.Locale, !c.Nondeterministic)
		list = append(list, sample{fmt.Sprintf("text COLLATE c%d", i), row.Type{Name: "text", Class: row.String, Collation: c}, words})
	}
	if _, err := conn.Exec(t.Context(), statements); err != nil {
		t.Fatal(err)
	}
	return list
}

// ranked is a literal, the text that Postgres makes of it, and its place among the different values.
type ranked struct {
	Literal, Text string
	Rank          int
}

func TestValuesAgreeWithPostgres(t *testing.T) {
	conn := devstack.Postgres(t, devstack.WithLocale(devstack.LocaleLibc)).Conn(t.Context())
	for _, s := range samples(t, conn) {
		t.Run(strings.TrimSpace(s.typ.Name+" "+s.typ.Collation.Locale), func(t *testing.T) {
			query := fmt.Sprintf("SELECT l, format('%%s', l::%s), dense_rank() OVER (ORDER BY l::%[1]s) FROM unnest($1::text[]) l", s.sql)
			rows, err := conn.Query(t.Context(), query, strings.Split(s.literals, "|"))
			if err != nil {
				t.Fatal(err)
			}
			values, err := pgx.CollectRows(rows, pgx.RowToStructByPos[ranked])
			if err != nil {
				t.Fatal(err)
			}
			checkOrder(t, &s.typ, values)
			checkEquality(t, &s.typ, values)
			checkLiterals(t, &s.typ, values)
		})
	}
}

// These types have an equality here, but no order.
func TestLiteralsOfUnorderedTypesAgreeWithPostgres(t *testing.T) {
	const (
		integers = "[1,4]|(1,2)|(1,1]|[1,1]| EMPTY |(,)|[,5]|(-3,]|[ +01 , \"7\" )|(2147483646,2147483647)"
		dates    = "[2026-01-01,2026-01-31]|(2025-12-31,infinity]|(-infinity,2024-02-28]|[0044-03-15 BC,0001-12-31 BC]|[9999-01-01,9999-12-31]|[infinity,infinity)"
		stamps   = "[2026-01-01,2026-01-01T12:30]|(\"2026-01-01 12:00:00.50\",)|[2026-01-01 24:00,2026-01-02]|[0044-03-15 12:00 BC,12026-01-01)"
		zoned    = "[2026-01-01 00:30+01,2026-01-01T12:00:00.000001Z]|(0001-01-01 00:00+05:30,infinity)|[2026-01-01 12:00-03,2026-01-01 15:00+00)"
	)
	multi := func(ranges string) string {
		list := strings.Split(ranges, "|")
		texts := []string{"{}", "{ " + strings.Join(list, " , ") + " }"}
		for _, a := range list {
			for _, b := range list {
				texts = append(texts, "{"+a+","+b+"}")
			}
		}
		return strings.Join(texts, "|")
	}
	literals := map[string]string{
		"int4range": integers, "int8range": integers + "|[1,9223372036854775806]", "daterange": dates, "tsrange": stamps, "tstzrange": zoned,
		"int4multirange": multi(integers + "|[5,6)|[6,9]"), "int8multirange": multi(integers), "datemultirange": multi(dates),
		"tsmultirange": multi(stamps + "|(,2026-01-01)|(2026-01-01,2026-01-02)|(2026-01-02,)"), "tstzmultirange": multi(zoned),
		"pg_lsn": "0/16b3748|00/0A|FFFFFFFF/ffffffff", "xid": "0|4294967295", "cid": "7", "xid8": "18446744073709551615", "tid": "(0,1)|(010, 00)",
		"tsvector": `|b a B aa a| 'b':2a 'a' |a:3,1B,3c,1 a:2D,1A|'it''s' 'a\\b' 'a\'c' 'a b'|é z 日本:16383|a a:1`,
	}
	conn := devstack.Postgres(t).Conn(t.Context())
	if _, err := conn.Exec(t.Context(), "SET TimeZone = 'UTC'; SET DateStyle = 'ISO'"); err != nil {
		t.Fatal(err)
	}
	for _, name := range oneText {
		if strings.HasPrefix(name, "bit") {
			continue // they have an order
		}
		rows, err := conn.Query(t.Context(), fmt.Sprintf("SELECT l, l::%s::text, 0 FROM unnest($1::text[]) l", name), strings.Split(literals[name], "|"))
		if err != nil {
			t.Fatal(err)
		}
		values, err := pgx.CollectRows(rows, pgx.RowToStructByPos[ranked])
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for _, v := range values {
			values = append(values, ranked{Literal: v.Text, Text: v.Text})
		}
		checkLiterals(t, &row.Type{Name: name, Class: row.Other}, values)
	}
}

func checkOrder(t *testing.T, typ *row.Type, values []ranked) {
	order, err := OrderOf(typ)
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range values {
		for _, b := range values {
			keyA, okA := order.AppendKey(nil, []byte(a.Text))
			keyB, okB := order.AppendKey(nil, []byte(b.Text))
			want := cmp.Compare(a.Rank, b.Rank)
			if got := order.Compare([]byte(a.Text), []byte(b.Text)); got != want || bytes.Compare(keyA, keyB) != want || !okA || !okB {
				t.Errorf("%q and %q compare as %d, their keys as %d; want %d", a.Text, b.Text, got, bytes.Compare(keyA, keyB), want)
			}
			if want != 0 && bytes.HasPrefix(keyA, keyB) {
				t.Errorf("the key of %q begins with that of %q", a.Text, b.Text)
			}
		}
	}
}

func checkEquality(t *testing.T, typ *row.Type, values []ranked) {
	equality, err := EqualityOf(typ)
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range values {
		textA := equality.Append(nil, []byte(a.Text))
		if again := equality.Append(nil, textA); !bytes.Equal(again, textA) {
			t.Errorf("%q becomes %q, and then %q", a.Text, textA, again)
		}
		for _, b := range values {
			if textB := equality.Append(nil, []byte(b.Text)); bytes.Equal(textA, textB) != (a.Rank == b.Rank) {
				t.Errorf("%q and %q become %q and %q; equal in SQL: %t", a.Text, b.Text, textA, textB, a.Rank == b.Rank)
			}
		}
	}
}

func checkLiterals(t *testing.T, typ *row.Type, values []ranked) {
	if typ.Class == row.Float || typ.Class == row.Money || typ.Class == row.Date {
		return // expressions and filters have their own literals for these
	}
	for _, v := range values {
		if got, err := Parse(typ, v.Literal); got != v.Text || err != nil {
			t.Errorf("%q is read as %q, %v; want %q", v.Literal, got, err, v.Text)
		}
	}
}
