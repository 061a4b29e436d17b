package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/lanternist/lanternist/daemon/kind"
)

// groupNotes groups the notes that have the same advice, and drops repeated ones.
func groupNotes(notes []kind.Problem) (groups [][]kind.Problem) {
	for _, n := range notes {
		i := slices.IndexFunc(groups, func(g []kind.Problem) bool { return g[0].Fix == n.Fix && g[0].Shared == n.Shared })
		if i < 0 {
			groups = append(groups, []kind.Problem{n})
		} else if !slices.Contains(groups[i], n) {
			groups[i] = append(groups[i], n)
		}
	}
	return groups
}

// printNotes prints a group as one note.
func printNotes(out io.Writer, group []kind.Problem) {
	heading, cases := group[0].What, group[1:]
	if len(group) > 1 && group[0].Shared != "" {
		heading, cases = group[0].Shared+":", group
	}
	fmt.Fprintf(out, "Note: %s\n", indent(heading))
	for _, n := range cases[:min(len(cases), reasonsShown)] {
		fmt.Fprintf(out, "      %s\n", indent(cmp.Or(n.Own, n.What)))
	}
	if more := len(cases) - reasonsShown; more > 0 {
		fmt.Fprintf(out, "      and %d more; --json lists all\n", more)
	}
	fmt.Fprintf(out, "   %s\n\n", indent(group[0].Fix))
}
