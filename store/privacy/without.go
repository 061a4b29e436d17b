package privacy

import (
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// Without returns an event as it will be read when all of its subjects were erased, and the names of these subjects
// (Subject.Name). An event without personal data is returned as it is, without names.
func (s *Sealer) Without(e event.Event) (event.Event, []string, error) {
	if e.Schema == nil || e.Before == nil && e.After == nil {
		return e, nil, nil
	}
	plan, err := s.plan(e.Schema)
	if err != nil || len(plan) == 0 {
		return e, nil, err
	}
	var w writer
	var names []string
	take := func(r row.Row, values, other []row.Value, partial bool) row.Row {
		if r == nil || !w.take(values, other, partial, plan) {
			return r
		}
		for i, name := range w.names {
			if len(w.texts[i]) > 0 && !slices.Contains(names, string(name)) {
				names = append(names, string(name))
			}
		}
		return row.New(values...)
	}
	before, after := e.Before.Values(nil), e.After.Values(nil)
	e.Before = take(e.Before, before, after, !e.BeforeComplete)
	e.After = take(e.After, after, before, false)
	return e, names, nil
}
