package keyform

import (
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/row"
)

// The types of results.
var (
	textType = row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}
	dateType = row.Type{OID: 1082, Mod: -1, Name: "date", Class: row.Date}
)

// Check returns the type of the form's values for a column of type t, or the reason why the form does not fit it.
// json, text and lower give text. day, month and year give a date, and hour gives the type of its column.
func (f Form) Check(t *row.Type) (row.Type, error) {
	result := *t
	if f.JSON {
		if t.Class != row.JSON {
			return row.Type{}, fmt.Errorf("json() takes json or jsonb, not %s", t.Name)
		}
		result = textType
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
	}
	if f.Text {
		if result.Class != row.Int && result.Class != row.UUID && result.Class != row.Enum {
			return row.Type{}, fmt.Errorf("text() takes an integer, a uuid or an enum, not %s", result.Name)
		}
		result = textType
	}
	if f.Lower {
		if err := checkString("lower", &result); err != nil {
			return row.Type{}, err
		}
		result = textType
	}
	switch {
	case f.Step > 0:
		return result, checkString("prefixes", &result)
	case f.Period != "":
		return f.checkPeriod(result)
	}
	return result, nil
}

func checkString(function string, t *row.Type) error {
	switch {
	case t.Class != row.String:
		return fmt.Errorf("%s() takes text, not %s", function, t.Name)
	case t.Name == "character" || t.Name == "bpchar":
		return fmt.Errorf("%s() takes text or varchar, not character(n), which is padded with blanks", function)
	}
	return nil
}

func (f Form) checkPeriod(t row.Type) (row.Type, error) {
	switch {
	case t.Class != row.Date && t.Class != row.Timestamp && t.Class != row.TimestampTZ:
		return row.Type{}, fmt.Errorf("%s() takes a date or a timestamp, not %s", f.Period, t.Name)
	case t.Class == row.Date && f.Period == hour:
		return row.Type{}, errors.New("hour() takes a timestamp, not a date")
	case t.Class != row.TimestampTZ && f.Zone != "":
		return row.Type{}, fmt.Errorf("%s() takes a zone only for timestamp with time zone, not for %s: leave out %s",
			f.Period, t.Name, f.Zone)
	case f.Period == hour:
		return t, nil
	}
	return dateType, nil
}
