package e2e

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// sqlViewRows returns the rows of the SQL view by id.
func (w *generatedWorld) sqlViewRows() map[string]map[string]any {
	rows, err := w.sink.Query(w.t.Context(), `SELECT "#row"._id, to_json("#row".*)::text FROM lanternist_views.generated AS "#row"`)
	check(w.t, err)
	all := map[string]map[string]any{}
	var id string
	var text []byte
	_, err = pgx.ForEachRow(rows, []any{&id, &text}, func() error {
		var row map[string]any
		err := decodeExactly(text, &row)
		all[id] = row
		return err
	})
	check(w.t, err)
	return all
}

// compareSQLView compares the columns of the SQL view with the documents. Each field must have a column with its values,
// and keep that column when the view or its table changes. A field with an unambiguous name has the column of that name.
func (w *generatedWorld) compareSQLView(docs []modelDocument) {
	rows := w.sqlViewRows()
	if len(rows) != len(docs) {
		w.t.Errorf("the SQL view has %d rows, want %d", len(rows), len(docs))
		return
	}
	before := w.sqlColumns
	w.sqlColumns = map[string][]string{}
	for _, l := range w.schema.leaves() {
		if l.index == "none" || l.flattened {
			continue
		}
		candidates := before[l.name()]
		if name, ok := w.plainColumn(l); ok {
			candidates = []string{name}
		} else if candidates == nil {
			candidates = slices.Sorted(maps.Keys(rows[docs[0].id]))
		}
		var last error
		w.sqlColumns[l.name()] = slices.DeleteFunc(slices.Clone(candidates), func(column string) bool {
			last = compareSQLColumn(l, column, docs, rows)
			return last != nil
		})
		if len(w.sqlColumns[l.name()]) == 0 {
			w.t.Errorf("none of %d columns of the SQL view has the values of %q (%s as %s); the last: %v", len(candidates), l.name(), l.sql, l.index, last)
			delete(w.sqlColumns, l.name())
		}
	}
}

// ambiguousColumn matches names that another column may have: the view's own ones, numbered ones and those that are cut.
var ambiguousColumn = regexp.MustCompile(`^(document|[xc](min|max)|ctid|tableoid|.*_\d+|(customer_|items_)name|.{30,})$`)

// plainColumn returns the documented name of a field's column. It reports false if the name may collide.
func (w *generatedWorld) plainColumn(l leaf) (string, bool) {
	name := strings.Join(l.path, "_")
	return name, !ambiguousColumn.MatchString(name)
}

// compareSQLColumn returns the first difference between a column and a field. The column has the distinct values of the
// field, with all their digits and characters.
func compareSQLColumn(l leaf, column string, docs []modelDocument, rows map[string]map[string]any) error {
	exact := func(texts []string) (list []string) {
		for _, text := range texts {
			v, ok := postgresModel.value(l, text)
			switch {
			case l.isText() || l.isKeyword() || text == "NaN":
				list = append(list, text)
			case ok:
				list = append(list, v.String())
			}
		}
		slices.Sort(list)
		return slices.Compact(list)
	}
	for _, doc := range docs {
		value, ok := rows[doc.id][column]
		if !ok {
			return fmt.Errorf("there is no column %q", column)
		}
		if got, want := exact(textsAt(value, nil)), exact(textsAt(doc.body, l.path)); !slices.Equal(got, want) {
			return fmt.Errorf("%q of document %s has %.40q, want %.40q", column, doc.id, got[:min(5, len(got))], want[:min(5, len(want))])
		}
	}
	return nil
}
