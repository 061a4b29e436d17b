package views

import "github.com/lanternist/lanternist/internal/row"

// merge is a compiled merge: one field that combines the rows of a join, where each writer has rows of its own. As for
// an aggregate, these are the rows that match the join's where, ignoring its limit. The result depends only on those
// rows.
type merge struct {
	join   *join
	result resultKind
	slot   int      // of the join's target: the merged column, or the one shown of the winning row; -1 for wholeRow
	typ    row.Type // of the value, or of each value of a list

	contest  *contest    // by last_writer and preference
	counter  *counter    // by counter
	set      *elementSet // by set
	function *program    // cel, over a and b: two rows, or two values if result is evaluated
}

// resultKind is the kind of result that a merge has.
type resultKind uint8

const (
	wholeRow  resultKind = iota // the object that the join shows of the row that wins; null without rows
	oneValue                    // a value in text form
	listed                      // a list of them
	evaluated                   // a value of CEL
)

// winner returns the row that wins, or nil if no row does.
func (m *merge) winner(rows []instance) (*instance, error) {
	if m.function != nil {
		return m.function.foldRows(rows)
	}
	return m.contest.winner(rows, m.slot), nil
}

// value returns the result for oneValue.
func (m *merge) value(rows []instance) (row.Value, error) {
	if m.counter != nil {
		return m.counter.total(rows), nil
	}
	won, err := m.winner(rows)
	if err != nil || won == nil {
		return row.Value{Kind: row.Null}, err
	}
	return won.values[m.slot], nil
}

// many reports whether the field is a list.
func (m *merge) many() bool { return m.result == listed || m.result == evaluated && m.function.many }
