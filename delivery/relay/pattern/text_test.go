package pattern

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// Compile returns the pattern that a JSON text describes. If the text is not a valid pattern, the error lists all
// problems, each on a line with the place in the pattern and the correction.
func Compile(text []byte) (*Pattern, error) {
	tree, err := readText(text)
	if err != nil {
		return nil, err
	}
	return compile(tree)
}

// Paths returns the fields that the pattern compares, in its order: "detail.total".
func (p *Pattern) Paths() []string {
	var paths []string
	p.root.each(func(c *condition) {
		if !slices.Contains(paths, c.path) {
			paths = append(paths, c.path)
		}
	})
	return paths
}

// readText returns the tree of a JSON text.
func readText(text []byte) (any, error) {
	if len(text) > TextMax {
		return nil, errSize
	}
	var syntax *json.SyntaxError
	if err := json.Unmarshal(text, new(json.RawMessage)); errors.As(err, &syntax) {
		before := text[:min(max(int(syntax.Offset)-1, 0), len(text))]
		line := 1 + bytes.Count(before, []byte("\n"))
		column := len(before) - bytes.LastIndexByte(before, '\n')
		return nil, fmt.Errorf("the pattern is not JSON: line %d, column %d: %w", line, column, err)
	} else if err != nil {
		return nil, fmt.Errorf("the pattern is not JSON: %w", err)
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return nextValue(d)
}

// nextValue reads one value. The text is valid JSON.
func nextValue(d *json.Decoder) (any, error) {
	token, err := d.Token()
	if err != nil {
		return nil, err
	}
	switch token {
	case json.Delim('{'):
		o := object{}
		for d.More() {
			name, err := d.Token()
			if err != nil {
				return nil, err
			}
			value, err := nextValue(d)
			if err != nil {
				return nil, err
			}
			o = append(o, member{name: name.(string), value: value})
		}
		_, err = d.Token()
		return o, err
	case json.Delim('['):
		list := []any{}
		for d.More() {
			value, err := nextValue(d)
			if err != nil {
				return nil, err
			}
			list = append(list, value)
		}
		_, err = d.Token()
		return list, err
	}
	return token, nil
}
