package views

import (
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
)

// Special parts of a group's id. Escaping a text never produces either of them.
const (
	nullPart  = "%N"
	emptyPart = "%E" // the only key is the empty text; sinks and URLs cannot have an empty id
)

// id returns the document id of a group: the escaped texts of its keys, joined with ":".
func (g *group) id(key []byte) string {
	values := appendGroupValues(make([]row.Value, 0, len(g.keys)), key)
	parts := make([]string, len(values))
	for i, v := range values {
		switch {
		case v.Kind == row.Null:
			parts[i] = nullPart
		case len(v.Text) == 0 && len(g.keys) == 1:
			parts[i] = emptyPart
		default:
			parts[i] = partEscaper.Replace(string(v.Text))
		}
	}
	return strings.Join(parts, ":")
}

// key is the inverse of id.
func (g *group) key(id string) ([]byte, error) {
	if strings.IndexByte(id, 0) >= 0 {
		return nil, fmt.Errorf("id %q has a zero byte", id)
	}
	if id == "" {
		return nil, fmt.Errorf("id is empty; in view %s, the empty text is %s and null is %s", g.view, emptyPart, nullPart)
	}
	parts := strings.Split(id, ":")
	if len(parts) != len(g.keys) {
		return nil, fmt.Errorf("id %q has %d parts, and view %s groups by %s; write a \":\" within a key as %%3A",
			id, len(parts), g.view, strings.Join(columnNames(g.schema), ", "))
	}
	var key []byte
	for _, part := range parts {
		switch {
		case part == nullPart:
			key = row.AppendNullPart(key)
		case part == emptyPart && len(parts) == 1:
			key = row.AppendPart(key, "")
		default:
			text, err := unescapePart(part)
			if err != nil {
				return nil, fmt.Errorf("id %q: %w", id, err)
			}
			key = row.AppendPart(key, text)
		}
	}
	return key, nil
}

// appendGroupValues appends the values of an encoded key in which parts may be null. Their texts share memory with key.
func appendGroupValues(dst []row.Value, key []byte) []row.Value {
	for {
		text, rest, found := row.CutPart(key)
		if !found {
			return dst
		}
		if row.IsNullPart(key) {
			dst = append(dst, row.Value{Kind: row.Null})
		} else {
			dst = append(dst, row.Value{Kind: row.Text, Text: text})
		}
		key = rest
	}
}
