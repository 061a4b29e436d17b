package keyform

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// The types of results.
var (
	textType = row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}
	dateType = row.Type{OID: 1082, Mod: -1, Name: "date", Class: row.Date}
)

// For returns the form with the steps that follow from the type of its column.
func (f Form) For(t *row.Type) Form {
	f.Trim = (f.Text || f.Lower || f.Step > 0) && sqlvalue.IsPadded(t.Element())
	f.FromUTC = f.Zone != "" && t.Element().Class == row.Timestamp
	if f.Lower {
		f.Casing = sqlvalue.LowerCasing(t.Element())
	}
	return f
}

// Check returns the type of the form's values for a column of type t, or the reason why the form does not fit it.
// json, text, lower and prefixes give text. hour gives the type of its column, and the other periods give a date.
func (f Form) Check(t *row.Type) (row.Type, error) {
	result := *t
	if f.JSON {
		if t.Class != row.JSON {
			return row.Type{}, fmt.Errorf("json() takes json or jsonb, not %s", t.Name)
		}
		result = textOf(t)
	}
	if f.Elements && !f.JSON {
		switch {
		case t.Class == row.JSON:
			return row.Type{}, errors.New("each() takes an array; for a JSON array, write each(json(column))")
		case t.Class != row.Array || t.Elem == nil:
			return row.Type{}, fmt.Errorf("each() takes an array, not %s", t.Name)
		}
		if result = *t.Elem; result.Mod < 0 {
			result.Mod = t.Mod // the modifier of an array is that of its elements
		}
		result.Collation = cmp.Or(result.Collation, t.Collation)
	}
	if f.Text {
		if result.Class != row.Int && result.Class != row.UUID && result.Class != row.Enum && result.Class != row.String {
			return row.Type{}, fmt.Errorf("text() takes an integer, a uuid, an enum or a type of text, not %s", result.Name)
		}
		result = textOf(&result)
	}
	if f.Lower {
		if result.Class != row.String {
			return row.Type{}, fmt.Errorf("lower() takes text, not %s", result.Name)
		}
		result = textOf(&result)
	}
	switch {
	case f.Step > 0 && result.Class != row.String:
		return row.Type{}, fmt.Errorf("prefixes() takes text, not %s", result.Name)
	case f.Step > 0 && !sqlvalue.IsCaseless(&result): // the prefixes of a citext ignore case, too
		return textOf(&result), nil
	case f.Period != "":
		return f.checkPeriod(result)
	}
	return result, nil
}

// textOf returns the type of a value that was cast to text. It keeps its collation, as in SQL.
func textOf(t *row.Type) row.Type {
	text := textType
	text.Collation = t.Collation
	if !sqlvalue.IsCaseless(t) {
		text.Casing = t.Casing
	}
	return text
}

func (f Form) checkPeriod(t row.Type) (row.Type, error) {
	switch {
	case t.Class != row.Date && t.Class != row.Timestamp && t.Class != row.TimestampTZ:
		return row.Type{}, fmt.Errorf("%s() takes a date or a timestamp, not %s", f.Period, t.Name)
	case t.Class == row.Date && f.Period == hour:
		return row.Type{}, errors.New("hour() takes a timestamp, not a date")
	case t.Class == row.Date && f.Zone != "":
		return row.Type{}, fmt.Errorf("%s() takes a zone only for a timestamp, not for a date: leave out %s", f.Period, f.Zone)
	case f.Period == hour:
		return t, nil
	}
	return dateType, nil
}
