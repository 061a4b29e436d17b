package preview

import (
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// table has the rows of one table that were read so far.
type table struct {
	schema    *row.Schema
	used      []string // the columns that are read; the others are null
	selectSQL string   // of all rows, under the alias t
	locked    bool
	whole     estimate // of selectSQL; set with locked

	rows    map[string]row.Row // by encoded key
	bytes   int                // of rows
	indexes []*index
}

func newTable(s *row.Schema, uses func(oid uint32, column int16) bool) *table {
	t := &table{schema: s, rows: map[string]row.Row{}}
	list := make([]string, len(s.Columns))
	for i, c := range s.Columns {
		list[i] = "NULL"
		if slices.Contains(s.Key, i) || uses(s.OID, c.Number) {
			list[i], t.used = t.quotedColumn(i), append(t.used, c.Name)
		}
	}
	from := t.quotedName()
	if !s.Partitioned {
		from = "ONLY " + from // the daemon captures a table that inherits under its own name
	}
	t.selectSQL = "SELECT " + strings.Join(list, ", ") + " FROM " + from + " t"
	return t
}

func (t *table) quotedName() string {
	return pgx.Identifier{t.schema.Namespace, t.schema.Name}.Sanitize()
}

func (t *table) quotedColumn(i int) string {
	return pgx.Identifier{"t", t.schema.Columns[i].Name}.Sanitize()
}

// orderedSQL selects all rows in the order of the primary key.
func (t *table) orderedSQL() string {
	return t.selectSQL + " ORDER BY " + t.quotedColumns(t.schema.Key)
}

func (t *table) quotedColumns(columns []int) string {
	var names []string
	for _, i := range columns {
		names = append(names, t.quotedColumn(i))
	}
	return strings.Join(names, ", ")
}

// put stores a row, and returns its key.
func (t *table) put(r row.Row) string {
	key, _ := t.schema.AppendKey(nil, r) // the columns of a key are not null
	t.rows[string(key)] = r
	return string(key)
}

func (t *table) visit(keys []string, visit func([]byte, mirror.Record) error) error {
	for _, key := range keys {
		if err := visit([]byte(key), mirror.Record{Schema: t.schema, Row: t.rows[key]}); err != nil {
			return err
		}
	}
	return nil
}

// index has the known entries of an index of the mirror.
type index struct {
	declared mirror.Index
	table    *table
	columns  []int
	forms    []keyform.Form // of columns
	primary  bool           // its values are the keys of the rows

	keys     map[string][]string // of rows, sorted, by the encoded values
	complete bool                // keys and wide have all rows
	wide     []string            // the keys of rows that have too many values for keys

	queries int
	scanned float64 // about how many rows the server examines for one of them
}

// index returns the index for a declaration. It adds a missing one.
func (t *table) index(declared mirror.Index) *index {
	for _, ix := range t.indexes {
		if ix.declared.Equal(declared) {
			return ix
		}
	}
	ix := &index{declared: declared, table: t, keys: map[string][]string{}}
	for i, name := range declared.Columns {
		ix.columns, ix.forms = append(ix.columns, t.schema.Column(name)), append(ix.forms, declared.Form(i))
	}
	ix.primary = declared.Forms == nil && slices.Equal(ix.columns, t.schema.Key)
	t.indexes = append(t.indexes, ix)
	return ix
}

// String returns the columns and forms as a definition has them.
func (ix *index) String() string {
	terms := make([]string, len(ix.forms))
	for i, f := range ix.forms {
		terms[i] = f.Format(ix.declared.Columns[i])
	}
	return strings.Join(terms, ", ")
}

func (ix *index) pick(r row.Row) []row.Value {
	values := make([]row.Value, len(ix.columns))
	for i, column := range ix.columns {
		values[i] = r.Column(column)
	}
	return values
}

// entry returns the encoded values of a row, including nulls. No form may give several values.
func (ix *index) entry(r row.Row) (values []byte) {
	for i, v := range ix.pick(r) {
		values, _ = ix.forms[i].AppendNullable(values, v) // every value is known
	}
	return values
}

// has reports whether the encoded values find a row.
func (ix *index) has(r row.Row, values []byte) bool {
	if ix.declared.Several() {
		return keyform.Has(ix.forms, ix.pick(r), values)
	}
	return slices.Equal(ix.entry(r), values)
}

// add enters a row under all its values, and returns their size in bytes.
func (ix *index) add(key string) (size int) {
	enter := func(values []byte) {
		ix.keys[string(values)], size = append(ix.keys[string(values)], key), size+len(values)+len(key)
	}
	var several keyform.Keys
	if r := ix.table.rows[key]; !ix.declared.Several() {
		enter(ix.entry(r))
	} else if !several.Set(ix.forms, ix.pick(r)) {
		ix.wide = append(ix.wide, key)
	}
	for i := range several.Len() {
		enter(several.At(i))
	}
	return size
}

// known returns the sorted keys of the rows that have some values. It reports false if the source must be asked.
func (ix *index) known(values []byte) ([]string, bool) {
	if ix.primary && ix.table.rows[string(values)] != nil {
		return []string{string(values)}, true
	}
	keys, ok := ix.keys[string(values)]
	for _, key := range ix.wide {
		if ix.has(ix.table.rows[key], values) {
			at, _ := slices.BinarySearch(keys, key)
			keys = slices.Insert(slices.Clone(keys), at, key)
		}
	}
	return keys, ok || ix.complete
}
