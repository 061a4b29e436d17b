package check

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/views"
)

// inexactNotes returns one note for each view whose types allow values that reads do not treat as SQL does.
func inexactNotes(compiled []*views.View, hasElasticsearch bool) (notes []kind.Problem) {
	for _, v := range compiled {
		if list := views.InexactLines(v, hasElasticsearch && v.Search() != nil); len(list) > 0 {
			notes = append(notes, kind.Problem{
				Where: "views",
				What:  fmt.Sprintf("%s: reads of view %s can differ from SQL for %s", list[0].File, v.Name(), describeInexact(list)),
				Fix:   `this matters only if rows have such values; "Limits of reads" in docs/views/values.md has the fix for each`,

				Shared: "reads of these views can differ from SQL for some values",
				Own:    fmt.Sprintf("%s: view %s: %s", list[0].File, v.Name(), describeInexact(list)),
			})
		}
	}
	return notes
}

// describeInexact names each kind once, with its lines.
func describeInexact(list []views.Inexact) string {
	var kinds []views.InexactKind
	lines := map[views.InexactKind][]int{}
	for _, one := range list {
		if lines[one.Kind] == nil {
			kinds = append(kinds, one.Kind)
		}
		lines[one.Kind] = append(lines[one.Kind], one.Line)
	}
	parts := make([]string, len(kinds))
	for i, k := range kinds {
		var numbers []string
		for _, line := range slices.Compact(slices.Sorted(slices.Values(lines[k]))) {
			numbers = append(numbers, strconv.Itoa(line))
		}
		word := "lines"
		if len(numbers) == 1 {
			word = "line"
		}
		parts[i] = fmt.Sprintf("%s (%s %s)", k, word, strings.Join(numbers, ", "))
	}
	return strings.Join(parts, ", ")
}
