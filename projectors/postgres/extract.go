package postgres

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/words"
)

// rowValues is what the table stores of one document besides the document itself.
type rowValues struct {
	columns    []columnValue // in the order of the columns
	packed     packedValues
	words      []byte   // a tsvector, in binary form
	fieldWords []byte   // likewise
	length     int      // number of words
	searched   []string // paths of the fields of the text section that have words
	ignored    []string // paths of fields with a value that is not indexed
}

// columnValue is the text of a value; of an array, its literal. The zero value is null.
type columnValue struct {
	text    string
	set     bool
	longest int  // bytes of the value, or of the longest element
	words   bool // the field has added words
}

// extractor reads the values of columns from documents. It is not safe for concurrent use.
type extractor struct {
	record     *record
	tree       *fieldTree
	words      *wordList            // nil when the view is not searched
	fieldWords *fieldWords          // nil unless the table has them
	terms      *words.Reader        // nil without a text section
	comparers  []*sqlvalue.Comparer // by column; nil for one without keys
	lists      [][]string
	row        rowValues // of the last document
}

func newExtractor(r *record) *extractor {
	e := &extractor{record: r, tree: newFieldTree(r.Columns), comparers: r.comparers(), lists: make([][]string, len(r.Columns))}
	e.row.columns = make([]columnValue, len(r.Columns))
	if r.Searched {
		e.words = r.newWords()
	}
	if r.HasFieldWords {
		e.fieldWords = r.newFieldWords()
	}
	if r.Text != nil {
		e.terms = words.NewReader(r.Text)
	}
	return e
}

// extract reads a document. The result is valid until the next call.
func (e *extractor) extract(doc *views.Document) *rowValues {
	row := &e.row
	clear(row.columns)
	row.ignored, row.searched, row.packed = nil, row.searched[:0], packedValues{}
	for i := range e.lists {
		e.lists[i] = e.lists[i][:0]
	}
	s := scanner{json: jsonscan.New(doc.Body), found: e.add, whole: e.addWhole, element: row.packed.endElement}
	s.value(e.tree)
	for i, list := range e.lists {
		if len(list) > 0 {
			row.columns[i].text = arrayLiteral(list)
		}
	}
	if e.terms != nil {
		e.addSearched(doc.Body)
	}
	if e.words != nil && e.record.Format >= prefixesFormat {
		e.words.addFractions(doc.ID)
		if e.fieldWords != nil {
			e.fieldWords.addFractions(doc.ID)
		}
	}
	if e.words != nil {
		row.words, row.length = e.words.appendVector(row.words[:0]), e.words.length
		e.words.reset()
	}
	if e.fieldWords != nil {
		row.fieldWords = e.fieldWords.finish(row.fieldWords[:0])
	}
	return row
}

// add enters one value of the column with index i.
func (e *extractor) add(i int, value string, _ bool) {
	c, row, cell := &e.record.Columns[i], &e.row, &e.row.columns[i]
	if c.Words && e.words != nil {
		cell.words = true
		if !e.words.addValue(c, value) {
			row.ignore(c.Path)
		}
	}
	if c.Words && e.fieldWords != nil && !e.fieldWords.add(i, c, value) {
		row.ignore(c.Path)
	}
	if c.Key > 0 {
		e.add(c.Key, e.comparers[i].Key(value), true)
	}
	if c.Folded > 0 {
		e.addFolded(c.Folded, value)
	}
	if value == "" && c.Type == sqlNumeric {
		return // no value, as in Elasticsearch
	}
	value, ok := c.read(value)
	if (!ok || !c.counts(value)) && c.As != asNone {
		row.ignore(c.exactPath())
	}
	if !ok {
		return
	}
	cell.set, cell.longest = true, max(cell.longest, len(value))
	if c.Nest != "" {
		row.packed.addToElement(c.Nest, c.packedKey(), value)
	}
	switch {
	case c.Packed:
		row.packed.add(c.packedKey(), value)
	case c.List:
		e.lists[i] = append(e.lists[i], value)
	default:
		cell.text = value
	}
}

// addWhole enters the JSON of a place or of a flattened object, for the column with index i.
func (e *extractor) addWhole(i int, value []byte) {
	if e.record.Columns[i].Type == sqlPoint {
		e.addPlace(i, value)
	} else {
		e.addFlattened(i, value)
	}
}

// addFlattened enters the values of an object, for the column with index i.
func (e *extractor) addFlattened(i int, object []byte) {
	c, row := &e.record.Columns[i], &e.row
	add := func(key, value string) {
		row.packed.add(key, value)
		if c.Nest != "" {
			row.packed.addToElement(c.Nest, key, value)
		}
	}
	whole := flatten(object, func(below, value string, quoted bool) {
		row.columns[i].set = true
		add(c.packedKey(), value)
		if below != "" {
			add(c.packedKey()+below, value)
		}
		if below != "" && !quoted && isNumeric(value) {
			add(numbersMark+c.Path+below, value)
		}
	})
	if !whole {
		row.ignore(c.Path)
	}
}

func (r *rowValues) ignore(path string) {
	if !slices.Contains(r.ignored, path) {
		r.ignored = append(r.ignored, path)
	}
}

// reduce removes what the row is to be stored without, and reports the fields as not indexed.
func (r *rowValues) reduce(columns []column, stored extent) {
	if stored == withAll {
		return
	}
	for i, value := range r.columns {
		if value.set && !columns[i].isKey() {
			r.ignore(columns[i].exactPath())
		}
		if value.words && stored == withoutWords {
			r.ignore(columns[i].Path)
		}
	}
	clear(r.columns)
	r.packed = packedValues{}
	if stored == withoutWords {
		for _, path := range r.searched {
			r.ignore(path)
		}
		r.length = 0
		r.words = append(r.words[:0], 0, 0, 0, 0) // a tsvector of no words
		r.fieldWords = append(r.fieldWords[:0], r.words...)
	}
}

// exactPath returns the path that a reader cannot filter by if a value does not fit. A text is still found by its
// words.
func (c *column) exactPath() string {
	if c.Text {
		return c.Path + ".keyword"
	}
	return c.Path
}

// arrayLiteral writes the distinct values of a list as an array, sorted.
func arrayLiteral(values []string) string {
	slices.Sort(values)
	var b strings.Builder
	b.WriteByte('{')
	for i, value := range values {
		if i > 0 {
			if value == values[i-1] {
				continue
			}
			b.WriteByte(',')
		}
		b.WriteByte('"')
		for j := 0; j < len(value); j++ {
			if value[j] == '"' || value[j] == '\\' {
				b.WriteByte('\\')
			}
			b.WriteByte(value[j])
		}
		b.WriteByte('"')
	}
	b.WriteByte('}')
	return b.String()
}
