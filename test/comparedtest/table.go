package comparedtest

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
)

// column is a column of the table things.
type column struct {
	name, declared string
	typ            row.Type
	stored         []string // literals of its rows
	asked          []string // further literals of filters
}

const types = `CREATE EXTENSION IF NOT EXISTS citext;
CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE TYPE priority AS ENUM ('low', 'normal', 'high', 'urgent');
CREATE DOMAIN email AS citext;
CREATE DOMAIN code AS char(4)`

var (
	long   = strings.Repeat("Lorem ipsum ", 200)
	names  = []string{"apple", "Apple", "Äpfel", "banana", "Banane", "eBook", "Éclair", "Émile", "emile", "Zebra", "a b", "10", "9", "", "B" + long, "c" + long}
	mails  = []string{"ann@x.org", "Ann@X.org", "ANN@X.ORG", "bob@x.org", "Carl@x.org", "Zoe@x.org", "b" + long, "B" + long}
	labels = []string{"low", "normal", "high", "urgent"}

	english  = row.Type{Name: "text", Class: row.String, Collation: row.Collation{Locale: "en", ICU: true}}
	priority = row.Type{Name: "public.priority", Class: row.Enum, Labels: strings.Join(labels, "\x00") + "\x00"}
	email    = row.Type{Name: "public.email", Base: "public.citext", Class: row.String}
	caseless = row.Type{Name: "text", Class: row.String, Collation: row.Collation{Locale: "und-u-ks-level2", ICU: true, Nondeterministic: true}}
)

var columns = []column{
	{"name", `text COLLATE "en-x-icu"`, english, names, []string{"b", "E", "f"}},
	{"plain", `text COLLATE "C"`, row.Type{Name: "text", Class: row.String}, names[:14], []string{"b"}},
	// The view does not know this collation, and has the order from its section alphabetical.
	{"title", `text COLLATE "sv-x-icu"`, row.Type{Name: "text", Class: row.String}, append(names[:14:14], "Åsna", "ärta", "Öl"), []string{"z"}},
	{"mail", `email COLLATE "C"`, email, mails, []string{"BOB@x.org", "C", "B" + long + "."}},
	{"login", "text COLLATE ci", caseless, append(names[:14:14], mails...), []string{"ÉMILE", "zebra", "B" + long + "."}},
	{"code", `code COLLATE "C"`, row.Type{Name: "public.code", Base: "character", Mod: 8, Class: row.String}, []string{"ab", "ab\t", "abc", "AB", "abcd"}, []string{"ab ", "ab      "}},
	{"priority", "priority", priority, labels, nil},
	{"lasts", "interval", row.Type{Name: "interval", Class: row.Interval}, []string{"1 day", "24 hours", "10 days", "7 days", "1 mon", "30 days", "-2 hours", "100 hours"}, []string{"1 week", "90 minutes"}},
	{"host", "inet", row.Type{Name: "inet", Class: row.Network}, []string{"10.0.0.9", "10.0.0.10", "9.1.1.1", "10.0.0.1/8", "::1", "2001:db8::a"}, []string{"10.0.0.9/32", "2001:DB8:0::A"}},
	{"opens", "time", row.Type{Name: "time without time zone", Class: row.Time}, []string{"9:00", "9:00:00.5", "17:30"}, []string{"10:00"}},
	{"calls", "timetz", row.Type{Name: "time with time zone", Class: row.Time}, []string{"9:00+02", "8:00+00", "7:00+00", "23:00-05"}, nil},
	{"uid", "uuid", row.Type{Name: "uuid", Class: row.UUID}, []string{"A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11", "b0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "10eebc999c0b4ef8bb6d6bb9bd380a11"}, nil},
	{"names", `text[] COLLATE "en-x-icu"`, arrayOf(english), names, []string{"b"}},
	{"mails", `email[] COLLATE "C"`, arrayOf(email), mails, []string{"BOB@x.org"}},
	{"priorities", "priority[]", arrayOf(priority), labels, nil},
}

func arrayOf(t row.Type) row.Type { return row.Type{Name: t.Name + "[]", Class: row.Array, Elem: &t} }

func quote(text string) string { return "'" + text + "'" }

func pick[T any](random *rand.Rand, choices []T) T { return choices[random.IntN(len(choices))] }

// literal returns a random value for a filter.
func (c *column) literal(random *rand.Rand) string {
	if len(c.asked) > 0 && random.IntN(3) == 0 {
		return pick(random, c.asked)
	}
	return pick(random, c.stored)
}

// value returns the SQL of a random value for a row.
func (c *column) value(random *rand.Rand) string {
	switch {
	case random.IntN(8) == 0:
		return "NULL"
	case c.typ.Class == row.Array:
		return fmt.Sprintf("ARRAY[%s, NULL, %s]::%s", quote(pick(random, c.stored)), quote(pick(random, c.stored)), strings.Fields(c.declared)[0])
	}
	return quote(pick(random, c.stored))
}

// holds returns the SQL condition that one of the column's values meets a comparison. It is never null.
func (c *column) holds(comparison string) string {
	value := "v"
	if c.typ.Element().Base == "public.citext" {
		value = "v::citext" // with a domain, Postgres would choose the operators of text
	}
	if c.typ.Class == row.Array {
		return fmt.Sprintf("EXISTS (SELECT FROM unnest(%s) AS v WHERE %s %s)", c.name, value, comparison)
	}
	return fmt.Sprintf("EXISTS (SELECT FROM (SELECT %s) AS e (v) WHERE %s %s)", c.name, value, comparison)
}

// sorted returns the SQL of a sort key.
func (c *column) sorted(direction string) string {
	if c.typ.Class == row.Array {
		return fmt.Sprintf("(SELECT v FROM unnest(%s) AS v ORDER BY v %s NULLS LAST LIMIT 1) %[2]s NULLS LAST", c.name, direction)
	}
	return c.name + " " + direction + " NULLS LAST"
}

// schema describes the table, with the given row.Type.Labels in its enums.
func schema(labels string) *row.Schema {
	table := &row.Schema{ID: 1, Version: 1, OID: 105, Namespace: "public", Name: "things", Key: []int{0}, Identity: 'd', Columns: []row.Column{
		{Name: "id", Type: row.Type{Name: "integer", Class: row.Int}}, {Name: "span", Type: row.Type{Name: "numrange", Class: row.Range}},
	}}
	for _, c := range columns {
		if c.typ.Class == row.Enum {
			c.typ.Labels = labels
		} else if c.typ.Element().Class == row.Enum {
			c.typ.Elem = new(*c.typ.Elem)
			c.typ.Elem.Labels = labels
		}
		table.Columns = append(table.Columns, row.Column{Name: c.name, Type: c.typ})
	}
	return table
}
