package valuetest_test

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// subject is a type, with the values that it is tried with.
type subject struct {
	sample
	name   string
	number int    // makes the names of its columns, tables and domain unique
	over   string // of a domain: the name of its base's subject
	// cel and sql compute the value from the column %s. cel is "" if the column is the value.
	cel, sql  string
	viewsOnly bool     // the result has a type of Postgres, which the JSON that a process reads has not
	asked     []string // for conditions and requests; the first askedAlways are asked in every run
	values    []string // of the rows from 2 on; row 1 has null
}

// askedAlways is the number of values whose refusals are recorded. Further values must only not give a wrong result.
const askedAlways = 4

// field is the name of the subject's value in documents. It is that of its column, unless the value is computed.
func (s *subject) field() string { return fmt.Sprint("v", s.number) }

func (s *subject) column() string {
	if s.cel != "" {
		return fmt.Sprint("c", s.number)
	}
	return s.field()
}

// columnType returns the type of the column, with its collation.
func (s *subject) columnType() string {
	if s.over != "" {
		return fmt.Sprint("domain", s.number)
	}
	return s.collated()
}

func (s *subject) collated() string {
	if s.collation != "" {
		return s.declared + " COLLATE " + s.collation
	}
	return s.declared
}

// definition declares the value as a field.
func (s *subject) definition() string {
	if s.cel == "" {
		return s.field() + ": "
	}
	return s.field() + ": {cel: " + yamlString(s.inCEL("row."+s.column())) + "}"
}

func (s *subject) inCEL(column string) string {
	return "(" + fmt.Sprintf(cmp.Or(s.cel, "%s"), column) + ")"
}

// inSQL returns the value of a column. It casts a domain to its base, because one over an enum has no operators.
func (s *subject) inSQL(column string) string {
	return "(" + fmt.Sprintf(cmp.Or(s.sql, "%s"), column) + ")::" + s.base
}

func (s *subject) sqlLiteral(v string) string { return sqlString(v) + "::" + s.base }

// constant is the SQL for a literal of CEL. In both languages, the number 0.1 is not a real.
func (s *subject) constant(v string) string {
	if s.base == "real" {
		return sqlString(v) + "::numeric"
	}
	return s.sqlLiteral(v)
}

// elementsInSQL returns the set of the elements of the value $a.
func (s *subject) elementsInSQL() string {
	if s.base == "hstore" {
		return "svals($a)"
	}
	return "unnest($a)"
}

// hasTexts reports whether the subject's values are or contain texts.
func (s *subject) hasTexts() bool {
	return slices.Contains([]string{"text", "varchar", "bpchar", "name", "citext", "pair", "ltree"}, strings.TrimSuffix(s.base, "[]"))
}

// isRecorded reports whether the subject's outcomes are recorded. They are not if most servers lack its extension.
func (s *subject) isRecorded() bool { return s.extension != "postgis" && s.extension != "vector" }

// newSubjects returns all subjects, each with values for a number of rows.
func newSubjects(t *testing.T, rows int, seed uint64) (all []*subject) {
	add := func(s subject) {
		s.number, s.base = len(all), cmp.Or(s.base, s.declared)
		s.values = s.fill(rows-1, seed)
		if s.asked == nil {
			s.asked = s.values[:min(len(s.values), len(s.edges)+2)]
			if s.random == nil {
				s.asked = s.edges
			}
		}
		all = append(all, &s)
	}
	documented := documentedTypes(t)
	for _, name := range documented {
		if len(samples[name]) == 0 {
			t.Errorf("docs/views/column-types.md has %s, but samples has no values for it", name)
		}
		for _, of := range samples[name] {
			of.declared = cmp.Or(of.declared, name)
			s := subject{sample: of}
			s.name = s.collated()
			add(s)
			add(subject{sample: of, name: "domain over " + s.name, over: s.name})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(samples)) {
		if !slices.Contains(documented, name) {
			t.Errorf("samples has %s, but docs/views/column-types.md does not", name)
		}
	}
	for _, c := range computed {
		c.column.base = c.base
		add(subject{sample: c.column, name: "computed " + c.name, cel: c.cel, sql: c.sql, asked: c.asked, viewsOnly: c.viewsOnly})
	}
	return all
}

// fill returns the edge cases, and then random values or repetitions.
func (s *subject) fill(n int, seed uint64) []string {
	name := fnv.New64a()
	name.Write([]byte(s.name))
	r := rand.New(rand.NewPCG(seed, name.Sum64()))
	values := slices.Clone(s.edges)
	for len(values) < n {
		if s.random != nil {
			values = append(values, s.random(r))
		} else {
			values = append(values, s.edges[r.IntN(len(s.edges))])
		}
	}
	return values
}

// typeName matches the names of types, and the words that stand for further types.
var typeName = regexp.MustCompile("`([^`]+)`|(multiranges|ranges of your own)")

// documentedTypes returns the names in the first column of the table of all types.
func documentedTypes(t *testing.T) (names []string) {
	page, err := os.ReadFile("../../docs/views/column-types.md")
	must(t, err)
	_, table, _ := strings.Cut(string(page), "\n| Postgres |")
	table, _, _ = strings.Cut(table, "\n\n")
	lines := strings.Split(table, "\n")
	if len(lines) < 3 {
		t.Fatal("docs/views/column-types.md has no table whose first column is Postgres")
	}
	for _, line := range lines[2:] {
		cell := strings.TrimSpace(strings.Split(line, "|")[1])
		found := typeName.FindAllStringSubmatch(cell, -1)
		for _, m := range found {
			names = append(names, m[1]+m[2])
		}
		if found == nil && cell != "domains" { // every type gets a domain
			names = append(names, cell)
		}
	}
	return names
}
