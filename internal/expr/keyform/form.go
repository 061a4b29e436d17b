// Package keyform has the functions that views apply to columns before they join or group by them, such as
// lower(email) and each(tag_ids).
//
// A Form is data, so the mirror stores it in the declaration of an index, and maintains the index before any view is
// compiled. A form cannot fail, and depends only on the text of a value and on its Rules. A text that does not fit
// gives no value, as a null does. The mirror and the views use the same code, so both find the same rows.
package keyform

import (
	"cmp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/lanternist/lanternist/row"
)

// Form is a function of one column. Its steps apply in the order of the fields. The zero Form gives the value itself.
// The JSON form is stored in the mirror.
type Form struct {
	JSON     bool   `json:"json,omitempty"`     // json(c, member, …)
	Path     string `json:"path,omitempty"`     // the members of json, each followed by a zero byte
	Elements bool   `json:"elements,omitempty"` // each(c)
	Text     bool   `json:"-"`                  // text(c), which changes only the type
	Lower    bool   `json:"lower,omitempty"`    // lower(c)
	Step     int    `json:"step,omitempty"`     // prefixes(c, Step)
	Period   string `json:"period,omitempty"`   // "hour", "day", "month" or "year"
	Zone     string `json:"zone,omitempty"`     // of Period; "" is UTC
}

// Untyped returns the form without text(), which gives the same texts.
func (f Form) Untyped() Form {
	f.Text = false
	return f
}

// Plain reports whether the form leaves the text of a value as it is.
func (f Form) Plain() bool { return f.Untyped() == Form{} }

// Several reports whether the form can give more than one value.
func (f Form) Several() bool { return f.Elements || f.Step > 0 }

// Compare orders forms. It returns 0 if they differ at most in text().
func (f Form) Compare(other Form) int {
	if f.Untyped() == other.Untyped() {
		return 0
	}
	return cmp.Compare(f.Untyped().Format("c"), other.Untyped().Format("c"))
}

// Rules identifies the tables outside of this package that the values depend on: the version of Unicode, or the rules
// of the time zone. It returns "" if the form uses neither. A change of the rules invalidates computed values.
func (f Form) Rules() string {
	switch {
	case f.Lower:
		return "Unicode " + unicode.Version
	case f.Zone != "":
		return f.Zone + " " + zoneRules(f.Zone)
	}
	return ""
}

// Format returns the form of a column as Parse reads it. For the zero Form, it returns the name as it is.
func (f Form) Format(column string) string {
	if f == (Form{}) {
		return column
	}
	text := quote(column)
	call := func(name string, arguments ...string) {
		text = name + "(" + text
		for _, a := range arguments {
			if name == "json" && isPath(a) {
				text += ", " + alwaysQuote(a)
			} else {
				text += ", " + quote(a)
			}
		}
		text += ")"
	}
	if f.JSON {
		members := strings.Split(f.Path, "\x00")
		call("json", members[:len(members)-1]...)
	}
	if f.Elements {
		call("each")
	}
	if f.Text {
		call("text")
	}
	if f.Lower {
		call("lower")
	}
	switch {
	case f.Step > 0:
		call("prefixes", strconv.Itoa(f.Step))
	case f.Zone != "":
		call(f.Period, f.Zone)
	case f.Period != "":
		call(f.Period)
	}
	return text
}

// Append appends the value of a form that is not Several, in Postgres text form. It returns dst unchanged and false if
// the value is null.
func (f Form) Append(dst, text []byte) ([]byte, bool) {
	if f.JSON {
		var ok bool
		if text, ok = jsonScalar(jsonAt(text, f.Path)); !ok {
			return dst, false
		}
	}
	return f.appendScalar(dst, text)
}

// appendScalar applies the steps after json and each, except for prefixes.
func (f Form) appendScalar(dst, text []byte) ([]byte, bool) {
	switch {
	case f.Lower:
		return appendLower(dst, text), true
	case f.Period != "":
		return appendPeriod(dst, text, f.Period, f.Zone)
	}
	return append(dst, text...), true
}

// Each calls visit with each value that is not null, in order, until visit returns false. A value can come more than
// once, and is valid only during the call.
func (f Form) Each(text []byte, visit func(value []byte) bool) {
	if f.Elements {
		f.eachElement(text, visit)
		return
	}
	value, ok := f.Append(nil, text)
	switch {
	case !ok:
	case f.Step == 0:
		visit(value)
	default:
		for end, characters := 0, 1; end < len(value); characters++ {
			_, size := utf8.DecodeRune(value[end:])
			if end += size; characters%f.Step == 0 && !visit(value[:end:end]) {
				return
			}
		}
	}
}

// anyArray is the type that arrays are read as. All types that can be joined separate their elements by commas.
var anyArray = row.Type{Class: row.Array, Elem: &textType}

func (f Form) eachElement(text []byte, visit func(value []byte) bool) {
	var value []byte
	element := func(text []byte) (more bool) {
		var ok bool
		value, ok = f.appendScalar(value[:0], text)
		return !ok || visit(value)
	}
	if f.JSON {
		jsonElements(jsonAt(text, f.Path), func(raw []byte) bool {
			text, ok := jsonScalar(raw)
			return !ok || element(text)
		})
		return
	}
	elements, _ := row.AppendElements(nil, &anyArray, text) // what is no array has no elements
	for _, e := range elements {
		if e.IsText() && !element(e.Text) {
			return
		}
	}
}

// appendLower maps each character to its lower case. Bytes that are not UTF-8 stay as they are.
func appendLower(dst, text []byte) []byte {
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		if lower := unicode.ToLower(r); lower != r {
			dst = utf8.AppendRune(dst, lower)
		} else {
			dst = append(dst, text[:size]...)
		}
		text = text[size:]
	}
	return dst
}
