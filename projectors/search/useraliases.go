package search

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
)

// userAliases returns, sorted, the aliases of one of the view's indices that Lanternist has not made.
func (s *Store) userAliases(index string, state indexState) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(state.Aliases)), func(alias string) bool {
		_, ofTerm := numberAfter(alias, writerAlias(index, 0))
		return ofTerm || alias == writerAlias(index, 0) || alias == s.names.alias
	})
}

// aliasMoves returns, by alias, the actions that move a user's alias from the live index to another one. It keeps its
// filter, its routing and its flags.
func (s *Store) aliasMoves(states map[string]indexState, to string) (map[string][]aliasAction, error) {
	moves := map[string][]aliasAction{}
	for index, state := range states {
		if _, live := state.Aliases[s.names.alias]; !live || index == to {
			continue
		}
		for _, alias := range s.userAliases(index, state) {
			var options map[string]json.RawMessage
			if err := json.Unmarshal(state.Aliases[alias], &options); err != nil {
				return nil, fmt.Errorf("read alias %s: %w", alias, err)
			}
			add := object{"index": to, "alias": alias}
			for name, value := range options {
				add[name] = value
			}
			moves[alias] = []aliasAction{removeAlias(index, alias, false), {"add": add}}
		}
	}
	return moves, nil
}

// moveAliases moves the view's alias and those of users to an index, in one step. Elasticsearch refuses that if a
// filter does not fit the new mapping, or if the role may not manage an alias. Then each moves alone, and Warnings
// names the rest.
func (s *Store) moveAliases(ctx context.Context, states map[string]indexState, to string) error {
	moves, err := s.aliasMoves(states, to)
	if err != nil {
		return err
	}
	refused := func(err error) bool {
		return statusOf(err) == http.StatusBadRequest || statusOf(err) == http.StatusForbidden
	}
	own := []aliasAction{removeAlias(s.names.pattern, s.names.alias, false), addAlias(to, s.names.alias, false)}
	var refusals []string
	defer s.refusedAliases.Store(&refusals)
	err = s.change(ctx, append(slices.Concat(slices.Collect(maps.Values(moves))...), own...)...)
	if len(moves) == 0 || !refused(err) {
		return err
	}
	if err := s.change(ctx, own...); err != nil {
		return err
	}
	for _, alias := range slices.Sorted(maps.Keys(moves)) {
		if err := s.change(ctx, moves[alias]...); err != nil {
			refusals = append(refusals, fmt.Sprintf("the last switch could not move alias %s to %s: %v", alias, to, err))
		}
	}
	return nil
}

// noteLeftAliases records a warning for each alias of a user on an index that is not live.
func (s *Store) noteLeftAliases(states map[string]indexState) {
	var warnings []string
	for _, index := range slices.Sorted(maps.Keys(states)) {
		if _, live := states[index].Aliases[s.names.alias]; live {
			continue
		}
		for _, alias := range s.userAliases(index, states[index]) {
			warnings = append(warnings, fmt.Sprintf("alias %s is on %s, which gets no changes and will be deleted; "+
				"move it to the index of %s", alias, index, s.names.alias))
		}
	}
	s.leftAliases.Store(&warnings)
}

// Warnings returns the warnings about the aliases of users.
func (s *Store) Warnings() []string {
	none := new([]string)
	return slices.Concat(*cmp.Or(s.refusedAliases.Load(), none), *cmp.Or(s.leftAliases.Load(), none))
}
