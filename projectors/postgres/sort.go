package postgres

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views/query"
)

// sortKey is one key of the order. Documents without a value come last in either direction.
type sortKey struct {
	column     *column // nil: relevance
	id         bool    // the document's id, which makes the order total
	descending bool
	near       *query.Near // if it is set, the key is the distance of the column's place
	labels     []string    // if it is set, the key is the position of the column's value in it
	sqlOrder   string      // see query.PlannedSort.Ordering
}

// expression returns the SQL expression to sort by. For a list, that is the least value, or the greatest one in
// descending order.
func (k sortKey) expression(st *statement) string {
	switch {
	case k.id:
		return "t._id"
	case k.column == nil:
		return "t._score"
	case k.near != nil:
		return distance(st, k.column, k.near)
	case !k.column.many():
		return k.ordered(st, "t."+quote(k.column.Name))
	}
	from, value := k.column.each(st)
	direction := ""
	if k.descending {
		direction = " DESC"
	}
	return fmt.Sprintf("(SELECT %s FROM %s ORDER BY 1%s NULLS LAST LIMIT 1)", k.ordered(st, value), from, direction)
}

// ordered returns one value of the column as it is sorted.
func (k sortKey) ordered(st *statement, value string) string {
	if k.labels != nil {
		return rank(st, k.labels, value)
	}
	return k.column.ordered(value)
}

// argument returns a value of a cursor, to be compared with the expression.
func (k sortKey) argument(st *statement, value string) string {
	text := st.typed(value, k.sqlType())
	if k.sqlType() == sqlInet {
		return asIPv6(text)
	}
	return text
}

// sqlType returns the type of the expression.
func (k sortKey) sqlType() string {
	switch {
	case k.id:
		return sqlText
	case k.column == nil:
		return sqlReal
	case k.near != nil:
		return sqlFloat
	case k.labels != nil:
		return sqlInteger
	}
	return k.column.Type
}

// ordering names how the key's values are compared. A place in one ordering has no meaning in another.
func (k sortKey) ordering() string {
	switch {
	case k.sqlOrder != "":
		return k.sqlOrder
	case k.column != nil && k.column.Narrow:
		return k.column.Type + " as " + k.column.As
	case integerBits[k.sqlType()] > 0:
		return sqlBigint
	}
	return k.sqlType()
}

// nullable reports whether a document may have no value.
func (k sortKey) nullable() bool { return k.column != nil }

// keys returns the sort keys and, last, the id. The id has the direction of the first key, so that one index has the
// whole order.
func (q *request) keys() []sortKey {
	return append(slices.Clip(q.sorts), sortKey{id: true, descending: len(q.sorts) > 0 && q.sorts[0].column != nil && q.sorts[0].descending})
}

func order(st *statement, keys []sortKey) string {
	list := make([]string, len(keys))
	for i, key := range keys {
		list[i] = key.expression(st)
		if key.descending {
			list[i] += " DESC"
		}
		if key.nullable() {
			list[i] += " NULLS LAST"
		}
	}
	return strings.Join(list, ", ")
}

// sortsByIndex reports whether the search is sorted by a column in a way that an index can serve.
func (q *request) sortsByIndex() bool {
	if len(q.sorts) != 1 {
		return false
	}
	c := q.sorts[0].column
	return c != nil && !c.many() && !c.Narrow && c.Type != sqlInet && c != q.place && q.sorts[0].labels == nil
}

// page selects the ids of a page in their order, with the values that the next page begins after.
func (q *request) page(st *statement, base matches) string {
	keys := q.keys()
	values := make([]string, len(keys))
	for i, key := range keys {
		values[i] = sendable(key.expression(st), key.sqlType())
	}
	head := fmt.Sprintf("SELECT t._id, ARRAY[%s] AS after FROM ", strings.Join(values, ", "))
	selected := head + base.sql()
	limit := fmt.Sprintf(" LIMIT %d", q.query.Offset+q.query.Size+1)
	// An index has nulls at one end. So the documents with a value are read first, in the order of an index, and the
	// others only if the page has room. Postgres does not run parts with LIMIT in parallel, so they keep their order.
	if c := keys[0].column; q.sortsByIndex() {
		name, direction := "t."+quote(c.Name), ""
		if keys[0].descending {
			direction = " DESC"
		}
		byValue := fmt.Sprintf(" ORDER BY %s%s, t._id%[2]s", name, direction)
		valued := head + base.and(c.present(name)).and(q.afterValue(st, name, keys[0])).firstOfParts(name, byValue+limit) + byValue
		others := fmt.Sprintf("%s AND %s IS NULL AND %s ORDER BY t._id%s", selected, name, q.afterNull(st, keys), direction)
		selected = fmt.Sprintf("SELECT * FROM ((%s%s) UNION ALL (%s%[2]s)) AS both_parts%[2]s", valued, limit, others)
	} else {
		selected += " AND " + q.after(st, keys) + " ORDER BY " + order(st, keys) + limit
	}
	return fmt.Sprintf("SELECT chosen._id, chosen.after, pg_catalog.row_number() OVER () AS n FROM (%s) AS chosen OFFSET %d", selected, q.query.Offset)
}

// afterValue returns the condition that a document with a value comes after the cursor's place.
func (q *request) afterValue(st *statement, value string, key sortKey) string {
	switch {
	case q.from == nil:
		return "true"
	case q.from.After[0] == nil:
		return "false"
	}
	operator := ">"
	if key.descending {
		operator = "<"
	}
	return fmt.Sprintf("(%s, t._id) %s (%s, %s)", value, operator, key.argument(st, *q.from.After[0]), st.arg(*q.from.After[1]))
}

// afterNull returns the same condition for a document without a value.
func (q *request) afterNull(st *statement, keys []sortKey) string {
	if q.from == nil || q.from.After[0] != nil {
		return "true"
	}
	return q.beyond(st, keys[1], q.from.After[1])
}

// after returns the condition that a document comes after the cursor's place: a later first value, or the same and a
// later second one, and so on.
func (q *request) after(st *statement, keys []sortKey) string {
	if q.from == nil {
		return "true"
	}
	condition := "false"
	for i, key := range slices.Backward(keys) {
		value := q.from.After[i]
		same := key.expression(st)
		if value == nil {
			same += " IS NULL"
		} else {
			same += " = " + key.argument(st, *value)
		}
		condition = fmt.Sprintf("(%s OR %s AND %s)", q.beyond(st, key, value), same, condition)
	}
	return condition
}

// beyond returns the condition that one value comes after another.
func (q *request) beyond(st *statement, key sortKey, value *string) string {
	if value == nil {
		return "false" // nulls are last
	}
	operator := ">"
	if key.descending {
		operator = "<"
	}
	expression := key.expression(st)
	text := expression + " " + operator + " " + key.argument(st, *value)
	if key.nullable() {
		text = "(" + text + " OR " + expression + " IS NULL)"
	}
	return text
}
