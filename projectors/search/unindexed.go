package search

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/query"
)

// Earlier versions kept the defaults that dropDefaults removes. Their indices have the same hash as a correct one, but
// lack these fields until the view is rebuilt.

// unindexed has the mapped fields that the live index lacks. It is immutable.
type unindexed struct {
	paths []string
	moves int // visibility.moves before the index was read
}

// unindexedPaths returns the mapped fields that the live index lacks. It asks Elasticsearch once after each promotion,
// and never for a view without such mappings.
func (s *Store) unindexedPaths(ctx context.Context) ([]string, error) {
	if len(s.index.enabled) == 0 {
		return nil, nil
	}
	moves := s.visible.moves()
	if known := s.unindexed.Load(); known != nil && known.moves == moves {
		return known.paths, nil
	}
	states, err := s.states(ctx)
	if err != nil {
		return nil, err
	}
	for _, state := range states {
		about := state.Mappings.Meta.Lanternist
		if _, live := state.Aliases[s.names.alias]; live && about.Hash == s.hash {
			paths := slices.DeleteFunc(slices.Clone(s.index.enabled), func(path string) bool { return slices.Contains(about.Enabled, path) })
			s.unindexed.Store(&unindexed{paths, moves})
			return paths, nil
		}
	}
	return nil, nil
}

// Warnings names the mapped fields that the live index lacks, as far as Maintain or a search has found them. It also
// names the aliases of users that are not on that index, and terms of an earlier format. It does no I/O.
func (s *Store) Warnings() (warnings []string) {
	if known := s.unindexed.Load(); known != nil && known.moves == s.visible.moves() {
		for _, path := range known.paths {
			warnings = append(warnings, s.notIndexed(path))
		}
	}
	return slices.Concat(warnings, s.aliasWarnings(), s.formatWarnings())
}

func (s *Store) notIndexed(path string) string {
	return fmt.Sprintf("%q is not indexed, because an earlier version has ignored its mapping; run: lanternist rebuild %s", path, s.view)
}

// refuseUnindexed returns an error if a query names a field that the live index lacks. A search for words gets a note.
func (s *Store) refuseUnindexed(ctx context.Context, p *plan) error {
	paths, err := s.unindexedPaths(ctx)
	if err != nil {
		return fmt.Errorf("search %s: %w", s.view, readError(err))
	}
	for _, path := range paths {
		if slices.ContainsFunc(p.namedFields(), func(f *query.Field) bool { return f != nil && strings.HasPrefix(f.Path+".", path+".") }) {
			return fmt.Errorf("%w: %s", query.ErrBadQuery, s.notIndexed(path))
		}
		if p.Text != nil && s.terms == nil && p.Query.Restriction == nil {
			p.Notes = append(p.Notes, s.notIndexed(path))
		}
	}
	return nil
}

// namedFields returns the fields that the query names. Some elements may be nil.
func (p *plan) namedFields() []*query.Field {
	named := slices.Concat(p.Facets, p.Stats, p.Ranges, p.Grouping.Fields(), []*query.Field{p.Place, p.Boost})
	for _, f := range query.PlannedLeaves(p.Filters...) {
		named = append(named, f.On)
	}
	for _, s := range p.Sorts {
		named = append(named, s.On)
	}
	return named
}
