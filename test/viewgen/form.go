package viewgen

import (
	"fmt"
	"slices"
	"strings"
)

// term is a column, or a key form of it.
type term struct {
	text    string // in YAML
	sql     string // an array if several is true
	several bool
	column  *column
	kind    *kind    // of its values
	forms   []string // the functions that it has
}

// Kinds that only cases with key forms have.
var (
	// codeKind has texts that other values become, and some that are only similar to those.
	codeKind = &kind{name: "code", sql: "text", domain: "text", sorts: true, cel: celString,
		values: []string{"1", "1", "2", "01", "10", "a", "A", "ab", "abab", "aBé", "É", "sad", uuids[1], strings.ToUpper(uuids[1])},
		keys:   []string{"1", "2", "01", "a", "ab", "aba", "abab", "b"}}
	// caselessKind is citext that is joined.
	caselessKind = &kind{name: "login", sql: "citext", domain: "citext", sorts: true,
		values: []string{"a", "A", "A", "b", "B", "É", "é"}, keys: []string{"a", "A", "b", "B", "C"}}

	formKinds = []*kind{codeKind, codeKind, caselessKind, intsKind, wordsKind, jsonKind, timeKind, dateKind}
)

// lower returns the SQL for the lower case of a text. In the collation C, Postgres changes only ASCII letters.
func lower(sql string) string { return "lower(translate((" + sql + ")::text, 'É', 'é'))" }

// comparable returns SQL whose values are equal exactly if views treat those of the kind as equal.
func (k *kind) comparable(sql string) string {
	if k.sql == "citext" {
		return "lower((" + sql + ")::text)"
	}
	return sql
}

func plain(o *object, c *column) term {
	return term{text: c.name, sql: c.kind.comparable(o.alias + "." + c.name), column: c, kind: c.kind}
}

// apply returns a form of the term. sql gives the SQL for one value.
func (t term) apply(function string, result *kind, sql func(string) string, arguments ...string) term {
	t.text = function + "(" + strings.Join(append([]string{t.text}, arguments...), ", ") + ")"
	t.kind, t.forms = result, append(slices.Clone(t.forms), function)
	if t.several {
		t.sql = "ARRAY(SELECT " + sql("e") + " FROM unnest(" + t.sql + ") e)"
	} else {
		t.sql = sql(t.sql)
	}
	return t
}

func format(text string) func(string) string {
	return func(sql string) string { return fmt.Sprintf(text, sql) }
}

func (t term) asText() term { return t.apply("text", wordKind, format("(%s)::text")) }
func (t term) lower() term  { return t.apply("lower", wordKind, lower) }

func (t term) each(element *kind) term {
	t = t.apply("each", element, format("ARRAY(SELECT unnest(%s))"))
	t.several = true
	return t
}

func (t term) prefixes(step int) term {
	t = t.apply("prefixes", wordKind, func(sql string) string {
		return fmt.Sprintf("ARRAY(SELECT left(%s, n) FROM generate_series(%d, length(%[1]s), %[2]d) n)", sql, step)
	}, fmt.Sprint(step))
	t.several = true
	return t
}

// scalar returns the SQL for the text of a JSON value, which is null for an object or an array.
func scalar(sql string) string {
	return fmt.Sprintf("(CASE WHEN jsonb_typeof(%s) NOT IN ('object', 'array') THEN %[1]s #>> '{}' END)", sql)
}

func (t term) member(path ...string) term {
	return t.apply("json", wordKind, func(sql string) string { return scalar("(" + sql + " #> '{" + strings.Join(path, ",") + "}')") }, path...)
}

// elements returns the elements of the JSON array in a member.
func (t term) elements(member string) term {
	array := fmt.Sprintf("CASE WHEN jsonb_typeof(%s -> '%s') = 'array' THEN %[1]s -> '%[2]s' END", t.sql, member)
	t.sql = "ARRAY(SELECT " + scalar("e") + " FROM jsonb_array_elements(" + array + ") e)"
	t.text, t.kind, t.several, t.forms = "each(json("+t.text+", "+member+"))", wordKind, true, []string{"json", "each"}
	return t
}

// period returns the beginning of a period of a timestamptz. zone may be empty.
func (t term) period(period, zone string) term {
	arguments := []string{zone}
	if zone == "" {
		zone, arguments = "UTC", nil
	}
	if period == "hour" {
		return t.apply(period, timeKind, format("date_trunc('hour', %s, '"+zone+"')"), arguments...)
	}
	return t.apply(period, dateKind, format("date_trunc('"+period+"', %s AT TIME ZONE '"+zone+"')::date"), arguments...)
}

// forms returns some key forms of a column.
func (g *generator) forms(o *object, c *column) []term {
	t := plain(o, c)
	switch k := c.kind; {
	case c.formed:
	case k.domain == "int" || k == uuidKind || k == moodKind:
		return []term{t.asText()}
	case k == wordKind || k == codeKind:
		return []term{t.lower(), t.prefixes(g.between(1, 2)), t.lower().prefixes(1)}
	case k == bodyKind || k.sql == "citext":
		return []term{t.lower()}
	case k == intsKind:
		return []term{t.each(intKind), t.each(intKind), t.each(intKind).asText()}
	case k == wordsKind:
		return []term{t.each(wordKind), t.each(wordKind).lower()}
	case k == jsonKind:
		return []term{t.member("id"), t.member("by", "id").lower(), t.member("ids", pick(g, []string{"0", "-1"})), t.elements(pick(g, []string{"ids", "ids", "id"}))}
	case k == dateKind:
		period := pick(g, []string{"day", "month", "year"})
		return []term{t.apply(period, dateKind, format("date_trunc('"+period+"', %s::timestamp)::date"))}
	case k == timeKind:
		zone := pick(g, []string{"", "Europe/Berlin", "Europe/Berlin", "America/New_York", "Asia/Kolkata"})
		return []term{t.period("day", zone), t.period(pick(g, []string{"month", "year"}), zone), t.period("hour", zone)}
	}
	return nil
}

// terms returns the columns of an object that can be joined, and some forms.
func (g *generator) terms(o *object, several bool) (terms []term) {
	several = several && o.table.name != "" // the keys of a group, whose table has no name, take no such form
	for _, c := range o.table.columns {
		if c.kind.domain != "" {
			terms = append(terms, plain(o, c))
		}
		terms = append(terms, filter(g.forms(o, c), func(t term) bool { return several || !t.several })...)
	}
	return terms
}

// formPair draws a pair with a form on at least one side. It reports false if the drawn term has no partner.
func (g *generator) formPair(child, parent *object, several bool) (pair, bool) {
	sides := []*object{child, parent}
	side := g.IntN(2)
	formed := pick(g, filter(g.terms(sides[side], several), func(t term) bool {
		return len(t.forms) > 0 && (t.forms[0] != "text" || g.chance(30)) // every table has integers
	}))
	if formed.column == nil {
		return pair{}, false
	}
	other := pick(g, filter(g.terms(sides[1-side], several && !formed.several), func(t term) bool { return t.kind.domain == formed.kind.domain }))
	if side == 0 {
		return pair{formed, other}, other.column != nil
	}
	return pair{other, formed}, other.column != nil
}

// useTerm records that a view uses a term in a place.
func (g *generator) useTerm(o *object, t term, place string) {
	g.use(o.table, t.column)
	for _, form := range t.forms {
		g.count("form: " + form + " " + place)
	}
	if t.kind == caselessKind {
		g.count("form: citext " + place)
	}
}
