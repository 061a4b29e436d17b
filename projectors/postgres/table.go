package postgres

import (
	"fmt"
	"strings"
)

// createTable returns the statement that creates a generation's tables and their indexes.
func (c *Client) createTable(r *record) string {
	var b strings.Builder
	fmt.Fprintf(&b, "CREATE TABLE %s (\n  _id text COLLATE \"C\" PRIMARY KEY,\n  _version bigint NOT NULL,\n  _deleted bigint,\n  _doc json", c.table(r.table))
	if r.Searched {
		b.WriteString(",\n  _words tsvector,\n  _ignored text[],\n  _length integer")
	}
	if r.HasFieldWords {
		b.WriteString(",\n  " + fieldWordsColumn + " tsvector")
	}
	if r.HasLong {
		b.WriteString(",\n  _long boolean")
	}
	if r.HasPacked {
		b.WriteString(",\n  _packed jsonb")
	}
	for i := range r.Columns {
		if column := &r.Columns[i]; !column.Packed {
			fmt.Fprintf(&b, ",\n  %s %s", quote(column.Name), column.declaration())
		}
	}
	for i := range r.Lookups {
		fmt.Fprintf(&b, ",\n  %s text COLLATE \"C\"", lookupColumn(i))
	}
	// Free room on each page lets updates that change no indexed column stay on it. Vacuum comes early because facets
	// read pages that it has marked.
	fmt.Fprintf(&b, ") WITH (fillfactor = 85, toast_tuple_target = %d, autovacuum_vacuum_scale_factor = 0.02,\n"+
		"  autovacuum_vacuum_insert_scale_factor = 0.02, autovacuum_analyze_scale_factor = 0.02);\n", r.inlineBytesMax())
	for i, definition := range r.indexes() {
		fmt.Fprintf(&b, "CREATE INDEX %s ON %s %s;\n", quote(indexName(r.table, i+1)), c.table(r.table), definition)
	}
	if r.Searched {
		fmt.Fprintf(&b, "CREATE TABLE %s (word text COLLATE \"C\" PRIMARY KEY, documents bigint NOT NULL);\n", c.dictionary(r))
	}
	if r.Embedding != nil {
		b.WriteString(c.createVectors(r))
	}
	return b.String()
}

// inlineBytesMax returns the size above which Postgres compresses the values of a row, and then moves them out of it. A
// text search reads the words of many rows, and takes several times as long for those that were moved.
func (r *record) inlineBytesMax() int {
	if r.Text != nil {
		return 3400 // two rows fit in a page
	}
	return 2032 // the default
}
