package verify

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
)

// idColumn is the column of a query that has the id of a document. It is not a field, unless the view has one so named.
const idColumn = "_id"

// layout turns the rows of a query into documents.
type layout struct {
	view    *Description
	columns []row.Column
	id      int      // the column idColumn, or -1
	keys    []int    // the columns of view.ID.Names, or -1
	members []member // in the order of the view's fields

	withoutColumn, withoutField []string
}

// member is a column that the view has a field for.
type member struct {
	name   []byte // as JSON, with the colon
	column int
}

// newLayout matches columns and fields by their names.
func newLayout(view *Description, columns []row.Column) (*layout, error) {
	if len(columns) == 0 {
		return nil, errors.New("the statement returns no columns; write one SELECT, without CREATE … AS")
	}
	find := func(name string) int {
		return slices.IndexFunc(columns, func(c row.Column) bool { return c.Name == name })
	}
	l := &layout{view: view, columns: columns, id: find(idColumn)}
	for i, c := range columns {
		switch {
		case find(c.Name) != i:
			return nil, fmt.Errorf("two columns are named %q; give each the name of its field with AS", c.Name)
		case i != l.id && !slices.Contains(view.Fields, c.Name):
			l.withoutField = append(l.withoutField, c.Name)
		}
	}
	for _, name := range view.Fields {
		if at := find(name); at >= 0 {
			l.members = append(l.members, member{append(row.AppendJSONString(nil, []byte(name)), ':'), at})
		} else {
			l.withoutColumn = append(l.withoutColumn, name)
		}
	}
	for _, name := range view.ID.Names {
		l.keys = append(l.keys, find(name))
	}
	switch {
	case l.id >= 0:
	case view.Union:
		return nil, errors.New("the query needs a column _id with the id of each document, as in SELECT 'BRANCH:' || id AS _id")
	case len(l.keys) == 0:
		return nil, errors.New("the documents do not show their key, so the query needs a column _id with their ids, as in SELECT id AS _id")
	case slices.Contains(l.keys, -1):
		return nil, fmt.Errorf("the query needs the key of the documents (%s), or a column _id with their ids", strings.Join(view.ID.Names, ", "))
	}
	return l, nil
}

// respell gives the keys the texts that ids have.
func (l *layout) respell(values [][]byte) {
	for i, spelling := range l.view.ID.Spellings {
		if column := l.keys[i]; column >= 0 {
			values[column] = spelling.Of(values[column])
		}
	}
}

// idOf returns the id of a row's document.
func (l *layout) idOf(values [][]byte) (string, error) {
	if l.id >= 0 {
		if len(values[l.id]) == 0 {
			return "", errors.New("a row has a null or empty _id; in the id of a group, null is %N and the empty text is %E")
		}
		return string(values[l.id]), nil
	}
	texts := make([][]byte, len(l.keys))
	for i, column := range l.keys {
		texts[i] = values[column]
	}
	id, ok := l.view.ID.ID(texts)
	if !ok {
		return "", fmt.Errorf("a row has null in its key (%s), which no document can have", strings.Join(l.view.ID.Names, ", "))
	}
	return id, nil
}

// appendDocument appends a row as JSON. Each value has the form that a column of its type has in documents.
func (l *layout) appendDocument(dst []byte, values [][]byte) []byte {
	dst = append(dst, '{')
	for i, m := range l.members {
		if i > 0 {
			dst = append(dst, ',')
		}
		if dst = append(dst, m.name...); values[m.column] == nil {
			dst = append(dst, "null"...)
		} else {
			dst = row.AppendJSON(dst, &l.columns[m.column].Type, values[m.column])
		}
	}
	return append(dst, '}')
}

// align returns a stored document without the fields that the query lacks. In a union, it adds the nulls that the row
// has for the fields of other branches. In a group, it respells the keys. What is no JSON object stays as it is, and
// so differs from the row.
func (l *layout) align(stored, want []byte) []byte {
	if len(l.withoutColumn) == 0 && !l.view.Union && !l.view.ID.Grouped || bytes.Equal(stored, want) {
		return stored
	}
	var members, wanted map[string]json.RawMessage
	if json.Unmarshal(stored, &members) != nil || members == nil || json.Unmarshal(want, &wanted) != nil {
		return stored
	}
	for _, name := range l.withoutColumn {
		delete(members, name)
	}
	for i, spelling := range l.view.ID.Spellings {
		var text *string
		if name := l.view.ID.Names[i]; json.Unmarshal(members[name], &text) == nil && text != nil {
			members[name] = row.AppendJSONString(nil, spelling.Of([]byte(*text)))
		}
	}
	for name, value := range wanted {
		if l.view.Union && members[name] == nil && string(value) == "null" {
			members[name] = value
		}
	}
	aligned, err := json.Marshal(members)
	if err != nil { // what was decoded from JSON can be encoded
		return stored
	}
	return aligned
}
