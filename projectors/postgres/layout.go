package postgres

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views/embedding"
	"github.com/lanternist/lanternist/views/words"
)

// layoutFormat is the format of new generations: their row in _generations, and what their table stores. For earlier
// ones, see HasLayout.
const layoutFormat = 8

// layout is the shape of a generation's table.
type layout struct {
	Format   int      `json:"format"`
	Columns  []column `json:"columns"`
	Searched bool     `json:"searched"` // it has words, and indexes for filters
	Lookups  []string `json:"lookups"`  // names; each has a column
	// Indexes are the indexes that the view names, as lists of columns. During a change, it has the old and the new ones.
	Indexes [][]string `json:"indexes,omitempty"`
	// Language is the language for stemming words; "" if they are not stemmed.
	Language string `json:"language,omitempty"`

	// Unindexed has the paths of fields that are only in the document, such as json.
	Unindexed []string `json:"unindexed,omitempty"`
	// HasPacked reports that the table has the column _packed; see packed.go.
	HasPacked bool `json:"has_packed,omitempty"`
	// HasLong reports that the table has the column _long; see indexes.go.
	HasLong bool `json:"has_long,omitempty"`

	// HasFieldWords reports that the table has the column _field_words.
	HasFieldWords bool `json:"has_field_words,omitempty"`
	// Text is nil without a text section; see terms.go.
	Text *words.Settings `json:"text,omitempty"`
	// Embedding is nil without an embedding section; see vectors.go.
	Embedding *embedding.Settings `json:"embedding,omitempty"`
	// VectorSchema is the schema of pgvector, if there are vectors.
	VectorSchema string `json:"vector_schema,omitempty"`

	// Labels has the labels of the enums with column.SQL, by path.
	Labels map[string][]string `json:"labels,omitempty"`
}

func layoutOf(view View) layout {
	l := layout{Format: layoutFormat, Searched: view.Search() != nil || view.Postgres() != nil}
	if cache := view.Cache(); cache != nil {
		for _, lookup := range cache.Lookups {
			l.Lookups = append(l.Lookups, lookup.Name())
		}
	}
	if !l.Searched {
		return l
	}
	l.HasFieldWords = view.Prepared()
	l.Text, l.Embedding = view.Text(), view.Embedding()
	l.deriveColumns(view.Fields(), mappingsOf(view.Search()), column{})
	var indexes [][]string
	if own := view.Postgres(); own != nil {
		l.Language, indexes = own.Language, own.Indexes
	}
	if l.Text != nil {
		l.Language = l.Text.Language
	}
	for i := range l.Columns {
		c := &l.Columns[i]
		c.Words = c.Words && l.Text == nil
		c.Indexed = slices.ContainsFunc(indexes, func(paths []string) bool { return slices.Contains(paths, c.Path) })
		c.Collated = c.Indexed && c.Text
	}
	l.placeColumns(2 * len(view.Contains()))
	l.addContains(view.Contains())
	l.addKeys()
	l.HasPacked = slices.ContainsFunc(l.Columns, func(c column) bool { return c.Packed || c.Nest != "" })
	return l.withIndexes(indexes)
}

// withIndexes returns the layout with other entries of postgres.indexes. All values stay in their columns.
func (l *layout) withIndexes(indexes [][]string) layout {
	next, named := *l, slices.Concat(indexes...)
	next.Columns, next.Indexes = slices.Clone(l.Columns), nil
	for i := range next.Columns {
		c := &next.Columns[i]
		keepsC := c.Indexed && !c.Collated
		c.Indexed = slices.Contains(named, c.Path) || c.isKey() && !c.Packed && slices.Contains(named, c.Path[len(".."):])
		c.Collated = c.Indexed && c.Text && !keepsC
	}
	next.addIndexes(indexes)
	next.addKeyIndexes()
	next.HasLong = next.marksLong()
	return next
}

// reindexed is withIndexes for a generation.
func (r *record) reindexed(indexes [][]string) *record {
	next := *r
	next.layout = r.withIndexes(indexes)
	return &next
}

// indexColumnsMax is how many fields an index has. Postgres allows 32 columns, and the last is the id.
const indexColumnsMax = 31

// addIndexes adds the indexes that a view names. It leaves out fields that have no column in the table, such as json.
// An array gets an index of its own.
func (l *layout) addIndexes(indexes [][]string) {
	for _, paths := range indexes {
		var names []string
		for _, path := range paths {
			i := slices.IndexFunc(l.Columns, func(c column) bool { return c.Path == path })
			switch {
			case i < 0 || l.Columns[i].Packed || l.Columns[i].Type == sqlPoint: // a place always has an index
			case l.Columns[i].List:
				l.Indexes = append(l.Indexes, []string{l.Columns[i].Name})
			case len(names) < indexColumnsMax:
				names = append(names, l.Columns[i].Name)
			}
		}
		if len(names) > 0 {
			l.Indexes = append(l.Indexes, names)
		}
	}
}

// column returns the first column of a field, or nil.
func (l *layout) column(path string) *column {
	if i := slices.IndexFunc(l.Columns, func(c column) bool { return c.Path == path }); i >= 0 {
		return &l.Columns[i]
	}
	return nil
}

// lookupColumn returns the name of the column with the values of the nth lookup.
func lookupColumn(n int) string { return fmt.Sprintf("_lookup%d", n) }

// findStem sets the function that stems the generation's words.
func (r *record) findStem() (err error) {
	var ok bool
	if r.stem, ok = words.Stemmer(r.Language); !ok {
		err = sink.Fatalf(hintRebuild, "generation %d stems words in the language %q, which this version does not know", r.Number, r.Language)
	}
	return err
}
