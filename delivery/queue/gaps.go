package queue

import (
	"context"

	"github.com/lanternist/lanternist/delivery/relay"
)

// releaseGaps takes the gaps that are dead letters, or wait for one, out of the order of all other messages. It does
// nothing for a consumer that keeps a copy of a table. The held groups must be counted.
func (q *Queue) releaseGaps(ctx context.Context) error {
	s := q.state
	changes := s.lines[digest(scopePrefix+relay.AllChanges)]
	if changes == nil || len(changes.exclusive) == 0 {
		return nil
	}
	gap := *changes.exclusive[0] // later ones wait for it
	if s.groups[gap.Key].held == 0 || q.cfg.KeepsCopy != nil && q.cfg.KeepsCopy() {
		return nil
	}
	gap.Key, gap.Exclusive, gap.Shared = digest(gap.documentID()), nil, nil
	s.changes = append(s.changes, change{s.keys.message(gap.Number), &gap})
	if err := q.flush(ctx); err != nil {
		return err
	}
	q.state = nil // a message cannot change its group in memory
	if err := q.load(ctx); err != nil {
		return err
	}
	q.state.countHeld()
	return q.releaseGaps(ctx)
}
