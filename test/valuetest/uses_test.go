package valuetest_test

import (
	"fmt"
	"strings"
)

// viewCase is a view, and the query that returns its documents. Both have a member id.
//
// In a member whose name begins with "value", the query has the id of a thing, or a list of ids. The document must have
// a value that equals the thing's. With "same", it must have the thing's own text.
//
// These words are replaced: $v by the subject's field, $c by its column, and $field by the definition of the field. In
// the query, $a and $b are the values of the rows a and b, and $other is the second value of the pair a.
type viewCase struct {
	view, sql string
	optional  bool // its refusal is not recorded
}

// viewUse is a use whose results are documents.
type viewUse struct {
	name      string
	cases     func(s *subject, asked []string) []viewCase
	summaries bool // the documents are composed from summaries
}

func always(view, sql string) func(*subject, []string) []viewCase {
	return func(*subject, []string) []viewCase { return []viewCase{{view: view, sql: sql}} }
}

// withLiterals compares each value with each asked one. %[1]s is the value, %[2]s the literal, and %[3]s the first one.
func withLiterals(cel, sql string) func(*subject, []string) []viewCase {
	return func(s *subject, asked []string) (cases []viewCase) {
		for i, v := range asked {
			if s.literal == nil || s.literal(v) == "" {
				continue
			}
			condition := fmt.Sprintf(cel, s.inCEL("row.$c"), s.literal(v), s.literal(asked[0]))
			cases = append(cases, viewCase{
				view:     "from: things\nfields: {id: , x: {cel: " + yamlString(condition) + "}}",
				sql:      "SELECT id, " + fmt.Sprintf(sql, "$a", s.constant(v), s.constant(asked[0])) + " AS x FROM things a",
				optional: i >= askedAlways,
			})
		}
		return cases
	}
}

// withColumns compares the values of each pair. %[1]s is the first, and %[2]s the second.
func withColumns(cel, sql string) func(*subject, []string) []viewCase {
	return func(s *subject, _ []string) []viewCase {
		condition := fmt.Sprintf(cel, s.inCEL("row.$c"), s.inCEL("row.$c_other"))
		return []viewCase{{
			view: "from: pairs\nfields: {id: , x: {cel: " + yamlString(condition) + "}}",
			sql:  "SELECT id, " + fmt.Sprintf(sql, "$a", "$other") + " AS x FROM pairs a",
		}}
	}
}

// withJoined compares the field of each document with that of all joined rows.
func withJoined(operator, sql string) func(*subject, []string) []viewCase {
	return always("from: things\nfields: {id: , $field, all: {many: things, on: {one: one}, hidden: true, fields: {id: , $field}},\n"+
		`  x: {cel: "doc.all.filter(b, b.$v `+operator+` doc.$v).map(b, b.id)"}}`+"\n",
		"SELECT id, ARRAY(SELECT id FROM things b WHERE "+sql+" ORDER BY id) AS x FROM things a")
}

func join(on, sql string) viewCase {
	return viewCase{
		view: "from: things\nfields: {id: , x: {many: things, on: " + on + ", order_by: id, value: id}}",
		sql:  "SELECT id, ARRAY(SELECT id FROM things b WHERE " + sql + " ORDER BY id) AS x FROM things a",
	}
}

// joins returns a join for the subjects that meet a condition, which may be nil.
func joins(applies func(*subject) bool, on, sql string) func(*subject, []string) []viewCase {
	return func(s *subject, _ []string) []viewCase {
		if applies != nil && !applies(s) {
			return nil
		}
		return []viewCase{join(on, sql)}
	}
}

func isNoArray(s *subject) bool { return !strings.HasSuffix(s.base, "[]") }

const groupFields = "id: {min: rows.id}, n: {count: rows}, ids: {sum: rows.id}"

func periods(*subject, []string) (cases []viewCase) {
	for _, unit := range []string{"hour", "day", "week", "month", "quarter", "year"} {
		cases = append(cases, viewCase{
			view: `from: things` + "\n" + `group_by: {period: "` + unit + `($v)"}` + "\nfields: {" + groupFields + "}",
			sql:  "SELECT min(id) AS id, count(*) AS n, sum(id) AS ids FROM things a GROUP BY date_trunc('" + unit + "', $a)",
		})
	}
	return cases
}

// overPairs returns a view of parents, whose fields read the join "rows" to their pairs.
func overPairs(fields string) string {
	return "from: parents\nfields: {id: , rows: {many: pairs, on: {parent: id}, hidden: true, fields: {$field}},\n  " + fields + "}"
}

func ofPairs(selected, rest string) string {
	return "(SELECT " + selected + " FROM pairs a WHERE parent = p.id " + rest + ")"
}

func overParents(columns string) string { return "SELECT id, " + columns + " FROM parents p" }

// notNull also holds for a composite value with a null in it.
const notNull = "num_nulls($a) = 0"

var extremes = always(overPairs("value_min: {min: rows.$v}, value_max: {max: rows.$v}"), overParents(
	ofPairs("thing", "AND "+notNull+" ORDER BY $a LIMIT 1")+" AS value_min, "+ofPairs("thing", "AND "+notNull+" ORDER BY $a DESC LIMIT 1")+" AS value_max"))

func total(function string) func(*subject, []string) []viewCase {
	return func(s *subject, _ []string) []viewCase {
		sql := function + "($a ORDER BY id)"
		if s.base == "money" {
			sql += "::numeric"
		}
		return []viewCase{{view: overPairs("total: {" + function + ": rows.$v}"), sql: overParents(ofPairs(sql, "") + " AS total")}}
	}
}

var distinctCount = always(overPairs("x: {count: rows.$v, distinct: true}"), overParents(ofPairs("count(DISTINCT $a)", "")+" AS x"))

// orders sorts the things in each direction, and takes the first ones.
func orders(limit int, keys ...string) func(*subject, []string) []viewCase {
	return func(*subject, []string) (cases []viewCase) {
		for i := 0; i < len(keys); i += 2 {
			cases = append(cases, viewCase{
				view: fmt.Sprintf("from: things\nwhere: row.id == 1\nfields: {id: , x: {many: things, on: {one: one}, order_by: %s, limit: %d, value: id}}", keys[i], limit),
				sql:  fmt.Sprintf("SELECT 1 AS id, ARRAY(SELECT id FROM things a ORDER BY %s, id LIMIT %d) AS x", keys[i+1], limit),
			})
		}
		return cases
	}
}

var viewUses = []viewUse{
	{name: "==literal", cases: withLiterals("%[1]s == %[2]s", "%[1]s IS NOT DISTINCT FROM %[2]s")},
	{name: "<literal", cases: withLiterals("%[1]s < %[2]s", "%[1]s < %[2]s")},
	{name: "in-literals", cases: withLiterals("%[1]s in [%[2]s, %[3]s]", "coalesce(%[1]s IN (%[2]s, %[3]s), false)")},
	{name: "==column", cases: withColumns("%s == %s", "%s IS NOT DISTINCT FROM %s")},
	{name: "<column", cases: withColumns("%s < %s", "%s < %s")},
	{name: "in-columns", cases: withColumns("%s in [%s]", "%s IS NOT DISTINCT FROM %s")},
	{name: "==joined", cases: withJoined("==", "$b IS NOT DISTINCT FROM $a")},
	{name: "<joined", cases: withJoined("<", "$b < $a")},

	{name: "join", cases: joins(nil, "{$v: $v}", "$b = $a")},
	{name: "join-to-text", cases: joins((*subject).hasTexts, "{$c_text: $v}", "b.$c_text = $a")},
	{name: "text()", cases: joins(nil, `{$c_text: "text($v)"}`, "b.$c_text = $a::text")},
	{name: "lower()", cases: joins(nil, `{"lower($v)": "lower($v)"}`, "lower($b) = lower($a)")},
	{name: "each()", cases: joins(isNoArray, `{$v: "each($c_array)"}`, "$b = $a")},
	{name: "prefixes()", cases: joins(nil, `{$v: "prefixes($v, 1)"}`, "$b IN (SELECT left($a, n) FROM generate_series(1, length($a)) n)")},
	{name: "json()", cases: joins(nil, `{"json($v, a)": "json($v, a)"}`, "$b #>> '{a}' = $a #>> '{a}'")},
	{name: "periods", cases: periods},
	{name: "group", cases: always("from: things\ngroup_by: {value: $v}\nfields: {value: , "+groupFields+"}",
		"SELECT min(id) AS id, min(id) AS value, count(*) AS n, sum(id) AS ids FROM things a GROUP BY $a")},

	{name: "min-max", cases: extremes},
	{name: "sum", cases: total("sum")},
	{name: "avg", cases: total("avg")},
	{name: "distinct", cases: distinctCount},
	{name: "order_by", cases: orders(100, "$v", "$a")},
	{name: "descending", cases: orders(100, "-$v", "$a DESC")},
	{name: "nulls-first", cases: orders(100, "$v nulls first", "$a NULLS FIRST", "-$v nulls last", "$a DESC NULLS LAST")},
	{name: "summary-min-max", cases: extremes, summaries: true},
	{name: "summary-sum", cases: total("sum"), summaries: true},
	{name: "summary-distinct", cases: distinctCount, summaries: true},
	{name: "summary-order", cases: orders(12, "$v", "$a", "-$v nulls last", "$a DESC NULLS LAST"), summaries: true},

	{name: "path", cases: always("from: things\nfields: {id: , same: {value: a.b.$v},\n"+
		"  a: {one: things, on: {id: id}, hidden: true, fields: {b: {one: things, on: {id: id}, fields: {$field}}}}}",
		"SELECT id, id AS same FROM things")},
	{name: "list", cases: always(overPairs("same: {list: rows.$v}"), overParents("ARRAY"+ofPairs("thing", "ORDER BY id")+" AS same"))},
	{name: "distinct-list", cases: always(overPairs("values: {list: rows.$v, distinct: true}"),
		overParents("ARRAY"+ofPairs("min(thing)", "GROUP BY $a ORDER BY $a")+` AS "values"`))},
}

// expand replaces the words of a case.
func (c viewCase) expand(s *subject) viewCase {
	words := strings.NewReplacer("$field", s.definition(), "$v", s.field(), "$c", s.column(),
		"$a", s.inSQL("a."+s.column()), "$b", s.inSQL("b."+s.column()), "$other", s.inSQL("a."+s.column()+"_other"))
	c.view, c.sql = words.Replace(c.view), words.Replace(c.sql)
	return c
}
