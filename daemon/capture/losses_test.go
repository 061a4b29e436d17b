package capture

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func TestWhichTablesKeepTheirNumbers(t *testing.T) {
	table := func(id uint32, text string) *row.Schema { // the name, and then the columns; - is a dropped one
		words := strings.Fields(text)
		s := &row.Schema{ID: id, Name: words[0], Width: int16(len(words) - 1)}
		for i, name := range words[1:] {
			if name != "-" {
				s.Columns = append(s.Columns, row.Column{Name: name, Number: int16(i + 1)})
			}
		}
		return s
	}
	versions := []*row.Schema{table(1, "t id name"), table(2, "t id title color")}
	for _, c := range []struct {
		survived uint32
		now      string
		want     bool
	}{
		{0, "t id title color more", true},
		{0, "t id name color", true},
		{0, "t id title -", true},
		{0, "salaries id title color", false},
		{0, "t id label color", false},
		{1, "renamed id label color", true},
		{1, "t id name", false},
		{1, "t id name salary", false},
		{2, "t id title colour", true},
	} {
		if got := keepsNumbers(versions, c.survived, table(0, c.now)); got != c.want {
			t.Errorf("%q after definition %d: got %v", c.now, c.survived, got)
		}
	}
}
