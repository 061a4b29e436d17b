package event

import (
	"bytes"
	"encoding/json/jsontext"
	"strings"
)

// KeyText returns the key as a person writes it: its values, joined by commas, such as "42" or "42,DE". It returns ""
// if there is no key.
func (e *Envelope) KeyText() string {
	members := jsontext.NewDecoder(bytes.NewBuffer(e.Key), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	if begin, err := members.ReadToken(); err != nil || begin.Kind() != '{' {
		return ""
	}
	var values []string
	for members.PeekKind() != '}' {
		if members.SkipValue() != nil { // the name
			return ""
		}
		value, err := members.ReadValue()
		if err != nil {
			return ""
		}
		if value.Kind() == '"' {
			value, _ = jsontext.AppendUnquote(nil, value) // it only reports invalid UTF-8, which it replaces
		}
		values = append(values, string(value))
	}
	return strings.Join(values, ",")
}
