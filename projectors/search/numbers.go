package search

import (
	"bytes"
	"fmt"
	"hash/crc64"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views/query"
)

// The companion of a flattened object is a nested list, with one element for each path that has JSON numbers. A field for
// each path would let documents change the mapping, and a server may allow no scripts. An element has these members:
const (
	numberPath  = "path"  // a checksum of the path
	numberKeys  = "key"   // the checksum and the numberKey of each number; filters and sorts compare these exactly
	numberValue = "value" // the numbers that a double can hold, for statistics
)

// OpenSearch can neither sort nor count the values at one path of a flat_object. There, each path has a second element.
// Its path begins with textsMark, and its member pathTexts has all values as texts.
const (
	textsMark = "t"
	pathTexts = "text"
)

// longMark begins the path of a further element if a text at the path is too long to be indexed. The server does not name
// such a path in _ignored.
const longMark = "l"

// keysMark is the path of an element whose pathTexts has the paths of all values. Only a join with a key has it.
const keysMark = "k"

// Limits of the server that the companions count towards.
const (
	nestedFieldsMax  = 100
	nestedObjectsMax = 1_000_000
)

// numbersCompanions prepares the store for the numbers in its flattened objects.
func (s *Store) numbersCompanions() (list []companion) {
	if s.index.own["index.sort.field"] != nil { // most servers then allow no nested field
		s.fields.NumbersObstacle = "the view has the setting index.sort; remove it, or add the number as a field with cel"
		return nil
	}
	mapping := object{"type": "nested", "include_in_root": false, "properties": properties{
		numberPath: object{"type": "keyword", "doc_values": false}, numberKeys: object{"type": "keyword"}, numberValue: object{"type": "double", "index": false},
		pathTexts: object{"type": "keyword", "index": false, "ignore_above": keywordIgnoreAbove},
	}}
	for _, f := range s.fields.Open {
		if list = append(list, companion{f.Path, mapping, s.appendPaths}); f.HasKeys {
			list[len(list)-1].elements = s.appendPathsAndKeys
		}
	}
	if s.fields.Numbers = len(list) > 0; s.fields.Numbers {
		s.index.setDefault("index.mapping.nested_fields.limit", nestedFieldsMax+len(list))
		s.index.setDefault("index.mapping.nested_objects.limit", nestedObjectsMax)
	}
	return list
}

var pathTable = crc64.MakeTable(crc64.ECMA)

// eachScalar visits the JSON of the scalars in the next value. at stands for the path of that value, and below extends it.
func eachScalar[Path any](s *jsonscan.Scanner, at Path, below func(Path, []byte) Path, visit func(Path, []byte)) {
	switch s.Peek() {
	case '[':
		for s.Enter(); s.More(); {
			eachScalar(s, at, below, visit)
		}
	case '{':
		for s.Enter(); s.More(); {
			eachScalar(s, below(at, append([]byte("."), jsonscan.Unquote(s.Name())...)), below, visit)
		}
	case 'n':
		s.Value()
	default:
		visit(at, s.Value())
	}
}

// appendPathsAndKeys is appendPaths for a field with query.Field.HasKeys.
func (s *Store) appendPathsAndKeys(dst, value []byte) []byte {
	var keys [][]byte
	eachScalar(new(jsonscan.New(value)), nil, func(path, name []byte) []byte { return slices.Concat(path, name) }, func(path, _ []byte) {
		if len(path) <= keywordIgnoreAbove { // or _ignored would name the companion
			keys = append(keys, row.AppendJSONString(nil, bytes.TrimPrefix(path, []byte("."))))
		}
	})
	return fmt.Appendf(s.appendPaths(dst, value), `{"`+numberPath+`":"`+keysMark+`","`+pathTexts+`":[%s]},`, bytes.Join(keys, []byte(",")))
}

// appendPaths is companion.elements.
func (s *Store) appendPaths(dst, value []byte) []byte {
	found := map[uint64][][]byte{}
	below := func(at uint64, name []byte) uint64 { return crc64.Update(at, pathTable, name) }
	eachScalar(new(jsonscan.New(value)), 0, below, func(at uint64, scalar []byte) { found[at] = append(found[at], scalar) })
	for _, at := range slices.Sorted(maps.Keys(found)) {
		var keys, doubles []string
		path := fmt.Sprintf("%016x", at)
		for _, scalar := range found[at] {
			if len(scalar) > keywordIgnoreAbove && len(utf16.Encode(bytes.Runes(jsonscan.Text(scalar)))) > keywordIgnoreAbove {
				dst = fmt.Appendf(dst, `{"`+numberPath+`":"`+longMark+`%s"},`, path)
			}
			if !strings.ContainsRune("-0123456789", rune(scalar[0])) {
				continue
			}
			keys = append(keys, path+numberKey(string(scalar)))
			if double, err := strconv.ParseFloat(string(scalar), 64); err == nil {
				doubles = append(doubles, strconv.FormatFloat(double, 'g', -1, 64))
			}
		}
		if keys != nil {
			dst = fmt.Appendf(dst, `{"`+numberPath+`":"%s","`+numberKeys+`":["%s"],"`+numberValue+`":[%s]},`, path, strings.Join(keys, `","`), strings.Join(doubles, ","))
		}
		if s.onOpenSearch() {
			dst = fmt.Appendf(dst, `{"`+numberPath+`":"`+textsMark+`%s","`+pathTexts+`":[%s]},`, path, bytes.Join(found[at], []byte(",")))
		}
	}
	return dst
}

// keyDigitsMax keeps a key within the 1,000 bytes that the server accepts as a bound.
const keyDigitsMax = 900

// numberKey returns a text whose bytes have the order of decimal numbers. It has the sign as a digit from 0 to 2, the
// position of the point, and the significant digits. The last two are inverted for a negative number.
func numberKey(number string) string {
	mantissa, exponent, _ := strings.Cut(strings.ToLower(number), "e")
	whole, fraction, _ := strings.Cut(strings.TrimLeft(mantissa, "+-"), ".")
	shift, _ := strconv.ParseInt(exponent, 10, 32) // 0 without one, and the nearest limit for one that is too large
	significant := strings.TrimLeft(whole+fraction, "0")
	point, digits := shift+int64(len(significant)-len(fraction)), []byte(strings.TrimRight(significant[:min(len(significant), keyDigitsMax)], "0"))
	switch {
	case len(digits) == 0:
		return "1"
	case number[0] != '-':
		return fmt.Sprintf("2%010d%s", 5e9+point, digits)
	}
	for i := range digits {
		digits[i] = '0' + '9' - digits[i]
	}
	return fmt.Sprintf("0%010d%s~", 5e9-point, digits)
}

// jsonNumbers translates the queries on a field with query.Field.IsJSONNumber.
type jsonNumbers struct {
	list string // the companion
	path string // see numberPath
	// member is what sorts compare.
	member string
}

func numbersOf(f *query.Field) jsonNumbers {
	return jsonNumbers{companionField(f.Object), fmt.Sprintf("%016x", crc64.Checksum([]byte(f.Path[len(f.Object):]), pathTable)), numberKeys}
}

// textsOf returns the texts at the path of a field, or nil if the field itself serves to sort and to count them.
func (p *plan) textsOf(f *query.Field) *jsonNumbers {
	if f.Keys {
		return &jsonNumbers{companionField(f.Object), keysMark, pathTexts}
	}
	if !p.openSearch || !p.Fields.Numbers || !f.Keyed {
		return nil
	}
	n := numbersOf(f)
	return &jsonNumbers{n.list, textsMark + n.path, pathTexts}
}

func (n jsonNumbers) field(member string) string { return n.list + "." + member }

// element returns the query for the element of the path, inside the companion.
func (n jsonNumbers) element() object { return object{"term": object{n.field(numberPath): n.path}} }

// between returns the query for a number within bounds, which it takes by the names that a range has for them.
func (n jsonNumbers) between(bounds object) object {
	keys := object{"gte": n.path, "lt": n.path + "3"}
	for name, bound := range bounds {
		delete(keys, map[string]string{"gt": "gte", "lte": "lt"}[name])
		keys[name] = n.path + numberKey(fmt.Sprint(bound))
	}
	return nestedClause(n.list, object{"range": object{n.field(numberKeys): keys}})
}

// withNumbers returns the query of a filter that has numbers.
func withNumbers(f *query.PlannedFilter) object {
	n, values := numbersOf(f.On), f.Numbers.Values
	if f.Op == query.In {
		keys := make([]string, len(values))
		for i, value := range values {
			keys[i] = n.path + numberKey(value)
		}
		return object{"bool": object{"should": []object{operatorClause(f), nestedClause(n.list, object{"terms": object{n.field(numberKeys): keys}})}}}
	}
	name := map[query.Op]string{query.Gt: "gt", query.Gte: "gte", query.Lt: "lt", query.Lte: "lte"}[f.Op]
	bounds := object{name: values[0], "gte": query.NumericTextsFrom}
	if f.Op == query.Gt || f.Op == query.Gte {
		bounds = object{name: values[0], "lt": query.NumericTextsTo}
	}
	texts := object{"bool": object{"filter": object{"range": object{f.On.Exact: bounds}}, "must_not": nestedClause(n.list, n.element())}}
	return object{"bool": object{"should": []object{texts, n.between(object{name: values[0]})}}}
}

// sortKey returns the sort key of the numbers. order has its options, also those for the selected elements of a list.
func (n jsonNumbers) sortKey(order object) object {
	own := object{"path": n.list, "filter": n.element()}
	if selected, ok := order["nested"].(object); ok { // its filter must not match the document, which has the same values
		selected["filter"] = object{"bool": object{"filter": []any{selected["filter"], nestedClause(n.list, n.element())}}}
		selected["nested"] = own
	} else {
		order["nested"] = own
	}
	return object{n.field(n.member): order}
}

// inside returns an aggregation that has another one two levels below it, each with the name "inner".
func (n jsonNumbers) inside(aggregation object) object {
	return object{"nested": object{"path": n.list}, "aggs": object{"inner": object{"filter": n.element(), "aggs": object{"inner": aggregation}}}}
}
