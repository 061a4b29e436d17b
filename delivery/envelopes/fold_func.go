package envelopes

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// FoldFunc is a fold in Go, for what expressions cannot do. NewFold makes a Fold of it.
type FoldFunc struct {
	// Name and Category are those of the Fold.
	Name, Category string
	// Columns are those of the table, in order, beside those that every fold has.
	Columns []FoldColumn
	// Revision stands for Next, which cannot be compared: the table is built again when Revision changes.
	Revision string
	// Next returns the columns after an event, or nil if the stream has no row then. state has the columns before the
	// event; it is nil if there was no row. Values are texts as Postgres writes them, and a column that is null is
	// absent. The result may only depend on the arguments. Next may be called from several goroutines. After an error
	// the row keeps its values, as in a declared fold.
	Next func(state map[string]string, e *StoredEvent) (map[string]string, error)
}

// FoldColumn is a column of a FoldFunc. Type is one that declared folds know, such as "numeric(12,2)".
type FoldColumn struct{ Name, Type string }

// NewFold checks a fold in Go. CompileFolds compiles it together with the declared ones. The error names every mistake.
func NewFold(of FoldFunc) (*Fold, error) {
	f := &Fold{Name: of.Name, Category: of.Category, file: "Go", next: of.Next, revision: of.Revision}
	var errs []error
	if !views.IsName(of.Name) || of.Category == "" || of.Next == nil {
		errs = append(errs, errors.New("it needs a name of lower-case letters, digits and _, a category, and a function"))
	}
	for _, c := range of.Columns {
		t, ok := foldType(c.Type)
		if !ok {
			errs = append(errs, fmt.Errorf("column %s: there is no type %q here%s", c.Name, c.Type, diag.Suggestion(c.Type, foldTypeNames())))
		}
		if !views.IsName(c.Name) || newFoldSchema("", f.columns).Column(c.Name) >= 0 {
			errs = append(errs, fmt.Errorf("column %q: there is one already, or it is no name", c.Name))
		}
		f.columns = append(f.columns, row.Column{Name: c.Name, Type: t})
	}
	if err := errors.Join(errs...); err != nil {
		return nil, fmt.Errorf("fold %q: %w", of.Name, err)
	}
	return f, nil
}

// call calls the function and puts the result into values, which has the row as it was. It
// reports whether there is a row.
func (f *Fold) call(values []row.Value, state row.Row, e *StoredEvent) (bool, error) {
	var had map[string]string
	if state != nil {
		had = map[string]string{}
	}
	declared := values[len(foldHead) : len(foldHead)+len(f.columns)]
	for i, v := range declared {
		if v.IsText() {
			had[f.columns[i].Name] = string(v.Text)
		}
	}
	has, err := f.next(had, e)
	if has == nil || err != nil {
		return false, err
	}
	has = maps.Clone(has)
	for i := range f.columns {
		c := &f.columns[i]
		if text, ok := has[c.Name]; !ok {
			declared[i] = row.Value{Kind: row.Null}
		} else if !declared[i].IsText() || text != string(declared[i].Text) {
			if declared[i], err = given(&c.Type, text); err != nil {
				return false, fmt.Errorf("%s: %w", c.Name, err)
			}
		}
		delete(has, c.Name)
	}
	if len(has) > 0 {
		return false, fmt.Errorf("the fold has no column %q", slices.Sorted(maps.Keys(has))[0])
	}
	return true, nil
}

// given returns a text in the form in which a column of type t has it.
func given(t *row.Type, text string) (row.Value, error) {
	switch t.Class {
	case row.Bool:
		is, err := strconv.ParseBool(text)
		if err != nil {
			return row.Value{}, errors.New("the text is neither true nor false")
		}
		return expr.ColumnText(t, types.Bool(is))
	case row.JSON:
		if !json.Valid([]byte(text)) {
			return row.Value{}, errors.New("the text is no JSON")
		}
		return row.Value{Kind: row.Text, Text: []byte(text)}, nil
	}
	return expr.ColumnText(t, types.String(text))
}
