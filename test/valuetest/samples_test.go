package valuetest_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// ownTypes creates the types that stand for enums, composites and ranges, and the collations.
const ownTypes = `
CREATE TYPE priority AS ENUM ('low', 'high', 'Urgent', 'a b');
ALTER TYPE priority ADD VALUE 'normal' BEFORE 'high';
CREATE TYPE pair AS (a numeric, b text);
CREATE TYPE floatrange AS RANGE (subtype = float8);
CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE COLLATION accentless (provider = icu, locale = 'und-u-ks-level1', deterministic = false);
CREATE COLLATION swedish (provider = icu, locale = 'sv');
CREATE COLLATION phonebook (provider = icu, locale = 'de-u-co-phonebk');
CREATE COLLATION numbered (provider = icu, locale = 'en-u-kn-true');
CREATE COLLATION english (provider = libc, locale = 'en_US.UTF-8')`

// sample has the values with which a type is tried.
type sample struct {
	declared  string // as in CREATE TABLE; default: the name of the type
	base      string // without a modifier; default: declared
	collation string
	extension string
	// edges are written as a user would write them. Conditions and requests ask for the first ones.
	edges []string
	// elements are what filters and rules ask for in an array or an hstore.
	elements []string
	random   func(*rand.Rand) string // may be nil
	literal  func(string) string     // writes a value in CEL, or returns "" if CEL cannot; may be nil
}

func list(values string) []string { return strings.Split(values, "|") }

// opaque returns the sample of a type that is a string in CEL.
func opaque(edges string) sample { return sample{edges: list(edges), literal: celString} }

func (s sample) as(declared, base string) sample {
	s.declared, s.base = declared, base
	return s
}

func (s sample) with(random func(*rand.Rand) string) sample {
	s.random = random
	return s
}

func (s sample) from(extension string) sample {
	s.extension = extension
	return s
}

func (s sample) collate(collation string) sample {
	s.declared, s.collation = "text", collation
	return s
}

func integers(edges string, bound int64) sample {
	return sample{edges: list("10|-1|9|0|100|-10|" + edges), literal: celInt, random: func(r *rand.Rand) string {
		return fmt.Sprint(r.Int64N(bound) - bound/2)
	}}
}

func decimals(edges string) sample {
	return sample{edges: list(edges), literal: celDouble, random: func(r *rand.Rand) string {
		return fmt.Sprintf("%.*f", r.IntN(3), float64(r.IntN(4000)-1000)/4)
	}}
}

func times(layout, edges string) sample {
	return sample{edges: list(edges), literal: celTimestamp, random: func(r *rand.Rand) string {
		return time.UnixMilli(r.Int64N(4e12) - 1e12).UTC().Format(layout)
	}}
}

func words(letters string, most int) func(*rand.Rand) string {
	return func(r *rand.Rand) string {
		from, word := []rune(letters), make([]rune, 1+r.IntN(most))
		for i := range word {
			word[i] = from[r.IntN(len(from))]
		}
		return string(word)
	}
}

// numbers returns a generator that gives each verb of a format a number below its bound.
func numbers(format string, bounds ...int) func(*rand.Rand) string {
	return func(r *rand.Rand) string {
		args := make([]any, len(bounds))
		for i, bound := range bounds {
			args[i] = r.IntN(bound)
		}
		return fmt.Sprintf(format, args...)
	}
}

var (
	texts = opaque("apple|Zebra|Émile|ab |Apple|ab|émile|E\u0301mile|emile||Öl|Ofen|a10|a9|a-c|日本").with(words("aAbBeéÉoöÖzß1 ", 4))
	chars = opaque("ab|Ab|b |é|ab  |É||Z|a b|a\t|abcd").with(words("aAbBéz ", 4))

	floats   = decimals("0.1|-0|10|9.5|0|-1.5|1e-07|16777216|NaN|Infinity|-Infinity")
	numerics = decimals("1.0|10|9.50|-1.5|1|1.00|0|0.00|0.1|-10|1e3|12345678901234567890.1|12345678901234567890.2|NaN|Infinity|-Infinity")
	instants = times("2006-01-02T15:04:05.000000Z", "2026-01-31T12:00:00.000000Z|2026-01-31T17:30:00.000000+05:30|1969-12-31T23:59:59.500000Z|"+
		"2026-03-29T22:30:00.000000Z|2026-01-31T12:00:00.500000Z|2026-01-31T12:00:00.500001Z|0001-01-01T00:00:00.000000Z|"+
		"9999-12-31T23:59:59.000000Z|infinity|-infinity|0044-03-15 12:00:00+00 BC|12026-01-31 12:00:00+00")
	intervals = opaque("7 days|24 hours|1 mon|-1 day|10 days|1 day|30 days|00:00:00|1 year|360 days|1 day -24:00:00|00:00:00.5|100:00:00|-1 years -2 days").
			with(numbers("%d mons %d days %d:00:00", 3, 40, 50))
	booleans   = sample{edges: list("true|false"), literal: func(v string) string { return v }}
	priorities = opaque("high|low|normal|a b|Urgent").as("priority", "")
	bytesOf    = sample{edges: list(`\x00ff|\x0a|\xFF|\x|\x00|\x0000|\x61|\x5c`), literal: celBytes, random: numbers(`\x%02x%02x`, 256, 256)}
	jsons      = sample{edges: list(`{"a": 1}|{"a": 1.0}|{"a":1}|{"a": "1", "b": 2}|{"b": 2, "a": "1"}|{"a": true}|{"a": null}|[1, 2]|[]|1|1.0|10|9|"a"|true`)}
	geometries = sample{edges: list("SRID=4326;POINT(1 2)|SRID=4326;POINT(10 2)|SRID=4326;POINT(0 2)|SRID=4326;POINT(-0 2)|SRID=4326;POINT(9 2)"), extension: "postgis"}
	// shapes include what GeoJSON cannot express. Their column has no SRID, so it needs no module of Elasticsearch.
	shapes = sample{edges: list("POINT(1 2)|POINTM(1 2 3)|POINTM(1 2 4)|SRID=3857;POINT(1 2)|POINT(1 2 3)|POINT EMPTY|LINESTRING EMPTY|" +
		"CIRCULARSTRING(0 0,1 1,2 0)|LINESTRING(0 0,1 1)|LINESTRING(1 1,0 0)|MULTIPOINT(1 2)|POLYGON((0 0,2 0,1 1,0 0))|" +
		"POLYGON((2 0,1 1,0 0,2 0))|GEOMETRYCOLLECTION(POINT(1 2))"), extension: "postgis"}
	vectors = sample{edges: list("[1,2,3]|[10,2,3]|[9,2,3]|[0,1,1]|[-0,1,1]"), extension: "vector"}

	intRanges   = "[1,4]|[10,20)|[9,10)|empty|[1,5)|(,5)|[1,)|[-1,0)"
	numRanges   = "[1.0,2)|[10,20)|[9,10)|empty|[1,2.00)|[1,2]|(,5)"
	dateRanges  = "[2026-01-01,2026-01-31]|[2025-01-01,)|(,2026-01-01)|empty|[2026-01-01,2026-02-01)"
	zonedRanges = "[2026-01-01 01:00+01,2026-01-31T00:00:00Z]|[2025-01-01,)|(,2026-01-01 00:00+00)|empty|[2026-01-01 00:00+00,2026-01-31 00:00+00]"
)

// multi returns the multiranges of single ranges.
func multi(ranges string) sample {
	return opaque("{" + strings.ReplaceAll(ranges, "|", "}|{") + "}")
}

// samples has the samples for each name in the first column of the table in docs/views/column-types.md.
var samples = map[string][]sample{
	"smallint":         {integers("32767|-32768", 1<<16)},
	"integer":          {integers("2147483647|-2147483648", 1<<32)},
	"bigint":           {integers("9223372036854775807|-9223372036854775808|9007199254740993|9007199254740992", 1<<62)},
	"oid":              {{edges: list("10|9|4294967295|0|100"), literal: celInt}},
	"numeric":          {numerics, decimals("1.5|10|9.50|-1.5|0|0.1|-10|999999.99|NaN").as("numeric(8,2)", "numeric")},
	"real":             {floats},
	"double precision": {floats},
	"money":            {decimals("1.5|10|9.50|-1234.56|0|0.1|-10|1000000")},
	"boolean":          {booleans},
	"text": {
		texts, texts.collate(`"C"`), texts.collate("caseless"), texts.collate("accentless"), texts.collate("swedish"),
		texts.collate("phonebook"), texts.collate("numbered"), texts.collate("english"),
	},
	"character varying": {texts.as("character varying(9)", "varchar")},
	"name":              {texts},
	`"char"`:            {opaque("a|B|1|z|A|")},
	"xml":               {opaque("<a/>|<a></a>|<b>1</b>|text")},
	"character":         {chars.as("character(4)", "bpchar"), chars.as("bpchar", "")},
	"bytea":             {bytesOf},
	"uuid": {opaque("A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11|a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a12|00000000-0000-0000-0000-000000000000|" +
		"ffffffff-ffff-ffff-ffff-ffffffffffff|90eebc999c0b4ef8bb6d6bb9bd380a11").with(numbers("%08x-0000-4000-8000-%012x", 1<<31, 1<<31))},
	"date": {times(time.DateOnly, "2026-01-31|1969-12-31|2026-02-01|2024-12-30|0001-01-01|9999-12-31|infinity|-infinity|0044-03-15 BC|0100-01-01 BC|12026-01-31")},
	"timestamp without time zone": {times("2006-01-02T15:04:05.000000", "2026-01-31T12:00:00.000000|1969-12-31T23:59:59.500000|"+
		"2026-01-31T12:00:00.500000|2026-03-29T22:30:00.000000|2026-01-31T12:00:00.500001|0001-01-01T00:00:00.000000|9999-12-31T23:59:59.000000|"+
		"infinity|-infinity|0044-03-15 12:00:00 BC|12026-01-31 12:00:00")},
	"timestamp with time zone": {instants},
	"time without time zone":   {opaque("17:00|09:30:00|17:00:00.50|24:00:00|00:00:00|17:00:00.25|17:00:01").with(numbers("%02d:%02d:00", 24, 60))},
	"time with time zone":      {opaque("12:00:00+00|13:00+01|12:30:00+02|12:00:00.5-03:30|00:00:00+14|24:00:00-12").with(numbers("%02d:00:00+%02d", 24, 12))},
	"interval":                 {intervals},
	"json":                     {jsons},
	"jsonb":                    {jsons},
	"inet":                     {opaque("10.0.0.1/32|9.0.0.1|10.0.0.1/8|2001:DB8:0::1|10.0.0.2|10.0.0.10|::1|::ffff:1.2.3.4|10.0.0.0/8").with(numbers("10.%d.0.%d/1%d", 256, 256, 10))},
	"cidr":                     {opaque("10.0.0.0/8|9.0.0.0/8|10.0.0.1|2001:DB8::/32|10.0.0.0/16|0.0.0.0/0").with(numbers("%d.%d.0.0/16", 256, 256))},
	"macaddr":                  {opaque("08:00:2B:01:02:03|08-00-2b-01-02-04|ff:ff:ff:ff:ff:ff|00:00:00:00:00:00").with(numbers("%02x:00:00:00:00:%02x", 256, 256))},
	"macaddr8":                 {opaque("08:00:2B:01:02:03:04:05|08:00:2b:01:02:03|ff:ff:ff:ff:ff:ff:ff:ff|00:00:00:00:00:00:00:00")},
	"point":                    {{edges: list("(1.5,-2)|(10,0)|(9,0)|(0,0)|(-0,0)")}},
	"circle":                   {opaque("<(1,2),3>|<(0,0),10>|<(0,0),9>|<(5,5),3>")},
	"line":                     {opaque("{1,2,3}|{2,4,6}|{10,1,0}|{9,1,0}")},
	"lseg":                     {opaque("[(0,0),(1,1)]|[(0,0),(10,0)]|[(0,0),(9,0)]|[(-0,0),(1,1)]")},
	"box":                      {opaque("(2,2),(0,0)|(4,1),(0,0)|(10,1),(0,0)|(9,1),(0,0)")},
	"path":                     {opaque("[(0,0),(1,1)]|[(5,5),(6,7)]|[(0,0),(1,1),(2,0)]|((0,0),(1,1))")},
	"polygon":                  {opaque("((0,0),(1,1),(2,0))|((1,1),(2,0),(0,0))|((0,0),(10,1),(2,0))")},
	"bit":                      {opaque("101|010|000|111|100").as("bit(3)", "varbit")},
	"bit varying":              {opaque("10|1|010|0|100||00").with(words("01", 10))},
	"tsvector":                 {opaque("'b':2A 'a'|'b'|'aa'|'a' 'b'|'a'")},
	"tsquery":                  {opaque("a & b|'b'|'aa'|!a|b & a")},
	"jsonpath":                 {opaque(`$.a|$."a"|$[1]|strict $.b`)},
	"pg_lsn":                   {opaque("0/16b3748|10/0|9/0|0/A|0/0|FFFFFFFF/FFFFFFFF").with(numbers("%X/%X", 32, 1<<20))},
	"pg_snapshot":              {opaque("10:20:10,14|9:9:|10:20:")},
	"txid_snapshot":            {opaque("10:20:10,14|9:9:|10:20:")},
	"xid":                      {opaque("10|9|100|4294967295")},
	"xid8":                     {opaque("10|9|100|18446744073709551615")},
	"cid":                      {opaque("10|9|100|0")},
	"tid":                      {opaque("(10,1)|(9,1)|(0,10)|(0,9)")},
	"refcursor":                {opaque("a|B|b")},
	"aclitem":                  {opaque("postgres=r/postgres|=r/postgres|postgres=wr/postgres")},
	"int2vector":               {opaque("1 2|10|9|1")},
	"oidvector":                {opaque("1 2|10|9|1")},
	"regclass":                 {opaque("pg_class|pg_type|pg_catalog.pg_am|pg_proc")},
	"regcollation":             {opaque(`"C"|"POSIX"|"default"`)},
	"regconfig":                {opaque("english|simple|german")},
	"regdictionary":            {opaque("english_stem|simple|german_stem")},
	"regnamespace":             {opaque("public|pg_catalog|information_schema")},
	"regoper":                  {{edges: []string{"||/", "|/"}, literal: celString}},
	"regoperator":              {opaque("+(integer,integer)|=(int4,int4)|*(integer,integer)")},
	"regproc":                  {opaque("now|version|pi")},
	"regprocedure":             {opaque("now()|abs(int4)|pi()")},
	"regrole":                  {opaque("postgres|pg_monitor|pg_signal_backend")},
	"regtype":                  {opaque("integer|int8|text|boolean")},
	"int4range":                {opaque(intRanges)},
	"int8range":                {opaque(intRanges)},
	"numrange":                 {opaque(numRanges)},
	"daterange":                {opaque(dateRanges)},
	"tsrange":                  {opaque(dateRanges)},
	"tstzrange":                {opaque(zonedRanges)},
	"multiranges": {
		multi(intRanges).as("int4multirange", ""), multi(intRanges).as("int8multirange", ""), multi(numRanges).as("nummultirange", ""),
		multi(dateRanges).as("datemultirange", ""), multi(dateRanges).as("tsmultirange", ""), multi(zonedRanges).as("tstzmultirange", ""),
	},
	"ranges of your own": {opaque(numRanges+"|[0,1)|[-0,1)").as("floatrange", "")},
	"enums":              {priorities},
	"composites":         {opaque(`(1.0,a)|(10,a)|(9,"a b")|(1,)|(1.00,a)|(1,B)`).as("pair", "")},
	"arrays": {
		{declared: "integer[]", edges: list("{1,2}|{10}|{9}|{}|{1}|{2,1}|{1,NULL}|{{1,2},{3,4}}"), elements: list("1|10|9")},
		{declared: "numeric[]", edges: list("{1.0}|{1.00}|{10}|{9}|{}"), elements: list("1|10|9")},
		{declared: "text[]", edges: list("{a}|{B}|{A}|{a,b}|{}|{NULL}"), elements: list("a|B")},
		{declared: "citext[]", edges: list("{a}|{B}|{A}|{a,b}|{}"), elements: list("a|b"), extension: "citext"},
		{declared: "priority[]", edges: list("{low}|{high}|{low,high}|{}"), elements: list("high|low")},
	},
	"citext":          {texts.from("citext")},
	"hstore":          {{edges: list(`a=>1, b=>NULL|b=>NULL, a=>1|a=>10|a=>9|`), elements: list("1|9|10"), extension: "hstore"}},
	"geometry":        {geometries.as("geometry(Point,4326)", "geometry"), shapes},
	"geography":       {geometries.as("geography(Point,4326)", "geography")},
	"vector":          {vectors.as("vector(3)", "vector")},
	"halfvec":         {vectors.as("halfvec(3)", "halfvec")},
	"all other types": {opaque("a.b|a.B|a1|a|a.b.c|a_b").as("ltree", "").from("ltree"), opaque("1.0|1.00|10|9|1 .. 2").as("seg", "").from("seg")},
}

// computed has an expression for each type that one can yield. Both forms read the column %s.
var computed = []struct {
	name, cel, sql string
	column         sample
	base           string   // of the result; default: that of the column
	asked          []string // default: the column's values
	viewsOnly      bool     // see subject
}{
	{name: "int", cel: "%s + 0", sql: "%s + 0", column: samples["bigint"][0].as("bigint", "")},
	{name: "exact double", cel: "%s * 1.0", sql: "trim_scale(%s * 1.0)", column: numerics.as("numeric", "")},
	{name: "binary double", cel: "%s * 1.0", sql: "%s * 1.0", column: floats.as("double precision", "")},
	{name: "bool", cel: "%s && true", sql: "%s AND true", column: booleans.as("boolean", "")},
	{name: "string", cel: "%s + ''", sql: "%s || ''", column: texts.as("text", "")},
	{name: "caseless string", cel: "%s + ''", sql: "%s || ''", column: texts.collate("caseless"), viewsOnly: true},
	{name: "bytes", cel: "%s + b''", sql: "%s || ''", column: bytesOf.as("bytea", "")},
	{name: "timestamp", cel: "%s + duration('0s')", sql: "%s + '0s'", column: instants.as("timestamptz", "")},
	{
		name: "duration", cel: "duration(string(%s) + 's')", sql: "justify_hours(make_interval(secs => %s))", base: "interval", asked: list("90s|100s|-5s|0s"),
		column: sample{declared: "integer", edges: list("90|100|-5|0|9|-10|86400"), random: numbers("%d", 1e6), literal: celDuration},
	},
	{name: "list", cel: "[%s]", sql: "ARRAY[%s]", base: "integer[]", column: sample{declared: "integer", edges: list("10|9|-1"), elements: list("10|9")}},
	{
		name: "map", cel: "{'a': %s}", sql: "jsonb_build_object('a', %s)", base: "jsonb", asked: list(`{"a": 10}`),
		column: sample{declared: "integer", edges: list("10|9|-1")},
	},
	{name: "enum", cel: "%s", sql: "%s", column: priorities, viewsOnly: true},
	{name: "citext", cel: "%s", sql: "%s", column: texts.as("citext", "").from("citext"), viewsOnly: true},
	{name: "interval", cel: "%s", sql: "%s", column: intervals.as("interval", ""), viewsOnly: true},
}
