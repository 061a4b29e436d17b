package views

import (
	"regexp"
	"slices"
	"strings"
)

// Answers to features of SQL that views lack, or write differently.
const (
	noStar        = `"*" is not supported, because it would publish columns that are added later; list the columns, as in fields: [id, name]`
	noInequality  = "a join only compares for equality; joins on inequalities, lists or expressions are not supported, but where can filter the joined rows"
	noWindow      = "window functions are not supported; for the first rows of each parent, give a many join order_by and limit"
	noClock       = "a view cannot read the clock, because a document changes only with its rows; store the time, and compare it in the search"
	noDescendants = "descendants are not supported; give each row its path with ancestors, and search for documents that have a node in it"
	noMerge       = "anchors work, but merges do not: write an alias for a whole value, as in fields: *common"
	noSubquery    = "subqueries are not supported; declare a join with hidden: true, and use it in an aggregate or as doc.NAME in an expression"

	distinctForms     = "count different values with {count: items.product_id, distinct: true}; for one document for each value, use group_by"
	computedAggregate = `compute the value in the fields of the join, as in amount: {cel: "row.qty * row.price"}, and then write {sum: items.amount}; a group has rows: {fields: …} for this`
	computedColumn    = `compute a value in a field of its own, such as amount: {cel: "row.qty * row.price"}`
	computedKey       = "on and group_by cannot compute it; store it in a column that a trigger sets, " +
		`or give each column its own join and choose in a field, as in {cel: "coalesce(doc.parent.name, row.name)"}`
	joinForm      = "a join is a field, such as customer: {one: customers, on: {id: customer_id}, fields: [name]}"
	aggregateForm = "an aggregate is a field of its own, such as total: {sum: items.price}"
)

// foreign describes keys that views do not have, but that users of SQL will try.
type foreign struct {
	keys     []string
	beside   string   // a known key that identifies the kind of mapping; "" for any mapping
	replaces []string // the keys that the user probably omitted in its favor
	answer   string
}

// foreignKeys is searched in order.
var foreignKeys = []foreign{
	{[]string{"<<"}, "", nil, noMerge},
	{[]string{"select", "columns"}, "fields", []string{"fields"}, "list the columns in fields, as in fields: [id, name]"},
	{[]string{"sql", "query"}, "from", []string{"from", "fields"}, "a view is not written in SQL: name its table in from, and its columns and joins in fields"},
	{[]string{"table"}, "from", []string{"from"}, "name the table in from"},
	{[]string{"having"}, "view", nil, `where filters the groups, as in where: "doc.revenue > 0"; rows: {where: …} filters their rows`},
	{[]string{"having"}, "", nil, `filter by an aggregate in the where of its object, as in where: "doc.total > 0"`},
	{[]string{"group", "groupby", "group_by", "groups"}, "view", []string{"group_by"}, "write group_by: [customer_id]"},
	{[]string{"group", "groupby", "group_by", "groups"}, "", nil, "only a whole view can have group_by; groups within a join are not supported"},
	{[]string{"union_all"}, "view", []string{"union"}, "write union: {NAME: {from: TABLE, fields: […]}}, which keeps all rows"},
	{[]string{"intersect", "except"}, "", nil, `it is not supported; declare a hidden one join, and filter with where: "has(doc.other.id)" or its negation`},
	{[]string{"distinct", "distinct_on", "unique"}, "", nil, distinctForms},
	{[]string{"join", "joins", "left_join", "inner_join", "table", "from"}, "", nil, joinForm},
	{[]string{"right_join", "full_join", "cross_join"}, "", nil, "it is not supported: every document begins at a row of the table in from"},
	{[]string{"order_by", "order", "sort", "limit", "offset"}, "view", nil, "documents have no order; sort and limit them in the search, or give a many join order_by and limit"},
	{[]string{"order", "orderby", "order_by", "sort"}, "order_by", nil, "write order_by: [-created_at, id], where - means descending"},
	{[]string{"offset"}, "", nil, "it is not supported: a join can only have its first rows, with limit"},
	{[]string{"filter", "where"}, "distinct", nil, "filter the rows in the where of the join; for two filters, declare two hidden joins"},
	{[]string{"filter"}, "where", nil, `write where: "row.status == 'paid'"`},
	{[]string{"over", "window", "partition_by", "row_number", "rank", "dense_rank", "lag", "lead"}, "", nil, noWindow},
	{[]string{"descendants", "children", "subtree"}, "", nil, noDescendants},
	{[]string{"with", "recursive", "with_recursive"}, "", nil, "common table expressions are not supported; ancestors follows a tree upwards"},
	{[]string{"exists", "subquery"}, "", nil, noSubquery},
	{[]string{"average", "mean"}, "avg", nil, "write {avg: items.price}"},
	{[]string{"count_distinct"}, "", nil, distinctForms},
	{[]string{"array_agg", "json_agg", "jsonb_agg"}, "", nil, "a many join is a list: give it value: COLUMN, or fields; {list: items.product.name} follows nested joins"},
	{[]string{"string_agg"}, "", nil, `give a many join value: COLUMN, and write {cel: "doc.NAME.join(', ')"}`},
	{[]string{"median", "percentile", "percentile_cont", "stddev", "variance", "mode"}, "", nil, "it is not supported; the aggregates are count, sum, avg, min and max"},
	{[]string{"cast", "type"}, "as", nil, `as sets the type in the search index; convert a value with an expression, such as {cel: "string(row.id)"}`},
	{[]string{"expr", "expression", "sql", "case", "coalesce"}, "cel", nil, `compute a value with an expression, such as {cel: "row.qty * row.price"}`},
}

// foreignKey returns the description of an unknown key in a mapping with the known keys.
func foreignKey(key string, known []string) (foreign, bool) {
	key = strings.NewReplacer(" ", "_", "-", "_").Replace(strings.ToLower(key))
	for _, f := range foreignKeys {
		if slices.Contains(f.keys, key) && (f.beside == "" || slices.Contains(known, f.beside)) {
			return f, true
		}
	}
	return foreign{}, false
}

var (
	sqlQuery      = regexp.MustCompile(`(?is)^\(?\s*select\s.*\sfrom\s|\sjoin\s.*\s(on|using)\b`)
	sqlInequality = regexp.MustCompile(`(?i)(^|[^->#])[<>]|!=|\b(between|i?like)\s`)
	sqlClock      = regexp.MustCompile(`(?i)\b(now|clock_timestamp)\s*\(|(^|[^.\w])current_(date|time|timestamp)\b`)
	sqlWindow     = regexp.MustCompile(`(?i)\)\s*over\b|\b(row_number|rank|dense_rank)\s*\(`)
	sqlSelect     = regexp.MustCompile(`(?i)(^|\()\s*select\s`)
	sqlCast       = regexp.MustCompile(`(?i)::|\bcast\s*\(`)
	// plainText matches words, a path or a URL, without an operator or a quote.
	plainText  = regexp.MustCompile(`^(/|\w+://|[\pL\d]+[,:!]? +[\pL\d])[^'"\\=<>&|(\[+*]*$`)
	quotedText = regexp.MustCompile(`'(\\.|[^'\\])*'|"(\\.|[^"\\])*"`)
)

// textHint is the answer to a text that matches a pattern.
type textHint struct {
	pattern *regexp.Regexp
	answer  string
}

// columnHints are tried in order on a text that stands in the place of a column.
var columnHints = []textHint{
	{regexp.MustCompile(`^\*$`), noStar},
	{sqlSelect, noSubquery},
	{sqlWindow, noWindow},
	{sqlClock, noClock},
	{regexp.MustCompile(`(?i)^distinct[\s(]`), distinctForms},
	{regexp.MustCompile(`(?i)^(count|sum|avg|min|max)\s*\(`), aggregateForm},
	{regexp.MustCompile(`(?i)\b(date_trunc|date)\s*\(|::\s*date\b`), `in on and group_by, write "day(created_at)", or hour, month or year; a zone may follow the column`},
	{regexp.MustCompile(`->|#>`), `in on and group_by, write "json(meta, member)"; in a field, write {cel: "row.meta.member"}`},
	{sqlCast, `in on and group_by, write "text(id)" for id::text, and cast the other side for any other type; in a field, write {cel: "string(row.id)"}`},
	{regexp.MustCompile(`(?i)\b(any|unnest)\s*\(|@>|<@`), `in on, write "each(tag_ids)" for the elements of an array`},
	{sqlInequality, noInequality},
	{regexp.MustCompile(`(?i)\snulls\s+(first|last)$`), `only order_by can place nulls, as in order_by: "-price nulls last"`},
	{regexp.MustCompile(`(?i)\s(asc|desc)\s*(,|$)`), "write order_by: [-created_at, id], where - means descending"},
	{regexp.MustCompile(`(?i)^\w+\s+as\s+\w+$`), "rename a column with NAME: {column: COLUMN}"},
	{regexp.MustCompile(`^('.*'|\d+|true|false)$`), `compare with a constant in where or when, as in where: "row.kind == 'post'"; a constant field is {cel: "'post'"}`},
	{regexp.MustCompile(`(?i)\|\||\s[-+*/]\s|^(case\s|coalesce\s*\()`), computedColumn},
}

// sqlHint returns the right form for SQL that stands in the place of a column, or "" if the text is not such SQL.
func sqlHint(text string) string { return firstHint(columnHints, text) }

// exprHints are tried in order on an expression without its string literals.
var exprHints = []textHint{
	{sqlSelect, noSubquery},
	{sqlWindow, noWindow},
	{sqlClock, noClock},
	{sqlCast, "convert with a function: string(x), int(x), double(x) or timestamp(x)"},
	{regexp.MustCompile(`->|#>`), "read a member of JSON with a dot, as in row.meta.member"},
	{regexp.MustCompile(`(?i)\bis\s+(not\s+)?null\b`), "write x == null or x != null"},
	{regexp.MustCompile(`(?i)\bcase\s+when\b`), "write CONDITION ? A : B"},
	{regexp.MustCompile(`(?i)\si?like\s`), "write x.contains('a'), x.startsWith('a') or x.matches('a.*b')"},
	{regexp.MustCompile(`(?i)\sbetween\s`), "write x >= 1 && x <= 9"},
	{regexp.MustCompile(`(?i)\sin\s*\([^()]*,`), "write a list in brackets, as in row.status in ['paid', 'sent']"},
	{regexp.MustCompile(`(?i)\s(and|or)\s|(^|[\s(])not\s|<>|[^=!<>]=[^=]`), "write == for =, != for <>, && for AND, || for OR and ! for NOT"},
	{regexp.MustCompile(`(?i)(^|[^.\w])count\s*\(`), aggregateForm},
}

// celHint returns the right form for SQL in an expression that does not compile, or "" if it has no such SQL.
func celHint(text string) string {
	return firstHint(exprHints, quotedText.ReplaceAllString(text, "''"))
}

func firstHint(hints []textHint, text string) string {
	for _, h := range hints {
		if h.pattern.MatchString(text) {
			return h.answer
		}
	}
	return ""
}
