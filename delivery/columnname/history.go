package columnname

import (
	"cmp"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// History has the definitions of one table, in relation to the definition of a change.
type History struct {
	All    []*row.Schema // the oldest first
	Later  []*row.Schema // those that may follow the change, the newest first
	Latest *row.Schema
}

// HistoryOf returns the history for changes with the definition s. latest may be nil.
func HistoryOf(s *row.Schema, all []*row.Schema, latest *row.Schema) History {
	h := History{All: all, Latest: cmp.Or(latest, s)}
	if latest != nil { // after a migration was reverted, it has a low ID
		h.Later = append(h.Later, latest)
	}
	for _, v := range slices.Backward(all) {
		if v.ID > s.ID {
			h.Later = append(h.Later, v)
		}
	}
	return h
}
