package starter

import (
	"regexp"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// titleColumn matches the words of a column that people expect in alphabetical order.
var titleColumn = regexp.MustCompile(`\b(name|title)$`)

// alphabetical writes the section for the names and titles among a table's fields that Postgres sorts by their bytes.
func (g *guesser) alphabetical(columns []row.Column) {
	var entries []string
	for _, c := range columns {
		order, err := sqlvalue.OrderOf(&c.Type)
		if err == nil && order == (sqlvalue.Order{}) && c.Type.Class == row.String && titleColumn.MatchString(spacedWords(c.Name)) {
			entries = append(entries, yamlWord(c.Name)+": en")
		}
	}
	if len(entries) > 0 {
		g.line(0, "alphabetical: {%s}      # searches sort by this language's alphabet, and not by bytes", strings.Join(entries, ", "))
	}
}
