package sinktest

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
)

// oddColumn is a column of the table things.
type oddColumn struct {
	name   string
	typ    row.Type
	stored []string // texts of Postgres
	asked  []string // values of filters
}

func typeOf(name string, class row.Class) row.Type {
	return row.Type{Mod: -1, Name: name, Class: class}
}

func arrayOf(elem row.Type) row.Type {
	return row.Type{Mod: -1, Name: elem.Name + "[]", Class: row.Array, Elem: &elem}
}

// oddTexts has texts around the limits of Elasticsearch, and those whose order differs between UTF-8 and UTF-16.
var oddTexts = []string{
	"", " ", "a", "A", "a ", "ab", "a b", "a:b", "a%3Ab", "a\x00", "a\x00b", `a"b\`, "a\nb", "a*", "b", "é", "e\u0301", "İ", "\uffee", "😀", "null", "true", "7",
	strings.Repeat("a", 400), strings.Repeat("a", 1024), strings.Repeat("a", 1025), strings.Repeat("é", 1024),
	strings.Repeat("😀", 512), strings.Repeat("😀", 513), strings.Repeat("b", 8191), strings.Repeat("b", 8192),
}

var (
	oddIntegers = []string{"0", "1", "-1", "7", "127", "128", "-129", "32768", "2147483647", "-2147483648"}
	oddBigints  = slices.Concat(oddIntegers, []string{"2147483648", "9007199254740992", "9007199254740993", "9223372036854775807", "-9223372036854775808"})
	// integerBounds are other ways to write integers, and bounds between them.
	integerBounds = []string{"+7", "007", "-0", "0.5", "-0.5", "-1.5", "7.0", "1e2", "1.27e2", "126.99", "1e18", "1e-999", "9007199254740992.5"}

	oddNumbers = []string{"0", "0.1", "0.30000000000000004", "0.3", "1.5", "-1.5", "7", "100", "NaN", "Infinity", "-Infinity"}
	oddFloats  = slices.Concat(oddNumbers, []string{"-0", "1e+20", "5e-324", "-5e-324", "1.7976931348623157e+308"})
	// oddDecimals has equal numbers with different texts, and those that are equal or infinite as doubles.
	oddDecimals = slices.Concat(oddNumbers, []string{
		"0.00", "1.50", "100.0", "0.10000000000000000001", "9007199254740992", "9007199254740993", "1" + strings.Repeat("0", 400),
		"-0." + strings.Repeat("0", 400) + "1", "0." + strings.Repeat("0", 400) + "1", "1." + strings.Repeat("5", 1200),
	})
	numberBounds = []string{
		"0", "-0", "-0.0", ".1", "0.1", "0.10000000000000000001", "0.3", "1.5", "+1.50", "15e-1", "-1.5", "7.", "1E2", "1e20", "1.5555555555555556",
		"9007199254740992", "9007199254740993", "5e-324", "1e308", "1e-999", "1e999",
	}

	oddDates = []string{
		"2026-01-31", "2026-02-01", "2025-12-31", "2026-01-01", "2024-02-29", "1969-12-31", "1970-01-01", "0001-01-01", "9999-12-31",
		"0001-12-31 BC", "0044-03-15 BC", "12026-01-31", "5874897-12-31", "infinity", "-infinity",
	}
	oddTimes = []string{
		"2026-01-31 00:00:00", "2026-01-31 12:00:00", "2026-01-31 12:00:00.5", "2026-01-31 12:00:00.5004", "2026-01-31 12:00:00.499999",
		"2026-01-31 12:00:59.999999", "2026-01-31 12:59:00", "2026-01-31 23:59:59.999999", "2026-02-01 00:00:00", "2025-12-31 23:59:59.9995",
		"1969-12-31 23:59:59.9995", "1970-01-01 00:00:00", "0001-01-01 00:00:00", "2262-04-12 00:00:00.25", "12026-01-31 12:00:00.5",
	}
	timeBounds = []string{
		"2026", "2025", "1969", "0001", "9999", "2026-01", "2026-02", "2024-02", "2026-01-31", "2026-02-01", "1969-12-31", "0001-01-01", "9999-12-31",
		"2026-01-31T12", "2026-01-31T12Z", "2026-01-31T13+01", "2026-01-31T12:00", "2026-01-31T17:30+0530", "2026-01-31T12:00:00", "2026-01-31T12:00:59Z",
		"2026-01-31T00:00:00Z", "2026-02-01T01:00:00+01:00", "2026-01-31T23:59:59-00:00", "2026-01-31T12:00:00.5", "2026-01-31T12:00:00,5Z",
		"2026-01-31T12:00:00.5004Z", "2026-01-31T12:00:00.500400001Z", "2026-01-31T12:00:00.499Z", "2026-01-31T00:00:00.0001Z", "1969-12-31T23:59:59.9991Z",
		"1969-12-31T23:59:59", "0001-01-01T00:00:00+02:00", "2262-04-12T00:00:00.25Z", "12026", "0044-03-15 BC", "now",
	}

	oddUUIDs = []string{"3f2b8a4e-0c1d-4e5f-8a9b-0c1d2e3f4a5b", "3f2b8a4e-0000-4e5f-8a9b-0c1d2e3f4a5b", "00000000-0000-0000-0000-000000000000"}
)

// oddColumns returns the columns of things, except for id and parent_id.
func oddColumns() []oddColumn {
	text, bigint, zoned := typeOf("text", row.String), typeOf("bigint", row.Int), typeOf("timestamp with time zone", row.TimestampTZ)
	price := row.Type{Mod: 12<<16 | 2 + 4, Name: "numeric", Class: row.Numeric}
	rareTimes := []string{"infinity", "-infinity"}
	zonedTimes := append(slices.Clone(rareTimes), "0044-03-15 12:00:00+00 BC")
	for _, t := range oddTimes {
		zonedTimes = append(zonedTimes, t+"+00")
	}
	return []oddColumn{
		{"word", text, oddTexts, oddTexts},
		{"note", text, oddTexts, oddTexts},
		{"mail", typeOf("citext", row.String), []string{"a@b", "A@B", "É@b", "é@b", "İ", ""}, []string{"a@b", "A@b", "é@B", "i", "A"}},
		{"mood", typeOf("mood", row.Enum), []string{"sad", "ok", "OK"}, []string{"sad", "ok", "o", "happy"}},
		{"uid", typeOf("uuid", row.UUID), oddUUIDs, append([]string{strings.ToUpper(oddUUIDs[0]), "3f2b"}, oddUUIDs...)},
		{"flag", typeOf("boolean", row.Bool), []string{"t", "f"}, []string{"true", "false"}},
		{"small", typeOf("integer", row.Int), oddIntegers, slices.Concat(oddIntegers, integerBounds)},
		{"big", bigint, oddBigints, slices.Concat(oddBigints, integerBounds)},
		{"real", typeOf("double precision", row.Float), oddFloats, numberBounds},
		{"amount", typeOf("numeric", row.Numeric), oddDecimals, numberBounds},
		{"price", price, []string{"0.00", "0.10", "1.50", "-1.50", "100.00", "NaN"}, numberBounds},
		{"cash", typeOf("money", row.Money), []string{"$0.00", "$1.50", "-$1.50", "$1,000.10"}, numberBounds},
		{"day", typeOf("date", row.Date), oddDates, timeBounds},
		{"local", typeOf("timestamp without time zone", row.Timestamp), slices.Concat(oddTimes, rareTimes, []string{"0044-03-15 12:00:00 BC"}), timeBounds},
		{"at", zoned, zonedTimes, timeBounds},
		{"clock", typeOf("time without time zone", row.Time), []string{"09:00:00", "12:00:00.5"}, []string{"09:00:00", "12", "12:00:00.5"}},
		{"tags", arrayOf(text), []string{"{}", "{NULL}", `{""}`, "{a,b}", "{b,NULL,é}", "{{a,ab},{A,7}}", "{a," + strings.Repeat("b", 8192) + "}"}, oddTexts},
		{"counts", arrayOf(bigint), []string{"{}", "{NULL}", "{1,7}", "{-1,9007199254740993}", "{{0},{128}}"}, slices.Concat(oddBigints, integerBounds)},
		{"shares", arrayOf(typeOf("numeric", row.Numeric)), []string{"{}", "{NaN}", "{NaN,1.50}", "{Infinity,0.1}"}, numberBounds},
		{"times", arrayOf(zoned), []string{"{}", "{infinity}", `{"2026-01-31 12:00:00.5+00",NULL,"1969-12-31 23:59:59+00"}`}, timeBounds},
		{"data", typeOf("jsonb", row.JSON), []string{"null", `"a"`, `"\u0061b"`, "7", "1.50", "true"}, []string{"a", "ab", "7", "1.5", "1.50", "true", "null"}},
	}
}

// things is a view of all odd columns, with other types, mappings and joins.
const things = `
view: things
from: public.things
fields:
  id:
  word: {as: keyword}
  note:
  mail:
  mood:
  uid:
  flag:
  small:
  big:
  real:
  amount:
  price:
  cash:
  day:
  local:
  at:
  clock:
  tags: {as: keyword}
  counts:
  shares:
  times:
  data: {cel: "row.data == null ? null : string(row.data)"}
  positive: {cel: "row.small != null && row.small > 0"}
  parent:
    one: public.things
    on: {id: parent_id}
    fields: {word: , big: {as: byte}, small: {as: keyword}, flag: {as: keyword}, amount: {as: keyword}, mail: {as: keyword}}
  children: {many: public.things, on: {parent_id: id}, fields: {mood: , big: {as: double}, at: , counts: }}
  owners: {many: public.things, on: {parent_id: id}, value: uid}
search: {mappings: {parent.word: {type: keyword, ignore_above: 2}, note: {analyzer: stop}}}
cache:
  lookups: [word, mail, uid, flag, big, real, amount, price, cash, day, local, at, clock, positive, parent.mail, [word, mood], [mail, flag, amount]]
`

// oddPaths has the column of each field of things that is not named like it.
var oddPaths = map[string]string{
	"note.keyword": "note", "positive": "flag", "owners": "uid",
	"parent.word": "word", "parent.big": "big", "parent.small": "small", "parent.flag": "flag", "parent.amount": "amount", "parent.mail": "mail",
	"children.mood": "mood", "children.big": "big", "children.at": "at", "children.counts": "counts",
}
