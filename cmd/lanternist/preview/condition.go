package preview

import (
	"context"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// dialect is what conditions must know about a database.
type dialect struct {
	unicode bool // its encoding is UTF-8
	// equals has the qualified = of each type that has its own, by name. Those of extensions are not in the search path.
	equals map[string]string
}

func readDialect(ctx context.Context, conn *pgx.Conn) (dialect, error) {
	d := dialect{unicode: conn.PgConn().ParameterStatus("server_encoding") == "UTF8"}
	err := conn.QueryRow(ctx, `SELECT json_object_agg(format_type(t.oid, NULL), format('OPERATOR(%s.=)', o.oprnamespace::regnamespace))
		  FROM pg_operator o JOIN pg_type t ON t.oid = o.oprleft AND t.oid = o.oprright AND t.typnamespace = o.oprnamespace
		 WHERE o.oprname = '=' AND t.typtype = 'b' AND t.typowner = o.oprowner AND has_schema_privilege(o.oprnamespace, 'USAGE')`).Scan(&d.equals)
	return d, err
}

// where returns a condition that is true at least for the rows that have some encoded values, or "" if it knows none.
func (d dialect) where(ix *index, values []byte) (sql string, params [][]byte) {
	c := condition{dialect: d}
	var terms []string
	for i, at := range ix.columns {
		column, t, f := ix.table.quotedColumn(at), &ix.table.schema.Columns[at].Type, ix.forms[i]
		text, rest, _ := row.CutPart(values)
		switch isNull := row.IsNullPart(values); {
		case isNull && !f.JSON:
			terms = append(terms, column+" IS NULL")
		case !d.translates(t, f):
		case f.JSON:
			terms = append(terms, c.member(column, t, f, string(text), isNull))
		case f.Elements:
			terms = append(terms, c.element(column, t, f, string(text)))
		default:
			terms = append(terms, c.scalar(column, t, f, string(text)))
		}
		values = rest
	}
	return strings.Join(terms, " AND "), c.params
}

// translates reports whether a form of a column has a condition.
func (d dialect) translates(t *row.Type, f keyform.Form) bool {
	if f.Equal.Rules() == "" {
		return d.unicode || !f.Lower && f.Step == 0 && !f.JSON
	}
	// Texts are compared by a collation, which = uses only if it is the column's own.
	own, err := sqlvalue.EqualityOf(t)
	return err == nil && d.unicode && f == keyform.Form{Equal: own}
}

// condition collects the parameters of a WHERE. Its methods return SQL. In them, x is an expression of type t.
type condition struct {
	dialect
	params [][]byte
}

func (c *condition) param(text string) string {
	c.params = append(c.params, append([]byte{}, text...))
	return fmt.Sprintf("$%d", len(c.params))
}

var elementEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

func (c *condition) array(texts ...string) string {
	quoted := make([]string, len(texts))
	for i, text := range texts {
		quoted[i] = `"` + elementEscaper.Replace(text) + `"`
	}
	return c.param("{" + strings.Join(quoted, ",") + "}")
}

var textType = &row.Type{Name: "text", Class: row.String, Mod: -1}

// member is the condition for json().
func (c *condition) member(x string, t *row.Type, f keyform.Form, value string, isNull bool) (sql string) {
	members := strings.Split(f.Path, "\x00")
	path := c.array(members[:len(members)-1]...)
	at := x + " #> " + path
	kind := fmt.Sprintf("%s_typeof(%s)", t.BaseName(), at)
	switch {
	case isNull:
		sql = fmt.Sprintf("coalesce(%s, 'null') IN ('null', 'object', 'array')", kind)
	case f.Elements:
		sql = fmt.Sprintf("EXISTS (SELECT FROM %s_array_elements_text(CASE %s WHEN 'array' THEN %s END) e(v) WHERE %s)",
			t.BaseName(), kind, at, c.scalar("e.v", textType, f, value))
	default:
		sql = c.scalar("("+x+" #>> "+path+")", textType, f, value)
	}
	if t.BaseName() == "json" { // it can store escapes that its operators refuse
		return fmt.Sprintf(`CASE WHEN %s::text ~* %s THEN true ELSE %s END`, x, c.param(`\\u(0000|d[89a-f])`), sql)
	}
	return sql
}

// element is the condition for each() of an array.
func (c *condition) element(x string, t *row.Type, f keyform.Form, value string) string {
	e := t.Element()
	if f == (keyform.Form{Elements: true}) && e.Base == "" && !c.lacksEquals(e) {
		return x + " @> " + c.array(value)
	}
	return fmt.Sprintf("EXISTS (SELECT FROM unnest(%s) e(v) WHERE %s)", x, c.scalar("e.v", e, f, value))
}

// scalar is the condition for the steps of a form that follow json() and each().
func (c *condition) scalar(x string, t *row.Type, f keyform.Form, value string) string {
	switch {
	case f.Period != "":
		return c.period(x, f, value)
	case f.Casing != sqlvalue.SimpleCasing:
		return c.serversLower(x, t, f, value)
	case f.Step > 0 && !f.Lower && !t.Collation.Nondeterministic:
		return fmt.Sprintf("starts_with(%s::text, %s)", x, c.param(value))
	case f.Step > 0:
		x, t = fmt.Sprintf(`left(%s::text COLLATE "C", %d)`, x, utf8.RuneCountInString(value)), textType
	case f.Trim && !sqlvalue.IsPadded(t):
		x, t = fmt.Sprintf(`rtrim(%s::text COLLATE "C")`, x), textType
	}
	switch operator := c.equals[t.BaseName()]; {
	case f.Lower:
		return c.lower(x, t, value)
	case operator != "":
		return fmt.Sprintf("%s %s %s::%s", x, operator, c.param(value), unmodified(t.BaseName()))
	case c.lacksEquals(t):
		return fmt.Sprintf("concat(%s) = %s", x, c.param(value))
	}
	return x + " = " + c.param(value)
}

// unmodified returns the name of a type for a cast that does not cut a value.
func unmodified(name string) string {
	switch name {
	case "character":
		return "bpchar"
	case "bit":
		return `"bit"`
	}
	return name
}

// lacksEquals reports whether = may be unable to compare a type with a parameter.
func (d dialect) lacksEquals(t *row.Type) bool {
	if t.Class == row.Enum || t.Class == row.Range {
		return t.Base != ""
	}
	return d.equals[t.BaseName()] == "" && t.Class != row.Network && !sqlvalue.IsVarchar(t)
}

// maxOffset is more than the offset of any time zone.
const maxOffset = 16 * time.Hour

// period is the condition for the period that begins at value.
func (c *condition) period(x string, f keyform.Form, value string) string {
	layout := time.DateOnly
	if f.Period == "hour" {
		layout = time.DateTime
	}
	from, err := time.Parse(layout, strings.TrimSuffix(value, "+00"))
	if err != nil || from.Year() < 2 || from.Year() > 9997 { // also BC and infinity
		return fmt.Sprintf("(%s < '0003-01-01' OR %[1]s >= '9997-01-01')", x)
	}
	to := from.AddDate(1, 0, 0)
	switch f.Period {
	case "hour":
		to = from.Add(time.Hour)
	case "day":
		to = from.AddDate(0, 0, 1)
	case "week":
		to = from.AddDate(0, 0, 7)
	case "month":
		to = from.AddDate(0, 1, 0)
	case "quarter":
		to = from.AddDate(0, 3, 0)
	}
	if f.Zone != "" && f.Period != "hour" { // the value of an hour is in UTC
		from, to = from.Add(-maxOffset), to.Add(maxOffset)
	}
	return fmt.Sprintf("%s >= %s AND %[1]s < %[3]s", x, c.param(from.Format(time.DateTime)), c.param(to.Format(time.DateTime)))
}
