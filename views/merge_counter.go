package views

import (
	"bytes"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// counter merges counts that each source keeps for itself and never lowers. The result is the sum of the highest known
// count of each source, minus the same sum of the removed counts. So a row that was copied from one place to another
// counts once.
type counter struct {
	source  int // slot; rows without a source count as one source
	added   int // slot
	removed int // slot; -1 when nothing is ever taken away
}

// total returns the count, 0 without rows.
func (c *counter) total(rows []instance) row.Value {
	var sum sqlvalue.DecimalSum
	for _, count := range c.highest(rows, c.added) {
		sum.Add(count)
	}
	if c.removed >= 0 {
		for _, count := range c.highest(rows, c.removed) {
			sum.Add(negated(count))
		}
	}
	return row.Value{Kind: row.Text, Text: sum.Append(nil)}
}

// highest returns the highest value in a slot for each source. Of equal values with different scales, it returns the
// longest.
func (c *counter) highest(rows []instance, slot int) map[string][]byte {
	highest, order := map[string][]byte{}, sqlvalue.ByteOrderOf(&numericType)
	for i := range rows {
		v := rows[i].values[slot]
		if v.Kind != row.Text {
			continue
		}
		source := string(rows[i].values[c.source].Text)
		if most, counted := highest[source]; counted {
			if by := order.Compare(v.Text, most); by < 0 || by == 0 && len(v.Text) <= len(most) {
				continue
			}
		}
		highest[source] = v.Text
	}
	return highest
}

// negated returns the text of a number with the other sign.
func negated(text []byte) []byte {
	if positive, negative := bytes.CutPrefix(text, []byte("-")); negative {
		return positive
	}
	if string(text) == "NaN" {
		return text
	}
	return append([]byte("-"), text...)
}
