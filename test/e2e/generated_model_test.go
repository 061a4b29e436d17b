package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/big"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/lanternist/lanternist/views/query"
)

// engineModel is a simple evaluator of searches. Its fields are the differences between the engines; listedDifferences
// has the line of docs/views/engines.md for each.
type engineModel struct {
	exactNumbers bool // numbers keep all digits
	microseconds bool // times keep all digits
	keywordWords bool // q searches the words of a keyword
	fewPositions bool // a phrase can be missed in a very long document
	longValues   bool // texts of any length are compared
	infinities   bool // NaN, infinite numbers and infinite times are values
	networks     bool // an address with a mask is a value
}

// modelValue is an indexed value: a text, or a number that stands for a number, a boolean, a time or an address.
type modelValue struct {
	text   string
	number *big.Rat
}

func (v modelValue) compare(w modelValue) int {
	if v.number != nil {
		return v.number.Cmp(w.number)
	}
	return strings.Compare(v.text, w.text)
}

func (v modelValue) String() string {
	if v.number != nil {
		return v.number.RatString()
	}
	return strconv.Quote(v.text)
}

// integerBits has the size of each type of integer.
var integerBits = map[string]int{"byte": 8, "short": 16, "integer": 32, "long": 64, "unsigned_long": 64}

func (l leaf) isText() bool {
	return slices.Contains([]string{"string", "text", "match_only_text", "search_as_you_type"}, l.index)
}

func (l leaf) isKeyword() bool { return l.index == "keyword" || l.index == "wildcard" }
func (l leaf) isFloat() bool   { return l.index == "double" || strings.HasSuffix(l.index, "float") }
func (l leaf) isTime() bool    { return strings.HasPrefix(l.index, "date") }

// hasExact reports whether the field can be compared, sorted by and counted.
func (l leaf) hasExact() bool { return l.index != "none" && (l.index == "string" || !l.isText()) }

// textsAt returns the text of every value at a path of a JSON value. It reads lists element by element.
func textsAt(value any, path []string) []string {
	switch v := value.(type) {
	case nil:
		return nil
	case []any:
		var list []string
		for _, element := range v {
			list = append(list, textsAt(element, path)...)
		}
		return list
	case map[string]any:
		if len(path) == 0 {
			return nil
		}
		return textsAt(v[path[0]], path[1:])
	}
	if len(path) > 0 {
		return nil
	}
	return []string{fmt.Sprint(value)}
}

// value returns the indexed value of a text. It reports false if the field's type cannot hold it.
func (m engineModel) value(l leaf, text string) (modelValue, bool) {
	switch bits := integerBits[l.index]; {
	case l.index == "string":
		return modelValue{text: text}, m.longValues || len(utf16.Encode([]rune(text))) <= 1024
	case l.isKeyword():
		return modelValue{text: text}, m.longValues || len(utf16.Encode([]rune(text))) <= 8191
	case l.index == "boolean":
		return modelValue{number: big.NewRat(int64(slices.Index([]string{"false", "true"}, text)), 1)}, text == "true" || text == "false"
	case l.index == "ip":
		network, ok := parseNetwork(text)
		bytes := network.Addr().As16()
		number := new(big.Int).SetBytes(append(bytes[:], byte(network.Bits())))
		return modelValue{text, new(big.Rat).SetInt(number)}, ok && (m.networks || network.IsSingleIP())
	case strings.EqualFold(strings.TrimPrefix(text, "-"), "infinity") && (l.isTime() || l.isFloat()):
		n, _ := new(big.Rat).SetString(strings.TrimRight(text, "Iinfty") + "1e5000")
		return modelValue{number: n}, m.infinities
	case text == "NaN" && l.isFloat():
		n, _ := new(big.Rat).SetString("1e5001")
		return modelValue{number: n}, m.infinities
	case l.isTime():
		from, _, ok := m.period(l, text)
		return from, ok
	case bits > 0:
		n, ok := new(big.Rat).SetString(text)
		if !ok {
			return modelValue{}, false
		}
		whole := new(big.Int).Quo(n.Num(), n.Denom())
		fits := whole.BitLen() < bits || new(big.Int).Not(whole).BitLen() < bits
		return modelValue{number: n.SetInt(whole)}, fits
	}
	if m.exactNumbers && !strings.HasPrefix(l.sql, "real") && !strings.HasPrefix(l.sql, "double") {
		n, ok := new(big.Rat).SetString(text)
		return modelValue{number: n}, ok
	}
	f, err := strconv.ParseFloat(text, 64)
	return modelValue{number: new(big.Rat).SetFloat64(f)}, err == nil && !math.IsNaN(f)
}

// parseNetwork reads an address with or without a mask.
func parseNetwork(text string) (netip.Prefix, bool) {
	if address, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(address, address.BitLen()), true
	}
	network, err := netip.ParsePrefix(text)
	return network, err == nil
}

var modelTime = regexp.MustCompile(`^([+-]?\d{4,})(?:-(\d\d)(?:-(\d\d)(?:T(\d\d)(?::(\d\d)(?::(\d\d)(?:\.(\d+))?)?)?(Z|[+-]\d\d:\d\d)?)?)?)?( BC)?$`)

// period returns the time that a text names, in seconds: 2026-01 is from its first moment to the first of February.
func (m engineModel) period(l leaf, text string) (from, to modelValue, ok bool) {
	match := modelTime.FindStringSubmatch(text)
	if match == nil {
		return from, to, false
	}
	parts, last := []int{0, 1, 1, 0, 0, 0}, 0
	for i := range parts {
		if n, err := strconv.Atoi(match[1+i]); err == nil {
			parts[i], last = n, i
		}
	}
	if match[9] != "" {
		parts[0] = 1 - parts[0]
	}
	zone := time.UTC
	if in, err := time.Parse("-07:00", match[8]); err == nil {
		zone = in.Location()
	}
	seconds := func() *big.Rat {
		return big.NewRat(time.Date(parts[0], time.Month(parts[1]), parts[2], parts[3], parts[4], parts[5], 0, zone).Unix(), 1)
	}
	from.number = seconds()
	if match[7] == "" {
		parts[last]++
		return from, modelValue{number: seconds()}, true
	}
	digits := match[7]
	if l.index == "date" && !m.microseconds {
		digits = digits[:min(3, len(digits))]
	}
	fraction, _ := new(big.Rat).SetString("0." + digits)
	from.number.Add(from.number, fraction)
	return from, modelValue{number: new(big.Rat).Add(from.number, big.NewRat(1, 1e9))}, true
}

// values returns the distinct indexed values below a JSON value, in ascending order.
func (m engineModel) values(l leaf, in any, path []string) []modelValue {
	var list []modelValue
	for _, text := range textsAt(in, path) {
		if v, ok := m.value(l, text); ok {
			list = append(list, v)
		}
	}
	slices.SortFunc(list, modelValue.compare)
	return slices.CompactFunc(list, func(a, b modelValue) bool { return a.compare(b) == 0 })
}

// modelFilter is a condition with its field.
type modelFilter struct {
	query.Filter
	leaf leaf
}

// holds reports whether a value below a JSON value meets the condition, without regard to its negation.
func (m engineModel) holds(f modelFilter, in any, path []string) bool {
	if f.Op == query.Exists && f.leaf.isText() {
		return len(textsAt(in, path)) > 0
	}
	return slices.ContainsFunc(m.values(f.leaf, in, path), func(v modelValue) bool {
		return f.Op == query.Exists || slices.ContainsFunc(f.Values, func(text string) bool { return m.meets(f, v, text) })
	})
}

func (m engineModel) meets(f modelFilter, v modelValue, text string) bool {
	var order int
	switch l := f.leaf; {
	case f.Op == query.Prefix:
		return strings.HasPrefix(v.text, text)
	case l.isTime():
		from, to, _ := m.period(l, text)
		order = min(v.compare(from), 0) + min(v.compare(to)+1, 1)
	case l.index == "ip" && strings.Contains(text, "/"):
		inner, _ := parseNetwork(v.text)
		outer := netip.MustParsePrefix(text)
		return outer.Contains(inner.Addr()) && outer.Bits() <= inner.Bits()
	case f.Op == query.In && l.index != "ip" && slices.Contains(parsedTypes, l.element()):
		return strings.EqualFold(v.text, strings.TrimSpace(text))
	case f.Op == query.In && strings.HasPrefix(l.sql, "tsvector"):
		return v.text == strings.TrimSpace(text)
	case f.Op == query.In && strings.HasPrefix(l.sql, "character("):
		return strings.TrimRight(v.text, " ") == strings.TrimRight(text, " ")
	case integerBits[l.index] > 0:
		n, _ := new(big.Rat).SetString(text)
		order = v.number.Cmp(n)
	default:
		w, _ := m.value(l, text)
		order = v.compare(w)
	}
	return map[query.Op]bool{query.In: order == 0, query.Gt: order > 0, query.Gte: order >= 0, query.Lt: order < 0, query.Lte: order <= 0}[f.Op]
}

// modelDocument is a document of the view.
type modelDocument struct {
	id   string
	body map[string]any
}

// matches reports whether a request finds a document.
func (m engineModel) matches(s *generatedSchema, q *generatedRequest, doc modelDocument) bool {
	if slices.ContainsFunc(q.filters, func(f modelFilter) bool { return m.holds(f, doc.body, f.leaf.path) == f.Not }) {
		return false
	}
	_, ok := m.withSelectedItems(s, q, doc)
	return ok && (q.text.matches == nil || q.text.matches(m.searched(s, doc)))
}

// withSelectedItems returns a document with only those elements of a nested list that meet all conditions on it which
// are not negated. It reports false if the conditions leave none.
func (m engineModel) withSelectedItems(s *generatedSchema, q *generatedRequest, doc modelDocument) (modelDocument, bool) {
	together := slices.DeleteFunc(slices.Clone(q.filters), func(f modelFilter) bool { return !s.nested || !f.leaf.inItems || f.Not })
	if len(together) == 0 {
		return doc, true
	}
	items, _ := doc.body[s.itemsName].([]any)
	items = slices.DeleteFunc(slices.Clone(items), func(item any) bool {
		return slices.ContainsFunc(together, func(f modelFilter) bool { return !m.holds(f, item, f.leaf.path[1:]) })
	})
	doc.body = maps.Clone(doc.body)
	doc.body[s.itemsName] = items
	return doc, len(items) > 0
}

// searched returns the values of a document that q searches.
func (m engineModel) searched(s *generatedSchema, doc modelDocument) []searchedValue {
	var list []searchedValue
	for _, l := range s.leaves() {
		for _, text := range textsAt(doc.body, l.path) {
			switch {
			case l.flattened:
			case l.isText() || l.isKeyword() && m.keywordWords:
				list = append(list, searchedValue{words: modelWords(text)})
			case l.isKeyword():
				list = append(list, searchedValue{keyword: text})
			}
		}
	}
	return list
}

// mayMiss reports whether the engine is free to miss a phrase of a text in a document.
func (m engineModel) mayMiss(s *generatedSchema, text string, doc modelDocument) bool {
	if !m.fewPositions || !strings.Contains(text, `"`) {
		return false
	}
	positions, most, times := 0, 0, map[string]int{}
	for _, v := range m.searched(s, doc) {
		positions += len(v.words) + 1
		for _, word := range v.words {
			if times[word]++; slices.Contains(lowerVocabulary, word) {
				most = max(most, times[word])
			}
		}
	}
	return positions > 12_000 || most > 256 // less than 16,383, because the evaluator splits keywords roughly
}

// sortValues returns the value of a document for each sort key: the least of a list, or in descending order the greatest.
func (m engineModel) sortValues(q *generatedRequest, doc modelDocument) []*modelValue {
	list := make([]*modelValue, len(q.sorts))
	for i, key := range q.sorts {
		if values := m.values(key.leaf, doc.body, key.leaf.path); len(values) > 0 && key.descending {
			list[i] = &values[len(values)-1]
		} else if len(values) > 0 {
			list[i] = &values[0]
		}
	}
	return list
}

// order compares the sort values of two documents. One without a value comes last in both directions.
func (q *generatedRequest) order(a, b []*modelValue) int {
	for i, key := range q.sorts {
		switch {
		case a[i] == nil && b[i] == nil:
		case a[i] == nil:
			return 1
		case b[i] == nil:
			return -1
		case a[i].compare(*b[i]) != 0 && key.descending:
			return b[i].compare(*a[i])
		case a[i].compare(*b[i]) != 0:
			return a[i].compare(*b[i])
		}
	}
	return 0
}

// modelBucket is a value of a facet.
type modelBucket struct {
	value modelValue
	count int
}

// facet returns the most frequent values of a field, and the sum of the other counts.
func (m engineModel) facet(l leaf, size int, docs []modelDocument) (buckets []modelBucket, other int) {
	if l.index == "date_nanos" {
		l.index = "date" // Elasticsearch counts milliseconds
	}
	at := map[string]int{}
	for _, doc := range docs {
		for _, v := range m.values(l, doc.body, l.path) {
			i, known := at[v.String()]
			if !known {
				i, at[v.String()], buckets = len(buckets), len(buckets), append(buckets, modelBucket{value: v})
			}
			buckets[i].count++
		}
	}
	slices.SortFunc(buckets, func(a, b modelBucket) int { return cmp.Or(b.count-a.count, a.value.compare(b.value)) })
	for _, b := range buckets[min(size, len(buckets)):] {
		other += b.count
	}
	return buckets[:min(size, len(buckets))], other
}

// decodeExactly decodes JSON and keeps the digits of its numbers.
func decodeExactly(text []byte, into any) error {
	decoder := json.NewDecoder(strings.NewReader(string(text)))
	decoder.UseNumber()
	return decoder.Decode(into)
}

// The types that are indexed as texts, and compared as in SQL. Package comparedtest checks their own orders.
var (
	// parsedTypes have literals. A filter finds their values in any case, and with blanks around them.
	parsedTypes = []string{
		"uuid", "time", "timetz", "inet", "cidr", "macaddr", "macaddr8", "bit(5)", "bit varying",
		"pg_lsn", "xid", "xid8", "cid", "tid", "int4range", "daterange", "tstzrange",
	}
	// orderedAsText are the types whose order is that of their bytes, also those that only as: makes texts.
	orderedAsText = []string{
		"", "text", "varchar(20)", "name", `"char"`, "tags", "integer", "numeric", "boolean", "date",
		"uuid", "time", "macaddr", "macaddr8", "bit(5)", "bit varying",
	}
)

func (l leaf) element() string { return strings.TrimSuffix(l.sql, "[]") }

// isOrdered reports whether the evaluator knows the order of the field's values. It cannot tell the numbers in a
// flattened object from texts.
func (l leaf) isOrdered() bool {
	return l.index != "string" && !l.isKeyword() || !l.flattened && slices.Contains(orderedAsText, l.element())
}

// hasEquality reports whether the evaluator knows which of the field's values are equal.
func (l leaf) hasEquality() bool {
	return l.isOrdered() || l.flattened || slices.Contains(parsedTypes, l.element()) || slices.Contains([]string{"character(7)", "tsvector", "mood"}, l.element())
}
