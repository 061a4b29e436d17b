package views

import (
	"bytes"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// contest merges rows by choosing one: the row that was written last, or that comes from the most trusted source.
type contest struct {
	needed []int         // slots; a row that has null in one of them does not take part
	source int           // slot of what prefer names; only with prefer
	prefer []string      // sources, the most trusted first
	order  []orderColumn // the first row by it wins
}

// winner returns the row that wins; nil if none takes part. If rows are equal by all rules, the one with the greatest
// text in slot wins, so that the keys of the rows make no difference. If that is equal too, the first in the order of
// the join wins.
func (c *contest) winner(rows []instance, slot int) *instance {
	var best *instance
	for i := range rows {
		r := &rows[i]
		if slices.ContainsFunc(c.needed, func(s int) bool { return r.values[s].Kind != row.Text }) {
			continue
		}
		if best == nil || c.beats(r, best, slot) {
			best = r
		}
	}
	return best
}

// beats reports whether a wins over b, which comes before a.
func (c *contest) beats(a, b *instance, slot int) bool {
	if c.prefer != nil {
		if by := c.rank(a) - c.rank(b); by != 0 {
			return by < 0
		}
	}
	if by := compareRows(a.values, b.values, c.order); by != 0 {
		return by < 0
	}
	return slot >= 0 && bytes.Compare(a.values[slot].Text, b.values[slot].Text) > 0
}

// rank returns the position of a row's source in prefer. Sources that are not in prefer come last.
func (c *contest) rank(r *instance) int {
	v := r.values[c.source]
	if v.Kind != row.Text {
		return len(c.prefer)
	}
	name := lookupText(&r.object.slots[c.source].typ, v.Text)
	if i := slices.Index(c.prefer, name); i >= 0 {
		return i
	}
	return len(c.prefer)
}
