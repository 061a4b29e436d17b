package follow

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/views"
)

// Ahead is the file of a view that cannot be compiled yet, probably because its migration has not run.
type Ahead struct {
	File    *views.Definition
	Problem string
	Tried   string // identifies the tables with which it last failed in the running daemon
}

// Warning returns the text for the status of a view that is served.
func (a *Ahead) Warning() string { return "the view keeps its earlier definition " + a.Until() }

// Until returns what the file waits for, and the fix, on one line.
func (a *Ahead) Until() string {
	return fmt.Sprintf("until its file fits the captured tables: %s; %s", strings.ReplaceAll(a.Problem, "\n", "; "), AheadFix)
}

// AheadFix is the advice for a file that waits.
const AheadFix = "run the migration, or correct the file and run `lanternist apply`"

// The compiler's messages about names that the tables lack.
var (
	lacksTable  = regexp.MustCompile(`\btable (".*") is not among the captured tables`)
	lacksColumn = regexp.MustCompile(`\bcolumn "[^"]*" is not in [^:]*$|has no column or field "|undefined field '[^']*'[^;]*(; did you mean.*)?$`)
)

// LacksOnlyNames reports whether new columns, and new tables that source.tables includes, would end all problems of a
// compilation.
func LacksOnlyNames(misfit error, configured []string) bool {
	problems, ok := errors.AsType[views.Problems](misfit)
	covered := matcher(configured...)
	return ok && !slices.ContainsFunc(problems, func(p views.Problem) bool {
		m := lacksTable.FindStringSubmatch(p.Text)
		if m == nil {
			return !lacksColumn.MatchString(p.Text)
		}
		name, err := strconv.Unquote(m[1])
		if !strings.Contains(name, ".") {
			name = "public." + name
		}
		schema, table, _ := strings.Cut(name, ".")
		return err != nil || !covered(&row.Schema{Namespace: schema, Name: table})
	})
}

// Reason returns the problems of a file that waits, without the advice to list tables that are listed.
func Reason(misfit error, configured []string) string {
	if !LacksOnlyNames(misfit, configured) {
		return misfit.Error()
	}
	return strings.NewReplacer("; correct the name, or add the table to source.tables", "", " If not, add it to source.tables", "").Replace(misfit.Error())
}

// Unmatched returns the entries of source.tables that include none of some tables.
func Unmatched(names []string, tables []*row.Schema) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.ContainsFunc(tables, matcher(name)) })
}

// Uncovered returns the names of those tables that no entry of source.tables includes.
func Uncovered(names []string, tables []*row.Schema) []string {
	return cdc.TableNames(slices.DeleteFunc(slices.Clone(tables), matcher(names...)))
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

// OnlyDropped reports whether tables of a view were dropped, and the stored rows of all its tables still fit it. Unless
// replaced is set, it reports false if another table has the name of a dropped one.
func (c Catalog) OnlyDropped(v *views.View, h views.History, replaced bool) bool {
	stored, dropped := map[uint32]*row.Schema{}, false
	for _, s := range v.Schemas() {
		if now := c.Known[s.OID]; now != nil {
			stored[s.OID] = now
			continue
		}
		last, ok := h.Latest(s.OID)
		if !ok || !replaced && c.isTaken(s.QualifiedName()) {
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
