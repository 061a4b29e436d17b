package migrationgen

import (
	"fmt"
	"strconv"
	"strings"
)

// value returns SQL for one of a few values of the type, or null. n is SQL for an integer that chooses it.
func (s *sqlType) value(n string) string {
	few := fmt.Sprintf("nullif((%s) %% 7, 6)", n)
	switch s.family {
	case decimals:
		return few + " + 0.25"
	case words:
		return "'v' || " + few + " % 3"
	case times:
		return "(date '2026-01-01' + " + few + ")::" + s.name
	case labels:
		return fmt.Sprintf("(ARRAY[%s])[1 + (%s) %% 2]::%s", quoted(s.labels[:2]), n, s.name)
	default:
		return few
	}
}

// changed returns SQL for another value than the one in a column.
func (c *column) changed() string {
	switch c.sqlType.family {
	case words:
		return "translate(" + c.name + ", '012', '120')"
	case times:
		return c.name + " + interval '1 hour'"
	case labels:
		return c.sqlType.value("length(" + c.name + "::text)")
	default:
		return c.name + " + 1"
	}
}

// value returns SQL for the value of a column in the row with a number. salt varies it.
func (t *table) value(c *column, number string, salt int) string {
	n := fmt.Sprintf("%s + %d", number, salt)
	switch t.role(c) {
	case "id":
		return number
	case "code":
		return "'c' || " + number
	case "day":
		return fmt.Sprintf("%s / %d", number, rowsPerDay)
	case "secret":
		return fmt.Sprintf("'%s' || %s", Secret, n)
	case "body": // some are TOASTed
		return fmt.Sprintf("repeat(%s || ' ', CASE %s %% 4 WHEN 1 THEN 800 ELSE 1 END)", c.sqlType.value(n), number)
	}
	return c.sqlType.value(n)
}

// insert returns a statement that inserts the missing rows in a range of numbers into a table like t.
func (t *table) insert(into string, low, high, salt int) string {
	values := texts(t.columns, func(c *column) string { salt++; return t.value(c, "n", salt) })
	return fmt.Sprintf("INSERT INTO %s (%s) SELECT %s FROM generate_series(%d, %d) n WHERE %s",
		into, columnNames(t.columns), strings.Join(values, ", "), low, high, t.vacant(into, "n"))
}

// vacant returns the condition that a table like t can take a row with a number.
func (t *table) vacant(name, number string) string {
	sql := fmt.Sprintf("'c' || %s NOT IN (SELECT code FROM %s)", number, name)
	if t.partitions != nil {
		sql += fmt.Sprintf(" AND %s / %d IN (%s)", number, rowsPerDay, strings.Join(texts(t.days(), strconv.Itoa), ", "))
	}
	return sql
}

// write adds some changes of rows to the open transaction.
func (m *model) write(t *table) {
	for range 1 + m.rows.IntN(3) {
		old, other, salt := m.rows.IntN(10), m.rows.IntN(rowNumbers), m.rows.IntN(50)
		switch b, n := pick(m.rows, t.bindings...), m.rows.IntN(10); {
		case n < 3 || b.column == nil:
			m.add("%s", t.insert(t.String(), other, other+1, salt))
		case n < 5:
			m.add("DELETE FROM %s WHERE code = 'c%d'", t, old)
		case b.identifies:
			number := strconv.Itoa(other)
			set := texts(t.identifying(), func(c *column) string { return c.name + " = " + t.value(c, number, 0) })
			m.add("UPDATE %s SET %s WHERE code = 'c%d' AND %s", t, strings.Join(set, ", "), old, t.vacant(t.String(), number))
		default:
			m.add("UPDATE %s SET %s = %s WHERE code IN ('c%d', 'c%d')",
				t, b.column.name, t.value(b.column, numberSQL, salt), old, other)
		}
	}
}

// identifying returns the columns whose values follow from the row's number.
func (t *table) identifying() []*column {
	return filter(t.columns, func(c *column) bool { return t.role(c) != "" && t.binding(t.role(c)).identifies })
}

// fill writes a column of all rows.
func (m *model) fill(t *table, c *column) {
	m.exec(t, "UPDATE %s SET %s = %s", t, c.name, t.value(c, numberSQL, m.serial))
}
