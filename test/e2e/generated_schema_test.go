package e2e

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// oneOf returns a random element of a list.
func oneOf[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

// fieldNames are the names of generated fields and columns. Some are ordinary. The others are single letters, keywords
// of SQL, system columns, long names, and names that collide when dots become underscores or when they are cut.
var fieldNames = slices.Concat(
	strings.Split("abcdefgijklmnpqrstuvwxyz", ""),
	strings.Fields(`name title status total id value count score after document keyword type properties fields
		select from order group user table end null true limit desc array
		xmin xmax cmin cmax ctid tableoid oid
		customer_name customer_name_2 items_name name_2 Name NAME größe 名前 0 1st a-b a:b a'b a"b a\b a%s a$1 a*b a^2 a?b`),
	[]string{"a b", strings.Repeat("long", 15) + "_a", strings.Repeat("long", 16) + "_a", strings.Repeat("long", 16) + "_b", strings.Repeat("é", 40)},
)

// fieldType is the type of a column, with the way in which a view declares it.
type fieldType struct {
	sql      string
	as       string // of the field; "" if it has none
	mapping  string // entry in search.mappings, as JSON; "" if it has none
	index    string // the type in the index, by the names of as:
	generate func(*rand.Rand) string
}

// defaultIndex returns the type that docs/views/column-types.md lists for a column.
func defaultIndex(sql string) string {
	name, _, _ := strings.Cut(strings.TrimSuffix(sql, "[]"), "(")
	switch name {
	case "smallint", "integer":
		return "integer"
	case "bigint", "oid":
		return "long"
	case "numeric", "price", "real", "double precision", "money":
		return "double"
	case "boolean":
		return "boolean"
	case "text", "varchar", "character", "name", `"char"`, "xml", "tags":
		return "string"
	case "date", "timestamp", "timestamptz":
		return "date"
	case "hstore":
		return "flattened"
	case "bytea", "json", "jsonb", "point":
		return "none"
	}
	return "keyword"
}

func among(values ...string) func(*rand.Rand) string {
	return func(r *rand.Rand) string { return oneOf(r, values...) }
}

func smallIntegers(r *rand.Rand) string { return strconv.Itoa(r.IntN(200) - 100) }

// quarters generates numbers that every type of float holds exactly.
func quarters(r *rand.Rand) string {
	return strconv.FormatFloat(float64(r.IntN(400)-200)/4, 'f', -1, 64)
}

func recentTimes(r *rand.Rand) string {
	return fmt.Sprintf("202%d-%02d-%02dT%02d:%02d:00%s%s", 5+r.IntN(2), 1+r.IntN(2), 1+r.IntN(2)*27, r.IntN(2)*23, r.IntN(2)*59,
		oneOf(r, "", ".5", ".123", ".123456", ".123999"), oneOf(r, "Z", "+02:00", "-09:30"))
}

// codes generates keywords. A few are longer than an index of Postgres or a keyword of Elasticsearch may be.
func codes(r *rand.Rand) string {
	if r.IntN(5) == 0 {
		return "https://example.com/" + strings.Repeat(oneOf(r, "x/", "é/", "😀/"), oneOf(r, 190, 500, 1400, 4100)) + digitsOf(r, 1)
	}
	return oneOf(r, "", " ", "NULL", "100%", "a_b", `q"\`, "{x,y}", "Zulu", "zulu", "zulu bravo", "bravo", "bravo-7", "ÉCHO", "\uffee", "😀")
}

// noise generates a long text that does not compress.
func noise(r *rand.Rand) string { return digitsOf(r, oneOf(r, 401, 1025, 3100, 8000)) }

// longList generates an array with up to 3,000 elements.
func longList(element func(*rand.Rand) string) func(*rand.Rand) string {
	return func(r *rand.Rand) string {
		parts := make([]string, oneOf(r, 1, 2, 3, 300, 3000))
		for i := range parts {
			parts[i] = element(r)
		}
		return "{" + strings.Join(parts, ",") + "}"
	}
}

func attributes(r *rand.Rand) string {
	return fmt.Sprintf(`{"a": %s, "b": %s, "deep": {"k": %s}}`,
		oneOf(r, `"red"`, `"Red"`, `"1"`, "1", "null", `["red", "blue"]`), oneOf(r, "10", "9", "true", `""`), oneOf(r, `"x"`, `"xy"`, "[]"))
}

// usualTypes are the types that most applications have.
var usualTypes = []fieldType{
	{sql: "text", index: "string", generate: prose},
	{sql: "text", index: "string", generate: prose},
	{sql: "text", as: "keyword", index: "keyword", generate: codes},
	{sql: "integer", index: "integer", generate: smallIntegers},
	{sql: "numeric(12,2)", index: "double", generate: quarters},
	{sql: "timestamptz", index: "date", generate: recentTimes},
	{sql: "boolean", index: "boolean", generate: among("t", "f")},
}

// declaredTypes has every as: that the API can filter by, each also with values that its type cannot hold.
func declaredTypes() []fieldType {
	orText := func(g func(*rand.Rand) string) func(*rand.Rand) string {
		return func(r *rand.Rand) string { return oneOf(r, g(r), g(r), g(r), "n/a") }
	}
	list := []fieldType{
		{sql: "text", as: "string", generate: codes},
		{sql: "text", as: "text", generate: prose},
		{sql: "text", as: "match_only_text", generate: prose},
		{sql: "text", as: "search_as_you_type", generate: prose},
		{sql: "text", as: "wildcard", generate: codes},
		{sql: "text", as: "keyword", generate: noise},
		{sql: "text", as: "none", generate: prose},
		{sql: "text[]", as: "keyword", generate: longList(func(r *rand.Rand) string { return "k" + digitsOf(r, 6) })},
		{sql: "integer[]", as: "long", generate: longList(smallIntegers)},
		{sql: "integer", as: "keyword", generate: smallIntegers},
		{sql: "numeric", as: "keyword", generate: among("1.50", "1.5", "NaN", "-0.10", "10", "9")},
		{sql: "boolean", as: "keyword", generate: among("t", "f")},
		{sql: "date", as: "keyword", generate: dates},
		{sql: "uuid", as: "string", generate: func(r *rand.Rand) string { return digitsOf(r, 32) }},
		{sql: "integer", as: "byte", generate: among("-128", "127", "0", "7", "128", "40000")},
		{sql: "integer", as: "short", generate: among("-32768", "32767", "0", "7", "40000")},
		{sql: "bigint", as: "integer", generate: among("-5", "0", "7", "2147483647", "2147483648")},
		{sql: "bigint", as: "unsigned_long", generate: among("0", "7", "10", "9223372036854775807")},
		{sql: "numeric", as: "integer", generate: quarters},
		{sql: "text", as: "integer", generate: orText(smallIntegers)},
		{sql: "text", as: "long", generate: orText(integers(64))},
		{sql: "text", as: "double", generate: orText(quarters)},
		{sql: "integer", as: "double", generate: smallIntegers},
		{sql: "numeric", as: "float", generate: quarters},
		{sql: "real", as: "half_float", generate: quarters},
		{sql: "numeric", as: "scaled_float", generate: quarters},
		{sql: "text", as: "boolean", generate: orText(among("true", "false"))},
		{sql: "text", as: "date", generate: orText(recentTimes)},
		{sql: "timestamptz", as: "date_nanos", generate: recentTimes},
		{sql: "inet", as: "ip", generate: among("10.0.0.1", "10.0.0.2", "10.1.0.1", "9.0.0.1", "10.0.0.1/8", "::1", "2001:db8::1")},
		{sql: "text", as: "ip", generate: orText(among("10.0.0.1", "192.168.0.1", "::1"))},
		{sql: "jsonb", as: "flattened", generate: attributes},
	}
	for i := range list {
		list[i].index = list[i].as
	}
	return append(list,
		fieldType{sql: "text", mapping: `{"type": "integer"}`, index: "integer", generate: smallIntegers},
		fieldType{sql: "text", mapping: `{"type": "keyword"}`, index: "keyword", generate: among("Zulu", "zulu", "zulu bravo", "")},
		fieldType{sql: "text", mapping: `{"type": "keyword", "index": false, "doc_values": false}`, index: "none", generate: among("lamp", "zulu")})
}

// randomType returns a usual type, one with as:, or any type of docs/views/column-types.md.
func randomType(r *rand.Rand) fieldType {
	switch r.IntN(3) {
	case 0:
		return oneOf(r, usualTypes...)
	case 1:
		return oneOf(r, declaredTypes()...)
	}
	c := oneOf(r, valueColumns()...)
	return fieldType{sql: c.typ, index: defaultIndex(c.typ), generate: func(r *rand.Rand) string { return *c.generate(r) }}
}

// generatedField is a column of a generated table, and the field of the view that shows it.
type generatedField struct {
	fieldType
	name, column string
	values       []string // that rows choose from, so that many rows are equal
	hidden       bool     // the view does not show it now
}

// generatedTable has the key "#id", the references "#root" and "#owner", and generated columns.
type generatedTable struct {
	name   string
	fields []*generatedField
}

// generatedSchema is a view of root. It joins one row of owner, and many rows of items, each with its own owner.
type generatedSchema struct {
	root, owner, items           *generatedTable
	ownerName, itemsName, inItem string // fields of the joins; inItem is the owner of an item
	nested                       bool   // items is a nested list
	indexes                      []string
}

// newSchema generates tables and their view. fits reports whether the database can store a name.
func newSchema(r *rand.Rand, fits func(string) bool) *generatedSchema {
	names := slices.DeleteFunc(slices.Clone(fieldNames), func(name string) bool { return !fits(name) })
	s := &generatedSchema{
		ownerName: oneOf(r, "customer", "customer", "t", "order"), itemsName: oneOf(r, "items", "items", "e", "select"),
		inItem: oneOf(r, "product", "n"), nested: r.IntN(2) == 0,
	}
	s.root = newTable(r, oneOf(r, "orders", "t", "Order", "user"), 6+r.IntN(10), names, s.ownerName, s.itemsName)
	s.owner = newTable(r, oneOf(r, "customers", "d", "group"), 1+r.IntN(4), names)
	s.items = newTable(r, oneOf(r, "items", "p", "Order Items"), 2+r.IntN(4), names, s.inItem)
	s.root.fields[0].fieldType = usualTypes[0] // q needs a text
	for _, l := range s.leaves() {
		if l.hasExact() && !l.flattened && len(s.indexes) < 8 && r.IntN(6) == 0 {
			s.indexes = append(s.indexes, l.name())
		}
	}
	return s
}

func newTable(r *rand.Rand, name string, size int, names []string, taken ...string) *generatedTable {
	t := &generatedTable{name: name}
	for len(t.fields) < size {
		f := &generatedField{fieldType: randomType(r), name: oneOf(r, names...)}
		if slices.Contains(taken, f.name) {
			continue
		}
		taken, f.column = append(taken, f.name), f.name
		if len(f.name) > 63 || slices.Contains([]string{"xmin", "xmax", "cmin", "cmax", "ctid", "tableoid"}, f.name) {
			f.column = fmt.Sprintf("#%d", len(t.fields)) // no column can have this name
		}
		t.fields = append(t.fields, f)
	}
	return t
}

func (s *generatedSchema) tables() []*generatedTable {
	return []*generatedTable{s.owner, s.root, s.items}
}

// leaf is a field that requests can name.
type leaf struct {
	fieldType
	path      []string
	inItems   bool
	flattened bool // a path below a flattened field
}

func (l leaf) name() string { return strings.Join(l.path, ".") }

// leaves returns the fields of the view that are not objects.
func (s *generatedSchema) leaves() []leaf {
	var list []leaf
	add := func(t *generatedTable, prefix ...string) {
		for _, f := range t.fields {
			l := leaf{fieldType: f.fieldType, path: append(slices.Clone(prefix), f.name), inItems: len(prefix) > 0 && prefix[0] == s.itemsName}
			switch {
			case f.hidden:
			case f.index == "flattened":
				for _, below := range [][]string{{"a"}, {"b"}, {"deep", "k"}} {
					list = append(list, leaf{fieldType{index: "keyword"}, slices.Concat(l.path, below), l.inItems, true})
				}
			default:
				list = append(list, l)
			}
		}
	}
	add(s.root)
	add(s.owner, s.ownerName)
	add(s.items, s.itemsName)
	add(s.owner, s.itemsName, s.inItem)
	return list
}

func quoteJSON(text string) string {
	quoted, _ := json.Marshal(text) // a string always can be encoded
	return string(quoted)
}

// substituteTypes replace the types of modules that the tests' Elasticsearch lacks. Each gives the same answers for the
// generated values.
var substituteTypes = map[string]string{
	"wildcard": "keyword", "match_only_text": "text", "search_as_you_type": "text", "scaled_float": "double", "unsigned_long": "long",
}

// view returns the file of the view: for Postgres with its indexes, for Elasticsearch with substituteTypes.
func (s *generatedSchema) view(forPostgres bool) []byte {
	var mappings []string
	fields := func(t *generatedTable, prefix string, more ...string) string {
		var list []string
		for _, f := range t.fields {
			if f.hidden {
				continue
			}
			entry := fmt.Sprintf("%s: {column: %s", quoteJSON(f.name), quoteJSON(f.column))
			if substitute := substituteTypes[f.as]; substitute != "" && !forPostgres {
				entry += ", as: " + substitute
			} else if f.as != "" {
				entry += ", as: " + f.as
			}
			if f.mapping != "" {
				mappings = append(mappings, quoteJSON(prefix+f.name)+": "+f.mapping)
			}
			list = append(list, entry+"}")
		}
		return "{\n  " + strings.Join(append(list, more...), ",\n  ") + "}"
	}
	owner := func(name, prefix string) string {
		return fmt.Sprintf(`%q: {one: %q, on: {"#id": "#owner"}, fields: %s}`, name, s.owner.name, fields(s.owner, prefix+name+"."))
	}
	items := fmt.Sprintf(`%q: {many: %q, on: {"#root": "#id"}, fields: %s}`,
		s.itemsName, s.items.name, fields(s.items, s.itemsName+".", owner(s.inItem, s.itemsName+".")))
	text := fmt.Sprintf("view: generated\nfrom: %q\nfields: %s\n", s.root.name, fields(s.root, "", owner(s.ownerName, ""), items))
	if s.nested {
		mappings = append(mappings, quoteJSON(s.itemsName)+": {type: nested}")
	}
	text += "search: {mappings: {" + strings.Join(mappings, ", ") + "}}\n"
	var indexes []string
	for _, l := range s.leaves() {
		if forPostgres && slices.Contains(s.indexes, l.name()) {
			indexes = append(indexes, quoteJSON(l.name()))
		}
	}
	if len(indexes) > 0 {
		text += "postgres: {indexes: [" + strings.Join(indexes, ", ") + "]}\n"
	}
	return []byte(text)
}
