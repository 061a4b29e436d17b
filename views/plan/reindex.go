package plan

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views"
)

// reasonReindexed is the reason of a change of postgres.indexes alone, which builds no generation.
const reasonReindexed = "the documents stay as they are: Postgres changes its indexes in the background"

// ownColumnsMax is how many fields have a column in Postgres. In a wider view, an index may need a new generation.
const ownColumnsMax = 280

// onlyIndexesDiffer is views.View.Renews for two projectors with different hashes.
func onlyIndexesDiffer(now, next Projector) bool {
	rest := func(outline []views.Line) []views.Line {
		searched := slices.ContainsFunc(outline, func(l views.Line) bool { return l.Path == "search" })
		return slices.DeleteFunc(slices.Clone(outline), func(l views.Line) bool {
			return strings.HasPrefix(l.Path, "postgres.indexes.") || searched && l.Path == "postgres"
		})
	}
	declared := slices.DeleteFunc(rest(next.Outline), func(l views.Line) bool { return l.Follows })
	return now.Binding == next.Binding && len(declared) <= ownColumnsMax &&
		!slices.Equal(now.Outline, next.Outline) && slices.Equal(rest(now.Outline), rest(next.Outline))
}
