package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/views/query"
)

// groupBytesMax limits the keys and statistics that one search reads. A text in Postgres can have any length.
const groupBytesMax = 32 << 20

// grouping is a query.PlannedGrouping, translated to columns.
type grouping struct {
	*query.PlannedGrouping
	record      *record
	keys, stats []*column
	braces      condition // selects the elements of Nest
}

func (r *record) groupingOf(p *query.Plan) *grouping {
	g := p.Grouping
	if g == nil {
		return nil
	}
	return &grouping{g, r, r.columnsOf(g.KeyFields), r.columnsOf(g.StatFields), r.bracesOf(p, g.Nest)}
}

// sources returns the columns of the table t that the groups read.
func (g *grouping) sources() (list []string) {
	for _, c := range slices.Concat(g.keys, g.stats) {
		list = append(list, c.source())
	}
	if g.Nest != "" {
		list = append(list, "t._doc", "t._packed")
	}
	return list
}

// sql returns the part of a search statement that has the groups. Each row has the keys, and then count, minimum, maximum
// and sum of each statistic.
//
// The elements of a nested list are first added up within each document. So a document is one row of each of its groups.
func (g *grouping) sql(st *statement, base matches) (string, error) {
	documents := &groupedRows{st: st, matches: base, each: func(c *column) (string, string) { return c.each(st) }}
	elements, err := g.elements(st)
	if err != nil {
		return "", fmt.Errorf("%w: filter: %w", query.ErrBadQuery, err)
	}
	var keys, columns, values []string
	add := func(expression, typ string) {
		columns = append(columns, expression)
		values = append(values, sendable(fmt.Sprintf("g.c%d", len(columns)), typ))
	}
	for i, c := range g.keys {
		var key string
		if c.Nest == "" {
			key = documents.key(c, g.Keys[i])
		} else {
			key = elements.export(elements.key(c, g.Keys[i]))
		}
		add(key, keyType(c, g.Keys[i]))
		keys = append(keys, strconv.Itoa(i+1))
	}
	byElement := len(elements.exported)
	stats := make([][4]string, len(g.stats))
	for i, c := range g.stats {
		if c.Nest == "" {
			stats[i] = documents.aggregates(c)
		} else {
			part := elements.aggregates(c)
			stats[i] = combine([4]string{elements.export(part[0]), elements.export(part[1]), elements.export(part[2]), elements.export(part[3])})
		}
		for j, typ := range [4]string{sqlBigint, c.summedType(), c.summedType(), sqlNumeric} {
			add(stats[i][j], typ)
		}
	}
	if g.Nest != "" {
		documents.from += fmt.Sprintf(" CROSS JOIN LATERAL (SELECT %s FROM %s GROUP BY %s) AS x",
			selectList(elements.exported), elements.sql(), strings.Join(append(keys[:byElement:byElement], "()"), ", "))
	}
	return fmt.Sprintf("SELECT %d, g.n, NULL, NULL, NULL, ARRAY[%s] FROM (SELECT %s, pg_catalog.count(*) AS n FROM %s GROUP BY %s %s) AS g",
		partGroups, strings.Join(values, ", "), selectList(columns), documents.sql(), strings.Join(keys, ", "), g.first(keys, stats)), nil
}

// selectList returns a select list whose columns are c1, c2 and so on.
func selectList(expressions []string) string {
	list := make([]string, len(expressions))
	for i, expression := range expressions {
		list[i] = fmt.Sprintf("%s AS c%d", expression, i+1)
	}
	return strings.Join(list, ", ")
}

// first returns the clauses that select the groups for query.PlannedGrouping.Collect.
func (g *grouping) first(keys []string, stats [][4]string) string {
	if g.NeedsAll() {
		return fmt.Sprintf("LIMIT %d", query.GroupsMax+1)
	}
	direction := " NULLS LAST"
	if g.Order.Descending {
		direction = " DESC NULLS LAST"
	}
	order := strings.Join(keys, ", ")
	switch g.Order.By {
	case query.ByKey:
		order = strings.Join(keys, direction+", ") + direction
	case query.ByCount:
		order = "n" + direction + ", " + order
	default:
		s := stats[g.Order.Stat]
		order = map[query.Measure]string{
			query.ByMin: s[1], query.ByMax: s[2], query.BySum: "COALESCE(" + s[3] + ", 0)", query.ByAvg: s[3] + " / " + s[0],
		}[g.Order.By] + direction + ", " + order
	}
	return fmt.Sprintf("ORDER BY %s LIMIT %d", order, g.Size+1)
}

// elements returns the selected elements of the nested list of the row t, if the groups have such a list.
func (g *grouping) elements(st *statement) (*groupedRows, error) {
	if g.Nest == "" {
		return &groupedRows{}, nil
	}
	found, element, err := g.braces.matchingElements(st, g.record)
	if g.braces.acceptsEmpty() && slices.ContainsFunc(g.keys, func(c *column) bool { return c.Nest != "" }) {
		found.from = fmt.Sprintf("(SELECT n.v FROM %s UNION ALL SELECT '{}' WHERE %s) AS n(v)", found.from, hasEmptyElement(st, g.Nest))
	}
	return &groupedRows{st: st, matches: found, each: func(c *column) (string, string) { return c.eachPacked(st, element) }}, err
}

// groupedRows are documents or elements, joined with the values of their lists.
type groupedRows struct {
	matches
	st       *statement
	each     func(c *column) (from, value string)
	joins    int
	exported []string // what the elements pass to their document
}

// join adds a subquery for each row, and returns its name.
func (r *groupedRows) join(subquery string) string {
	r.joins++
	r.from += fmt.Sprintf(" LEFT JOIN LATERAL (%s) AS j%d ON true", subquery, r.joins)
	return fmt.Sprintf("j%d", r.joins)
}

// export adds an expression to those of the elements, and returns its name in the document's row.
func (r *groupedRows) export(expression string) string {
	r.exported = append(r.exported, expression)
	return fmt.Sprintf("x.c%d", len(r.exported))
}

// key returns the expression of a key.
func (r *groupedRows) key(c *column, k query.GroupKey) string {
	if !c.many() {
		return periodOf(r.st, k, c.ordered("t."+quote(c.Name)))
	}
	from, value := r.each(c)
	if c.Type == sqlText && c.Nest == "" { // the texts of a whole list are distinct
		return r.join("SELECT "+value+" AS v FROM "+from) + ".v"
	}
	return r.join(fmt.Sprintf("SELECT DISTINCT %s AS v FROM %s WHERE %s", periodOf(r.st, k, c.ordered(value)), from, c.present(value))) + ".v"
}

// periodOf returns the beginning of the key's period: an hour as a time in UTC, and any other as a time in the zone.
// The zone of the session is UTC.
func periodOf(st *statement, k query.GroupKey, value string) string {
	switch {
	case k.Period == "":
		return value
	case k.Minutes() > 0:
		return fmt.Sprintf("pg_catalog.to_timestamp(pg_catalog.floor(EXTRACT(epoch FROM %s) / %d) * %[2]d)::timestamp", value, 60*k.Minutes())
	case k.Zone == "":
		return fmt.Sprintf("pg_catalog.date_trunc(%s, %s::timestamp)", literal(k.Period), value)
	case k.Period == query.Hour:
		return fmt.Sprintf("pg_catalog.date_trunc('hour', %s::timestamptz, %s)::timestamp", value, st.arg(presentZone(k.Zone)))
	}
	return fmt.Sprintf("pg_catalog.date_trunc(%s, %s::timestamptz AT TIME ZONE %s)", literal(k.Period), value, st.arg(presentZone(k.Zone)))
}

// presentZone returns the present name of a zone that browsers report by a former one. Many servers lack the former names.
func presentZone(name string) string { return cmp.Or(renamedZones[name], name) }

var renamedZones = map[string]string{
	"Africa/Asmera": "Africa/Asmara", "America/Buenos_Aires": "America/Argentina/Buenos_Aires", "America/Catamarca": "America/Argentina/Catamarca",
	"America/Coral_Harbour": "America/Atikokan", "America/Cordoba": "America/Argentina/Cordoba", "America/Godthab": "America/Nuuk",
	"America/Indianapolis": "America/Indiana/Indianapolis", "America/Jujuy": "America/Argentina/Jujuy", "Asia/Calcutta": "Asia/Kolkata",
	"America/Louisville": "America/Kentucky/Louisville", "America/Mendoza": "America/Argentina/Mendoza", "Asia/Katmandu": "Asia/Kathmandu",
	"Asia/Rangoon": "Asia/Yangon", "Asia/Saigon": "Asia/Ho_Chi_Minh", "Atlantic/Faeroe": "Atlantic/Faroe", "Europe/Kiev": "Europe/Kyiv",
	"Pacific/Enderbury": "Pacific/Kanton", "Pacific/Ponape": "Pacific/Pohnpei", "Pacific/Truk": "Pacific/Chuuk",
}

func keyType(c *column, k query.GroupKey) string {
	if k.Period != "" {
		return sqlTimestamp
	}
	return c.Type
}

// aggregates returns count, minimum, maximum and sum of a number.
func (r *groupedRows) aggregates(c *column) [4]string {
	if !c.many() {
		return aggregatesOf(c, "t."+quote(c.Name))
	}
	from, value := r.each(c)
	if c.distinct { // it has one value, in _packed
		return aggregatesOf(c, "(SELECT "+value+" FROM "+from+")")
	}
	part := aggregatesOf(c, value)
	name := r.join("SELECT " + selectList(part[:]) + " FROM " + from)
	return combine([4]string{name + ".c1", name + ".c2", name + ".c3", name + ".c4"})
}

func aggregatesOf(c *column, value string) (list [4]string) {
	summed := ""
	if c.hasNaN() { // a sum of doubles can overflow
		summed = "::numeric"
	}
	switch value = c.ordered(value); {
	case c.distinct:
		return [4]string{"pg_catalog.count(DISTINCT " + value + ")", "0", "0", "0"}
	case isTimeType(c.Type):
		value = "(EXTRACT(epoch FROM " + value + ")::numeric * 1000)"
	}
	for i, call := range [4]string{"count(" + value, "min(" + value, "max(" + value, "sum(" + value + summed} {
		list[i] = "pg_catalog." + call + ")"
	}
	return list
}

// summedType returns the type of the minimum and the maximum in aggregatesOf.
func (c *column) summedType() string {
	if c.distinct || isTimeType(c.Type) {
		return sqlNumeric
	}
	return c.Type
}

// combine returns the aggregates over rows that each have those of some values.
func combine(part [4]string) [4]string {
	return [4]string{
		"COALESCE(pg_catalog.sum(" + part[0] + "), 0)", "pg_catalog.min(" + part[1] + ")", "pg_catalog.max(" + part[2] + ")", "pg_catalog.sum(" + part[3] + ")",
	}
}

// read returns the group in a row of the answer.
func (g *grouping) read(row *searchRow) (query.GroupRow, error) {
	group := query.GroupRow{Count: row.n}
	for i, c := range g.keys {
		key, err := []byte("null"), error(nil)
		if text, typ := row.values[i], keyType(c, g.Keys[i]); text != nil {
			key, err = facetValue(*text, typ, func(t time.Time) []byte { return g.Keys[i].TimeValue(g.KeyFields[i], t) })
		}
		if err != nil {
			return group, fmt.Errorf("read group: %w", err)
		}
		group.Key = append(group.Key, key)
	}
	for i, c := range g.stats {
		values := row.values[len(g.keys)+4*i:]
		var err error
		stats := query.NewStats(g.StatFields[i])
		if stats.Count, err = strconv.ParseInt(*values[0], 10, 64); err == nil {
			err = readStats(&stats, c, values[1:])
		}
		if err != nil {
			return group, err
		}
		group.Stats = append(group.Stats, stats)
	}
	return group, nil
}
