// Package keyform has the functions that views apply to columns before they join or group by them, such as
// lower(email) and each(tag_ids).
//
// A Form is data, so the mirror stores it in the declaration of an index, and maintains the index before any view is
// compiled. A form cannot fail, and depends only on the text of a value and on its Rules. A text that does not fit
// gives no value, as a null does. The mirror and the views use the same code, so both find the same rows.
package keyform

import (
	"bytes"
	"cmp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// Form is a function of one column. Its steps apply in the order of the fields. The zero Form gives the value itself.
// The JSON form is stored in the mirror.
type Form struct {
	JSON     bool   `json:"json,omitempty"`     // json(c, member, …)
	Path     string `json:"path,omitempty"`     // the members of json, each followed by a zero byte
	Elements bool   `json:"elements,omitempty"` // each(c)
	Text     bool   `json:"-"`                  // text(c), which changes only the type
	Trim     bool   `json:"trim,omitempty"`     // character(n) becomes text, without its padding; see For
	Lower    bool   `json:"lower,omitempty"`    // lower(c)
	Step     int    `json:"step,omitempty"`     // prefixes(c, Step)
	Period   string `json:"period,omitempty"`   // "hour", "day", "week", "month", "quarter" or "year"
	Zone     string `json:"zone,omitempty"`     // of Period; "" is UTC
	FromUTC  bool   `json:"from_utc,omitempty"` // Zone applies to a timestamp without a zone, which holds UTC; see For

	// Casing is that of Lower; see For.
	Casing sqlvalue.Casing `json:"casing,omitempty"`
	// Equal gives equal values the same text. A definition cannot write it; see Comparing.
	Equal sqlvalue.Equality `json:"equal,omitempty"`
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

// Comparing returns the form followed by the steps Trim, Lower and Equal of another one.
func (f Form) Comparing(by Form) Form {
	if by.Lower {
		f.Casing = by.Casing
	}
	f.Trim, f.Lower, f.Equal = f.Trim || by.Trim, f.Lower || by.Lower, cmp.Or(by.Equal, f.Equal)
	if f.Lower && string(f.Equal.Append(nil, []byte("A"))) == "a" {
		f.Lower, f.Casing = false, sqlvalue.SimpleCasing // the collation ignores case, and knows more of it
	}
	return f
}

// Then returns the form that applies next to the values of f. It reports false if there is no such form.
func (f Form) Then(next Form) (Form, bool) {
	if f.Plain() {
		return next, true
	}
	onlyCompares := next.Untyped() == Form{Trim: next.Trim, Lower: next.Lower, Casing: next.Casing, Equal: next.Equal}
	oneCasing := !f.Lower || !next.Lower || f.Casing == next.Casing || f.Casing == sqlvalue.ASCIICasing && next.Casing == sqlvalue.SimpleCasing
	return f.Comparing(next), onlyCompares && oneCasing
}

// Compare orders forms. It returns 0 if they differ at most in text().
func (f Form) Compare(other Form) int {
	if f.Untyped() == other.Untyped() {
		return 0
	}
	return cmp.Compare(f.Untyped().Describe("c"), other.Untyped().Describe("c"))
}

// Rules identifies the tables outside of this package that the values depend on: those of Unicode or of a collation, or
// the rules of the time zone. It returns "" if the form uses none. A change of the rules invalidates computed values.
func (f Form) Rules() string {
	switch {
	case f.Equal.Rules() != "": // they include the version of Unicode
		return f.Equal.Rules()
	case f.Lower:
		return sqlvalue.Lower.Rules()
	case f.Zone != "":
		return f.Zone + " " + zoneRules(f.Zone)
	}
	return ""
}

// Describe is like Format, but also names the steps that follow from types. Different forms have different descriptions.
func (f Form) Describe(column string) string {
	text := f.Format(column)
	if f.Trim {
		text += " without padding"
	}
	if f.Casing != sqlvalue.SimpleCasing {
		text += " with casing " + string(f.Casing)
	}
	if f.FromUTC {
		text += " from UTC"
	}
	if f.Equal != sqlvalue.Same {
		text += " by " + string(f.Equal)
	}
	return text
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
	if f.Trim {
		text = bytes.TrimRight(text, " ")
	}
	switch {
	case f.Period != "":
		return f.appendPeriod(dst, text)
	case !f.Lower:
		return f.Equal.Append(dst, text), true
	case f.Equal == sqlvalue.Same:
		return f.Casing.AppendLower(dst, text), true
	}
	return f.Equal.Append(dst, f.Casing.AppendLower(nil, text)), true
}

// Each calls visit with each value that is not null, in order, until visit returns false. A value can come more than
// once, and is valid only during the call.
func (f Form) Each(text []byte, visit func(value []byte) bool) {
	switch {
	case f.Elements:
		f.eachElement(text, visit)
	case f.Step > 0:
		f.eachPrefix(text, visit)
	default:
		if value, ok := f.Append(nil, text); ok {
			visit(value)
		}
	}
}

func (f Form) eachPrefix(text []byte, visit func(value []byte) bool) {
	whole := f
	whole.Equal = sqlvalue.Same         // it can change the number of characters, so it applies to each prefix
	value, _ := whole.Append(nil, text) // null has no prefixes
	for end, characters := 0, 1; end < len(value); characters++ {
		_, size := utf8.DecodeRune(value[end:])
		if end += size; characters%f.Step != 0 {
			continue
		}
		prefix := value[:end:end]
		if f.Equal != sqlvalue.Same {
			prefix = f.Equal.Append(nil, prefix)
		}
		if !visit(prefix) {
			return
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
	if row.VisitElements(&anyArray, text, func(row.Value) bool { return true }) { // what is no array has no elements
		row.VisitElements(&anyArray, text, func(e row.Value) bool { return !e.IsText() || element(e.Text) })
	}
}
