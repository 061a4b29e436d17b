package views

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/lanternist/lanternist/internal/row"
)

// addition is one addition of an element, with the tag by which a removal refers to it.
type addition struct{ element, tag string }

// addWholeSets puts the elements of columns that contain a whole set into in. The form of the column determines how an
// element is removed:
//
//   - a JSON object has the tags of each element: {"vip": ["eu-7", "us-2"]}. The element is in the set
//     while one of them is not removed;
//   - an element of an array, of Postgres or of JSON, is its own tag: once removed, it stays removed.
//
// The removed column has the same forms, but only its tags count.
func (s *elementSet) addWholeSets(in map[string]bool, rows []instance) error {
	gone := map[string]bool{}
	if s.removed.slot >= 0 {
		for i := range rows {
			if err := addings(&rows[i], s.removed, func(a addition) { gone[a.tag] = true }); err != nil {
				return err
			}
		}
	}
	for i := range rows {
		err := addings(&rows[i], s.element, func(a addition) {
			if !gone[a.tag] {
				in[a.element] = true
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// addings calls add for each addition in a column of a row.
func addings(r *instance, c column, add func(addition)) error {
	v := c.of(r)
	if v.Kind != row.Text {
		return nil
	}
	if c.typ.Class == row.JSON {
		if err := jsonAddings(v.Text, add); err != nil {
			return fmt.Errorf("%w: set in column %s: %w", ErrEvaluate, r.object.slots[c.slot].name, err)
		}
		return nil
	}
	list, ok := row.AppendElements(nil, c.typ, v.Text)
	if !ok {
		return fmt.Errorf("%w: set in column %s: %q is not an array", ErrEvaluate, r.object.slots[c.slot].name, v.Text)
	}
	for _, e := range list {
		if e.Kind == row.Text {
			add(addition{string(e.Text), string(e.Text)})
		}
	}
	return nil
}

// jsonAddings calls add for each addition in a JSON text: for each tag of the members of an object, else for each
// element of a list.
func jsonAddings(text []byte, add func(addition)) error {
	if !startsWith(text, '{') {
		return eachText(text, func(element string) { add(addition{element, element}) })
	}
	var members map[string]json.RawMessage
	if err := json.Unmarshal(text, &members); err != nil {
		return err
	}
	for element, tags := range members {
		if err := eachText(tags, func(tag string) { add(addition{element, tag}) }); err != nil {
			return err
		}
	}
	return nil
}

// eachText calls visit for each element of a list, or for the value itself if it is not a list. Strings are passed
// without quotes, other values as compact JSON, and nulls are skipped.
func eachText(text json.RawMessage, visit func(string)) error {
	var list []json.RawMessage
	if !startsWith(text, '[') {
		list = append(list, text)
	} else if err := json.Unmarshal(text, &list); err != nil {
		return err
	}
	for _, v := range list {
		switch {
		case startsWith(v, 'n'):
		case startsWith(v, '"'):
			var s string
			if err := json.Unmarshal(v, &s); err != nil {
				return err
			}
			visit(s)
		default:
			var compact bytes.Buffer
			if err := json.Compact(&compact, v); err != nil {
				return err
			}
			visit(compact.String())
		}
	}
	return nil
}

func startsWith(text []byte, c byte) bool {
	text = bytes.TrimLeft(text, " \t\r\n")
	return len(text) > 0 && text[0] == c
}
