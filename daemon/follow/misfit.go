package follow

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// LacksOnlyNames reports whether new columns, and new tables that source.tables includes, would end all problems of a
// compilation.
func LacksOnlyNames(misfit error, configured []string) bool {
	problems, ok := errors.AsType[views.Problems](misfit)
	return ok && !slices.ContainsFunc(problems, func(p views.Problem) bool {
		return diag.CauseOf(p).Kind != diag.NoColumn && !lacksListedTable(p, configured)
	})
}

// lacksListedTable reports whether a problem is a missing table that source.tables includes.
func lacksListedTable(p views.Problem, configured []string) bool {
	cause := diag.CauseOf(p)
	schema, table, qualified := strings.Cut(cause.Table, ".")
	if !qualified {
		schema, table = "public", cause.Table
	}
	return cause.Kind == diag.NoTable && matcher(configured...)(&row.Schema{Namespace: schema, Name: table})
}

// Explain returns the error of a compilation without the advice to list tables that are listed.
func Explain(misfit error, configured []string) error {
	problems, ok := errors.AsType[views.Problems](misfit)
	if !ok || !slices.ContainsFunc(problems, func(p views.Problem) bool { return lacksListedTable(p, configured) }) {
		return misfit
	}
	problems = slices.Clone(problems)
	for i, p := range problems {
		if lacksListedTable(p, configured) {
			problems[i].Text = diag.CauseOf(p).Brief
		}
	}
	return problems
}

// Unmatched returns the entries of source.tables that include none of some tables.
func Unmatched(names []string, tables []*row.Schema) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.ContainsFunc(tables, matcher(name)) })
}

// SplitAwaited takes those entries out of source.tables whose tables do not exist. An entry with another problem stays,
// so that it is reported. So do Lanternist's own tables, which no application creates.
func SplitAwaited(ctx context.Context, source cdc.Config, names []string) (present, awaited []string, err error) {
	existing, err := listTables(ctx, source)
	if err != nil {
		return names, nil, err
	}
	for _, name := range Unmatched(names, existing) {
		report, err := cdc.PreflightTables(ctx, source, []string{name})
		if err != nil {
			return names, nil, fmt.Errorf("look at the source: %w", err)
		}
		if report.Has("table-missing") && !strings.HasPrefix(name, "lanternist.") {
			awaited = append(awaited, name)
		}
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(awaited, name) }), awaited, nil
}

// OnlyDropped reports whether tables of a view were dropped, and the stored rows of all its tables still fit it. It
// reports false if another table has the name of a dropped one.
func (c Catalog) OnlyDropped(v *views.View, h views.History) bool {
	stored, dropped := map[uint32]*row.Schema{}, false
	for _, s := range v.Schemas() {
		if now := c.Known[s.OID]; now != nil {
			stored[s.OID] = now
			continue
		}
		last, ok := h.Latest(s.OID)
		if !ok || c.isTaken(s.QualifiedName()) {
			return false
		}
		// The stream knows no more than names and types of a table that is gone.
		if !slices.EqualFunc(s.Columns, last.Columns, func(a, b row.Column) bool { return a.Name == b.Name && a.Type.OID == b.Type.OID }) {
			stored[s.OID] = last
		}
		dropped = true
	}
	return dropped && len(v.Stale(stored)) == 0 && len(c.problems(v)) == 0
}
