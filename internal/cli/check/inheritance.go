package check

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/engine/kind"
	"github.com/lanternist/lanternist/views"
)

// inheritanceWarnings names the views that use a table without a captured one that inherits from it. The check of the
// source names the inheriting tables that are not captured.
func inheritanceWarnings(compiled []*views.View, report *cdc.Report) (problems []kind.Problem) {
	for _, v := range compiled {
		for _, parent := range v.Schemas() {
			for _, child := range report.Tables {
				if !slices.Contains(report.Children[parent.OID], child.OID) || slices.Contains(v.Tables(), child.OID) {
					continue
				}
				problems = append(problems, kind.Problem{
					Where: "views", Warning: true, Fix: "combine the tables with a union, or use partitions",
					What: fmt.Sprintf("view %s lacks the rows of the tables that inherit from %s, such as %s", v.Name(), parent.QualifiedName(), child.QualifiedName()),
				})
				break
			}
		}
	}
	return problems
}
