package viewgen

import "strings"

// kind is a column type with a few values, so that rows are often joined and often tie.
type kind struct {
	name   string
	sql    string
	domain string   // columns of the same domain can be joined; "" if the column cannot
	values []string // as Postgres reads them. A repeated value is drawn more often
	keys   []string // the values in a primary key
	sorts  bool
	number bool   // it can be summed
	cel    string // celInt, celDecimal, celString or celBool; "" if expressions only test it for null
}

const (
	celInt     = "int"
	celDecimal = "decimal"
	celString  = "string"
	celBool    = "bool"
)

// toasted stands for a text that Postgres stores outside the row, and does not send with an update that keeps it.
const toasted = "toasted "

var (
	integers = []string{"1", "1", "1", "1", "2", "2", "3", "10", "-1"}
	intKeys  = []string{"1", "1", "2", "2", "3", "4", "10", "-1", "0"}
	words    = []string{"a", "a", "a", "b", "b", "B", "a:b", "%N", "é", "", `q"'\`}
	uuids    = []string{"00000000-0000-0000-0000-000000000001", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11",
		"00000000-0000-0000-0000-00000000000f", "ffffffff-0000-0000-0000-000000000000"}

	intKind    = &kind{name: "int", sql: "integer", domain: "int", values: integers, keys: intKeys, sorts: true, number: true, cel: celInt}
	bigKind    = &kind{name: "big", sql: "bigint", domain: "int", values: integers, keys: intKeys, sorts: true, number: true, cel: celInt}
	smallKind  = &kind{name: "small", sql: "smallint", domain: "int", values: []string{"0", "1", "1", "2", "7"}, sorts: true, number: true, cel: celInt}
	hugeKind   = &kind{name: "huge", sql: "bigint", domain: "int", values: []string{"1", "9223372036854775807", "-9223372036854775808"}, sorts: true, number: true}
	wordKind   = &kind{name: "word", sql: "text", domain: "text", values: words, keys: words, sorts: true, cel: celString}
	bodyKind   = &kind{name: "body", sql: "text", domain: "text", values: []string{toasted + "a", toasted + "b", "a"}, sorts: true}
	citextKind = &kind{name: "mail", sql: "citext", values: []string{"a", "A", "b", "B", "É", "é"}, sorts: true}
	priceKind  = &kind{name: "price", sql: "numeric(8, 2)", domain: "price", values: []string{"1", "1", "2.5", "-0.25", "10", "0"}, sorts: true, number: true, cel: celDecimal}
	amountKind = &kind{name: "amount", sql: "numeric", sorts: true, number: true,
		values: []string{"1", "1.0", "1.00", "2.5", "-0.125", "-1.0", "0.000", "100000000000000000000.01"}}
	oddKind   = &kind{name: "odd", sql: "numeric", values: []string{"1.0", "1", "-3.50", "2", "NaN", "Infinity", "-Infinity"}, sorts: true, number: true}
	floatKind = &kind{name: "float", sql: "double precision", sorts: true, number: true,
		values: []string{"0.5", "0.5", "-2.25", "-2.25", "1", "1", "0", "1024", "1024", "NaN", "Infinity", "-Infinity"}}
	boolKind = &kind{name: "flag", sql: "boolean", domain: "bool", values: []string{"t", "f"}, sorts: true, cel: celBool}
	uuidKind = &kind{name: "uuid", sql: "uuid", domain: "uuid", values: uuids, keys: uuids, sorts: true}
	moodKind = &kind{name: "mood", sql: "mood", domain: "mood", values: []string{"sad", "b", "a"}, sorts: true}
	dateKind = &kind{name: "date", sql: "date", domain: "date", sorts: true,
		values: []string{"2026-03-29", "2026-03-29", "2026-03-28", "2026-10-25", "2026-03-01", "2026-01-01", "infinity"}}
	// The times surround midnight in several zones, and the changes of daylight saving time in Berlin.
	timeKind = &kind{name: "at", sql: "timestamptz", domain: "time", sorts: true, values: []string{
		"2026-03-28 22:59:59.999999+00", "2026-03-28 23:00+00", "2026-03-29 01:00+00", "2026-03-29 22:00+00", "2026-10-25 00:30+00",
		"2026-10-25 01:30+00", "2025-12-31 23:30+00", "2026-03-01 02:00:00.5+00", "-infinity"}}
	intsKind  = &kind{name: "ints", sql: "integer[]", values: []string{"{1}", "{2,1}", "{3,1,3,2}", "{10,NULL,2}", "{}", "{{2,3},{1,2}}"}}
	wordsKind = &kind{name: "words", sql: "text[]", values: []string{"{a}", "{b,a}", `{"a:b",NULL,"",a}`, "{}", `{B,é,"NULL",B}`}}
	jsonKind  = &kind{name: "meta", sql: "jsonb", values: []string{
		`{"id": 1, "by": {"id": "a"}, "ids": [2, 1]}`, `{"id": "a", "by": {"id": 2}, "ids": ["b", null, "a", "b"]}`,
		`{"id": 1.0, "by": null, "ids": []}`, `{"id": null, "by": {"id": "é"}, "ids": [10, "1", true]}`, `{"id": "q\"'\\"}`, `[1]`, `null`}}

	columnKinds = []*kind{intKind, bigKind, smallKind, smallKind, hugeKind, wordKind, wordKind, bodyKind, citextKind, priceKind, priceKind,
		amountKind, amountKind, oddKind, floatKind, boolKind, uuidKind, moodKind, dateKind, timeKind, timeKind, intsKind, wordsKind, jsonKind}
)

// Types creates the types that the tables of all cases use.
const Types = "CREATE EXTENSION citext;\nCREATE TYPE mood AS ENUM ('sad', 'b', 'a');\n"

// literal returns a value in SQL.
func literal(value string) string {
	if text, ok := strings.CutPrefix(value, toasted); ok {
		return "repeat(" + literal(text) + ", 2100)"
	}
	return "'" + strings.ReplaceAll(value, "'", "''") + "'"
}
