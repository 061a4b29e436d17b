// Package tablename matches the names of tables and columns, and finds the one that a person most likely meant.
package tablename

import (
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
)

// Nearest returns the table that is most similar to name, and whether one is similar enough to be offered. The name and
// the tables are written schema.table. A table of the same name in another schema comes first, then a similar name in
// the same schema, then a similar name in another schema. The schema does not count towards the similarity, because all
// names that begin with "public." would be similar. Nor do the words that both names begin with.
func Nearest(name string, tables []string) (string, bool) {
	schema, table, _ := strings.Cut(name, ".")
	var namesakes, neighbours, others []string
	owners := map[string]string{} // a name in others → the first table that has it
	for _, t := range tables {
		switch s, n, _ := strings.Cut(t, "."); {
		case t == name:
		case n == table:
			namesakes = append(namesakes, s)
		case !similarAfterPrefix(table, n):
		case s == schema:
			neighbours = append(neighbours, n)
		case owners[n] == "":
			others, owners[n] = append(others, n), t
		}
	}
	if near, ok := diag.Nearest(schema, namesakes); ok {
		return near + "." + table, true
	}
	if len(namesakes) > 0 {
		return namesakes[0] + "." + table, true
	}
	if near, ok := diag.Nearest(table, neighbours); ok {
		return schema + "." + near, true
	}
	near, ok := diag.Nearest(table, others)
	return owners[near], ok
}

// similarAfterPrefix reports whether two names are similar without their common first words, such as the name of a
// Django application.
func similarAfterPrefix(a, b string) bool {
	for {
		wordA, restA, moreA := strings.Cut(a, "_")
		wordB, restB, moreB := strings.Cut(b, "_")
		if !moreA || !moreB || wordA != wordB {
			_, ok := diag.Nearest(a, []string{b})
			return ok
		}
		a, b = restA, restB
	}
}
