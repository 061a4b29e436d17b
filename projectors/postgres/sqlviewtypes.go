package postgres

import "fmt"

// The collations of texts in the SQL view.
const (
	collationC       = `"C"`
	collationDefault = `"default"`
)

// valueType is the type of a column of the SQL view.
type valueType struct {
	element   string // SQL type of one value
	list      bool
	collation string // as SQL; "" if the type has none
}

func (t valueType) String() string {
	if t.list {
		return t.element + "[]"
	}
	return t.element
}

// cast returns an expression with the type and its collation.
func (t valueType) cast(value string) string {
	value = "(" + value + ")::" + t.String()
	if t.collation != "" {
		value += " COLLATE " + t.collation
	}
	return value
}

// integerBits has the size of each integer type.
var integerBits = map[string]int{sqlSmallint: 16, sqlInteger: 32, sqlBigint: 64}

// convert returns the expression that shows a value in a column of another type. It never fails: it is null for a value
// that the type cannot hold exactly.
func convert(value string, from, to valueType) string {
	switch {
	case from == to:
		return value
	case from.String() == to.String(): // only the collation differs
	case from.list && to.list:
		value = fmt.Sprintf("CASE WHEN %s IS NOT NULL THEN ARRAY(SELECT %s FROM unnest(%[1]s) AS element(v)) END",
			value, convertOne("element.v", from.element, to.element))
	case from.list:
		value = fmt.Sprintf("CASE WHEN cardinality(%s) = 1 THEN %s END", value, convertOne("("+value+")[1]", from.element, to.element))
	case to.list:
		value = fmt.Sprintf("CASE WHEN %s IS NOT NULL THEN ARRAY[%s] END", value, convertOne(value, from.element, to.element))
	default:
		value = convertOne(value, from.element, to.element)
	}
	return to.cast(value)
}

// convertOne is convert for one value. Times without a zone are in UTC.
func convertOne(value, from, to string) string {
	cast := func(value string) string { return "(" + value + ")::" + to }
	exact := func(back string) string { // back is the value after a conversion in both directions
		return fmt.Sprintf("CASE WHEN %s = %s THEN %s END", value, back, cast(value))
	}
	isNumber := func(typ string) bool { return integerBits[typ] > 0 || typ == sqlNumeric || typ == sqlFloat }
	switch {
	case from == to:
		return value
	case to == sqlText && from == sqlInet:
		return "abbrev(" + value + ")"
	case to == sqlText: // as in the document, whatever DateStyle the reader has
		return "(to_json(" + value + ") #>> '{}')"
	case from == sqlText && isNumber(to):
		return fmt.Sprintf(`CASE WHEN %s ~ '^-?[0-9]{1,100}([.][0-9]{1,100})?$' THEN %s END`, value, convertOne("("+value+")::numeric", sqlNumeric, to))
	case from == sqlText && to == sqlBool:
		return "CASE " + value + " WHEN 'true' THEN true WHEN 'false' THEN false END"
	case from == sqlFloat && isNumber(to): // a direct cast keeps only 15 digits
		return convertOne("("+value+")::text::numeric", sqlNumeric, to)
	case from == sqlNumeric && to == sqlFloat:
		return fmt.Sprintf("CASE WHEN abs(%s) BETWEEN 1e-307 AND 1e308 OR abs(%[1]s) IN (0, 'NaN', 'Infinity') THEN %s END",
			value, exact(convertOne(cast(value), sqlFloat, sqlNumeric)))
	case from == sqlBigint && to == sqlFloat:
		return exact(convertOne(cast(value), sqlFloat, sqlNumeric))
	case isNumber(from) && integerBits[to] > 0 && (from == sqlNumeric || integerBits[from] > integerBits[to]):
		most := uint64(1) << (integerBits[to] - 1)
		whole := ""
		if from == sqlNumeric {
			whole = fmt.Sprintf(" AND %s = trunc(%[1]s)", value)
		}
		return fmt.Sprintf("CASE WHEN %s BETWEEN -%d AND %d%s THEN %s END", value, most, most-1, whole, cast(value))
	case isNumber(from) && isNumber(to):
		return cast(value)
	case from == sqlTimestamp && to == sqlDate:
		return exact(cast(value) + "::timestamp")
	case from == sqlTimestampTZ && to == sqlDate:
		return convertOne("("+value+" AT TIME ZONE 'UTC')", sqlTimestamp, sqlDate)
	case from == sqlDate && isTimeType(to):
		return fmt.Sprintf("CASE WHEN %s < '294277-01-01' OR %[1]s = 'infinity' THEN %s END", value, convertOne("("+value+")::timestamp", sqlTimestamp, to))
	case isTimeType(from) && isTimeType(to):
		return cast(value + " AT TIME ZONE 'UTC'")
	}
	return cast("NULL")
}
