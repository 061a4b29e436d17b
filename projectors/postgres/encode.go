package postgres

import (
	"slices"
	"strconv"

	"github.com/lanternist/lanternist/views"
)

// extent is how much of a document is stored besides the document itself.
type extent int

const (
	withAll extent = iota
	withoutColumns
	withoutWords // and without columns
)

// encoder turns documents into the arrays of a write statement, one for each column. It is not safe for concurrent use.
type encoder struct {
	record         *record
	insert, upsert string // see writeStatements
	long           bool   // see marksLong
	extractor      *extractor
	indexes        []fieldIndex
	lists          []array
	arguments      []any  // points to lists
	vector         []byte // text of the last vector
	next           int    // the list of the next value of a row
}

func newEncoder(r *record) *encoder {
	names, _ := r.writtenColumns()
	e := &encoder{record: r, long: r.marksLong(), extractor: newExtractor(r), indexes: r.fieldIndexes(), lists: make([]array, len(names))}
	if r.Embedding != nil {
		e.lists = append(e.lists, array{}, array{}) // see addVector
	}
	for i := range e.lists {
		e.arguments = append(e.arguments, &e.lists[i])
	}
	return e
}

// writtenColumns returns the names and types of the columns that an encoder has arrays for, in their order.
func (l *layout) writtenColumns() (names, types []string) {
	add := func(name, typ string) { names, types = append(names, name), append(types, typ) }
	add("_id", "text")
	add("_doc", "json")
	if l.Searched {
		add("_words", "tsvector")
		add("_ignored", "text[]")
	}
	if l.Searched {
		add("_length", sqlInteger)
	}
	if l.HasFieldWords {
		add(fieldWordsColumn, "tsvector")
	}
	if l.marksLong() {
		add("_long", "boolean")
	}
	if l.HasPacked {
		add("_packed", "jsonb")
	}
	for i := range l.Columns {
		if c := &l.Columns[i]; !c.Packed {
			add(quote(c.Name), c.declaration())
		}
	}
	for i := range l.Lookups {
		add(lookupColumn(i), "text")
	}
	return names, types
}

// arrays returns the arrays of the documents with the given indexes. They are valid until the next call.
func (e *encoder) arrays(docs []views.Document, order []int, stored extent) ([]any, error) {
	for i := range e.lists {
		e.lists[i].reset()
	}
	for _, i := range order {
		if err := e.add(&docs[i], stored); err != nil {
			return nil, err
		}
	}
	return e.arguments, nil
}

// list returns the array for the next value of a row.
func (e *encoder) list() *array {
	e.next++
	return &e.lists[e.next-1]
}

func (e *encoder) add(doc *views.Document, stored extent) error {
	e.next = 0
	e.list().add(doc.ID)
	if doc.Body == nil {
		for e.next < len(e.lists) {
			e.list().addNull()
		}
		return nil
	}
	e.list().addBytes(doc.Body)
	if e.record.Searched {
		if err := e.addSearched(doc, stored); err != nil {
			return err
		}
	}
	for _, value := range doc.Lookups {
		e.list().addUnless(value == "", lookupKey(value))
	}
	if e.record.Embedding != nil {
		e.addVector(doc.Vector)
	}
	return nil
}

// addSearched adds the words and the columns of a document.
func (e *encoder) addSearched(doc *views.Document, stored extent) error {
	row := e.extractor.extract(doc)
	row.reduce(e.record.Columns, stored)
	e.list().addBytes(row.words)
	if len(row.ignored) == 0 {
		e.list().addNull()
	} else {
		e.list().add(arrayLiteral(row.ignored))
	}
	if e.record.Searched {
		e.list().add(strconv.Itoa(row.length))
	}
	if e.record.HasFieldWords {
		e.list().addBytes(row.fieldWords)
	}
	if e.long {
		e.list().add(strconv.FormatBool(slices.ContainsFunc(e.indexes, func(x fieldIndex) bool { return !x.fits(doc.ID, row.columns) })))
	}
	if e.record.HasPacked {
		text, err := row.packed.encode()
		if err != nil {
			return err
		}
		e.list().addUnless(text == "", text)
	}
	for i, value := range row.columns {
		if !e.record.Columns[i].Packed {
			e.list().addUnless(!value.set, value.text)
		}
	}
	return nil
}
