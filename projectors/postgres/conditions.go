package postgres

import (
	"encoding/json"
	"fmt"
	"math/big"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/views/query"
)

// condition is one filter on a column, or a group.
type condition struct {
	query.Filter
	column       *column        // nil for a group
	periods      []query.Period // of a date
	alternatives [][]condition  // of a group
	numbers      *condition     // see query.PlannedFilter.Numbers
	numericTexts bool           // see query.NumericTextsFrom
}

// sql returns the condition on the table t.
func (c *condition) sql(s *statement, r *record) (string, error) {
	if c.IsGroup() {
		return c.groupSQL(s, r)
	}
	if c.numbers != nil {
		text, err := c.holdsWithNumbers(s, r)
		return c.signed(text), err
	}
	text, err := c.holds(s)
	if err != nil {
		return "", err
	}
	if c.Op == query.Contains && c.partSums() != nil {
		text += " AND t." + partsColumn(c.column.Name) + " @> " + s.list(c.partSums(), sqlInteger)
	}
	if c.Op == query.Exists && c.column.Type == sqlText && c.column != &ignoredColumn { // the column omits some texts
		text = "(" + text + ") OR t._ignored && ARRAY[" + s.arg(c.column.exactPath()) + "]"
	}
	return c.signed(text), nil
}

// holds returns the condition on the values that the column has.
func (c *condition) holds(s *statement) (string, error) {
	column, name := c.column, "t."+quote(c.column.Name)
	switch {
	case !column.many():
		return c.compare(s, name)
	case c.Op == query.In && column.As == asFlattened && column.Indexed:
		list := []string{"false"}
		for _, value := range c.possibleValues() {
			list = append(list, "t._packed @> "+column.containing(s, value))
		}
		return strings.Join(list, " OR "), nil
	case column.Packed || column.Narrow:
	case c.Op == query.Exists:
		return name + " IS NOT NULL", nil
	case c.Op == query.In && !isTimeType(column.Type) && column.Type != sqlInet:
		return name + " && " + s.list(c.possibleValues(), column.Type), nil
	}
	from, value := column.each(s)
	return c.compareAny(s, from, value)
}

// containing returns the object that _packed contains if the column has a value. It encodes a text itself, because
// Postgres would call jsonb_build_object for each row.
func (c *column) containing(s *statement, value string) string {
	if c.Type != sqlText {
		return fmt.Sprintf("pg_catalog.jsonb_build_object(%s, ARRAY[%s])", s.arg(c.packedKey()), s.typed(value, c.Type))
	}
	object, _ := json.Marshal(valueLists{c.packedKey(): {value}}) // texts
	return s.typed(string(object), "jsonb")
}

// compareAny returns the condition that one of several values meets the filter.
func (c *condition) compareAny(s *statement, from, value string) (string, error) {
	text, err := c.compare(s, value)
	return fmt.Sprintf("EXISTS (SELECT FROM %s WHERE %s)", from, text), err
}

// comparisons are the SQL operators.
var comparisons = map[query.Op]string{query.Gt: " > ", query.Gte: " >= ", query.Lt: " < ", query.Lte: " <= "}

// compare returns the condition on one value. The filter's values get the column's type, so that an index can be used.
func (c *condition) compare(s *statement, value string) (string, error) {
	typ := c.column.Type
	switch {
	case c.Op == query.Exists:
		return c.column.present(value), nil
	case c.Op == query.Contains:
		return c.contains(s, value), nil
	case isTimeType(typ):
		return c.compareTime(s, value), nil
	case typ == sqlInet:
		return c.compareAddress(s, value)
	case typ == sqlText && c.Op != query.In:
		return c.compareText(s, value), nil
	}
	text, err := c.comparePlain(s, value)
	if c.column.Narrow {
		text = c.column.present(value) + " AND (" + text + ")"
	}
	return text, err
}

// comparePlain compares numbers, and tests texts and booleans for equality.
func (c *condition) comparePlain(s *statement, value string) (string, error) {
	typ := c.column.Type
	switch {
	case c.column.Narrow && c.column.hasNaN():
		return c.compareWholePart(s, value), nil
	case c.Op == query.In:
		values := c.possibleValues()
		if len(values) == 1 {
			return value + " = " + s.typed(values[0], typ), nil
		}
		return value + " = ANY (" + s.list(values, typ) + ")", nil
	case c.column.bits() > 0:
		return c.compareInteger(s, value)
	}
	return value + comparisons[c.Op] + s.typed(c.Values[0], typ), nil
}

// compareWholePart compares a number without its fraction. The wider condition on the number itself is for an index.
func (c *condition) compareWholePart(s *statement, value string) string {
	forms := map[query.Op]string{
		query.In: "= %[2]s AND %[1]s BETWEEN %[2]s - 1 AND %[2]s + 1",
		query.Gt: "> %[2]s AND %[1]s >= %[2]s - 1", query.Gte: ">= %[2]s AND %[1]s >= %[2]s - 1",
		query.Lt: "< %[2]s AND %[1]s <= %[2]s + 1", query.Lte: "<= %[2]s AND %[1]s <= %[2]s + 1",
	}
	list := make([]string, len(c.Values))
	for i, text := range c.Values {
		list[i] = fmt.Sprintf("pg_catalog.trunc(%[1]s) "+forms[c.Op], value, s.typed(text, c.column.Type))
	}
	return strings.Join(list, " OR ")
}

// possibleValues returns those of the filter's values that the column can hold. No other is equal to a stored one.
func (c *condition) possibleValues() []string {
	values := make([]string, 0, len(c.Values))
	for _, value := range c.Values {
		if bits := c.column.bits(); bits > 0 {
			n, ok := new(big.Rat).SetString(value)
			if !ok {
				continue
			}
			value = n.RatString() // 2.0 is 2
			if _, err := strconv.ParseInt(value, 10, bits); err != nil {
				continue
			}
		}
		if isStorable(value) {
			values = append(values, value)
		}
	}
	return values
}

// compareText compares with a prefix or a bound. No stored text has U+0000, so a bound that has it lies directly after
// the text before this character.
func (c *condition) compareText(s *statement, value string) string {
	bound, _, hasNUL := strings.Cut(c.Values[0], "\x00")
	switch {
	case c.Op == query.Prefix && !isStorable(c.Values[0]):
		return "false"
	case c.Op == query.Prefix:
		return "pg_catalog.starts_with(" + value + ", " + s.arg(bound) + ")"
	case c.numericTexts:
		return fmt.Sprintf("%s%s%s AND %[1]s >= '%[4]s' AND %[1]s < '%[5]s'", value, comparisons[c.Op], s.arg(bound), query.NumericTextsFrom, query.NumericTextsTo)
	case hasNUL && c.Op == query.Gte:
		return value + " > " + s.arg(bound)
	case hasNUL && c.Op == query.Lt:
		return value + " <= " + s.arg(bound)
	}
	return value + comparisons[c.Op] + s.arg(bound)
}

// compareInteger compares with a bound, which may be any number.
func (c *condition) compareInteger(s *statement, value string) (string, error) {
	exact, ok := new(big.Rat).SetString(c.Values[0])
	if !ok {
		return "", fmt.Errorf("%q: %.64q is not a number", c.Field, c.Values[0])
	}
	bound := new(big.Int).Div(exact.Num(), exact.Denom()) // rounds down
	if !exact.IsInt() && (c.Op == query.Gte || c.Op == query.Lt) {
		bound.Add(bound, big.NewInt(1))
	}
	switch below := c.Op == query.Lt || c.Op == query.Lte; {
	case bound.IsInt64():
		return value + comparisons[c.Op] + s.typed(bound.String(), sqlBigint), nil
	case below == (bound.Sign() > 0):
		return value + " IS NOT NULL", nil
	}
	return "false", nil
}

// compareAddress compares with addresses, or finds those in a network. An IPv4 address is equal to its IPv6 form.
func (c *condition) compareAddress(s *statement, value string) (string, error) {
	var addresses, networks []string
	for _, text := range c.Values {
		network, ok := parseNetwork(text)
		if !ok || c.Op != query.In && strings.Contains(text, "/") {
			return "", fmt.Errorf("%q: %.64q is not an IP address", c.Field, text)
		}
		addr := netip.AddrFrom16(network.Addr().As16())
		if network.IsSingleIP() {
			addresses = append(addresses, addr.String(), addr.Unmap().String())
		} else {
			networks = append(networks, netip.PrefixFrom(addr, network.Bits()+addr.BitLen()-network.Addr().BitLen()).String())
		}
	}
	if c.Op != query.In {
		return asIPv6(value) + comparisons[c.Op] + s.typed(addresses[0], sqlInet), nil
	}
	var list []string
	if len(addresses) > 0 {
		list = append(list, value+" = ANY ("+s.list(addresses, sqlInet)+")")
	}
	if len(networks) > 0 {
		list = append(list, asIPv6(value)+" <<= ANY ("+s.list(networks, sqlInet)+")")
	}
	return strings.Join(list, " OR "), nil
}

func isTimeType(typ string) bool {
	return typ == sqlDate || typ == sqlTimestamp || typ == sqlTimestampTZ
}

// compareTime compares with the whole period that a value names: "<=2026-01" includes January.
func (c *condition) compareTime(s *statement, value string) string {
	bound := func(operator string, t time.Time) string {
		return value + operator + s.typed(sqlBound(t, c.column.Type), c.column.Type)
	}
	var list []string
	for _, p := range c.periods {
		switch c.Op {
		case query.Gt:
			list = append(list, bound(" >= ", p.To))
		case query.Gte:
			list = append(list, bound(" >= ", p.From))
		case query.Lt:
			list = append(list, bound(" < ", p.From))
		case query.Lte:
			list = append(list, bound(" < ", p.To))
		default:
			list = append(list, "("+bound(" >= ", p.From)+" AND "+bound(" < ", p.To)+")")
		}
	}
	return strings.Join(list, " OR ")
}
