package keyform

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
)

// Postgres has checked the JSON that these functions read. They do not check it again, and find nothing or something
// arbitrary in other texts.

const jsonSpace = " \t\r\n"

// jsonAt returns the value at a path, or nil. As for #> in Postgres, a member of an array is a position from 0, or from
// the end if it is negative. Of equal names in an object, the last one counts.
func jsonAt(text []byte, path string) []byte {
	text = bytes.Trim(text, jsonSpace)
	for path != "" && len(text) > 0 {
		var member string
		member, path, _ = strings.Cut(path, "\x00")
		if text[0] == '{' {
			text = jsonMember(text, member)
		} else {
			text = jsonElement(text, member)
		}
	}
	return text
}

func jsonMember(object []byte, member string) (found []byte) {
	for rest := object[1:]; ; {
		var name, value []byte
		if name, rest = cutJSON(rest); name == nil {
			return found
		}
		value, rest = cutJSON(rest)
		if text, ok := jsonScalar(name); ok && string(text) == member {
			found = value
		}
	}
}

func jsonElement(array []byte, member string) (found []byte) {
	at, err := strconv.Atoi(member)
	if err != nil {
		return nil
	}
	if at < 0 {
		jsonElements(array, func([]byte) bool { at++; return true })
	}
	jsonElements(array, func(element []byte) bool {
		if at == 0 {
			found = element
		}
		at--
		return at >= 0
	})
	return found
}

// jsonElements visits the elements of an array until visit returns false. Other values have none.
func jsonElements(array []byte, visit func(element []byte) bool) {
	if len(array) == 0 || array[0] != '[' {
		return
	}
	for element, rest := cutJSON(array[1:]); element != nil && visit(element); {
		element, rest = cutJSON(rest)
	}
}

// cutJSON returns the next name or value inside an object or array, and what follows it. It returns nil at the end.
func cutJSON(text []byte) (value, rest []byte) {
	text = bytes.TrimLeft(text, jsonSpace+",:")
	depth, quoted := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case quoted && c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '{' || c == '[':
			depth++
		case depth > 0 && (c == '}' || c == ']'):
			depth--
		case depth == 0 && strings.IndexByte(jsonSpace+",:}]", c) >= 0:
			if i == 0 {
				return nil, nil
			}
			return text[:i], text[i:]
		}
	}
	return nil, nil
}

// jsonScalar returns the text of a string, a number or a boolean. A string with a zero byte has none, because no text
// in Postgres can equal it.
func jsonScalar(value []byte) (text []byte, ok bool) {
	switch {
	case len(value) == 0 || value[0] == '{' || value[0] == '[' || string(value) == "null":
		return nil, false
	case value[0] != '"':
		return value, true
	case len(value) >= 2 && bytes.IndexByte(value, '\\') < 0:
		return value[1 : len(value)-1], true
	}
	var s string
	if json.Unmarshal(value, &s) != nil || strings.ContainsRune(s, 0) {
		return nil, false
	}
	return []byte(s), true
}
