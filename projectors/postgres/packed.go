package postgres

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/jsonscan"
)

// The column _packed has the values that have no column of their own. It is a jsonb object:
//
//	"f300":         ["a"]                             a field for which the table has no room
//	".attrs":       ["red", "9"]                      all values of a flattened object
//	".attrs.color": ["red"]                           those at one path in it
//	".....attrs.size": [9, 9.5, 9]                    the numbers among them; see numbers.go
//	"items.":       [{"items.sku": ["S1"]}, …]        the elements of a nested list
//
// Each list of texts has the distinct ones, sorted, as column.read returns them. Names of fields have no dots, so the
// kinds of keys differ.

// packedKey returns the key of the column's values.
func (c *column) packedKey() string {
	switch {
	case c.As == asFlattened && c.Type == sqlNumeric:
		return numbersMark + c.Path
	case c.As == asFlattened:
		return "." + c.Path
	}
	return c.Path
}

// elementsKey returns the key of the elements of a nested list.
func elementsKey(nest string) string { return nest + "." }

// valueLists has values by key.
type valueLists map[string][]string

// members returns the lists for encoding as JSON.
func (v valueLists) members() map[string]any {
	all := make(map[string]any, len(v))
	for key, list := range v {
		if strings.HasPrefix(key, numbersMark) {
			all[key] = json.RawMessage("[" + strings.Join(list, ",") + "]")
		} else {
			all[key] = list
		}
	}
	return all
}

// packedValues collects _packed of one document. The zero value is empty.
type packedValues struct {
	values   valueLists
	open     map[string]valueLists // the element that is being read, by nested list
	elements map[string][]any      // by nested list
}

func (p *packedValues) add(key, value string) {
	if p.values == nil {
		p.values = valueLists{}
	}
	p.values[key] = append(p.values[key], value)
}

func (p *packedValues) addToElement(nest, key, value string) {
	if p.open == nil {
		p.open, p.elements = map[string]valueLists{}, map[string][]any{}
	}
	if p.open[nest] == nil {
		p.open[nest] = valueLists{}
	}
	p.open[nest][key] = append(p.open[nest][key], value)
}

// endElement ends the element of a nested list that addToElement adds to.
func (p *packedValues) endElement(nest string) {
	if element := p.open[nest]; element != nil {
		p.elements[nest] = append(p.elements[nest], element.members())
		delete(p.open, nest)
	}
}

// encode returns the JSON of the column; "" if there are no values.
func (p *packedValues) encode() (string, error) {
	if len(p.values)+len(p.elements) == 0 {
		return "", nil
	}
	for key, list := range p.values {
		if !strings.HasPrefix(key, numbersMark) {
			slices.Sort(list)
			p.values[key] = slices.Compact(list)
		}
	}
	all := p.values.members()
	for nest, list := range p.elements {
		all[elementsKey(nest)] = list
	}
	text, err := json.Marshal(all)
	if err != nil {
		return "", fmt.Errorf("encode packed values: %w", err)
	}
	return string(text), nil
}

// Limits of a flattened object. Elasticsearch has the same depth.
const (
	flattenedDepthMax     = 20
	flattenedPathBytesMax = 16 << 20 // of the paths of all its values together
)

// flatten visits the scalars of a JSON value as texts, each with its path: "" or ".size.width". It reports false if it
// has left some out, because of the limits or because Postgres cannot store them.
func flatten(value []byte, visit func(path, value string, quoted bool)) (whole bool) {
	f := flattener{json: jsonscan.New(value), visit: visit, whole: true}
	f.read("", 0)
	return f.whole
}

type flattener struct {
	json      jsonscan.Scanner
	visit     func(path, value string, quoted bool)
	pathBytes int
	whole     bool
}

func (f *flattener) read(path string, depth int) {
	first := f.json.Peek()
	if first == '{' && depth == flattenedDepthMax || f.pathBytes > flattenedPathBytesMax {
		f.json.Value()
		f.whole = false
		return
	}
	if first != '{' && first != '[' {
		f.scalar(path)
		return
	}
	for f.json.Enter(); f.json.More(); {
		if first == '[' {
			f.read(path, depth)
		} else {
			below := path + "." + string(jsonscan.Unquote(f.json.Name()))
			if next := f.json.Peek(); next == '{' || next == '[' || next == 'n' { // scalar counts the path of a value
				f.pathBytes += len(below)
			}
			f.read(below, depth+1)
		}
	}
}

func (f *flattener) scalar(path string) {
	raw := f.json.Value()
	value := string(raw)
	switch {
	case value == "null" || value == "":
		return
	case raw[0] == '"':
		value = string(jsonscan.Unquote(raw))
	}
	f.pathBytes += len(path)
	if isStorable(value) && isStorable(path) {
		f.visit(path, value, raw[0] == '"')
	} else {
		f.whole = false
	}
}
