package follow

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// Catalog is what is known of the source's tables.
type Catalog struct {
	Follows    bool
	Known      map[uint32]*row.Schema // as for views.View.Conflicts
	Problems   map[string]string      // by qualified name, why a captured table is not followed
	Uncaptured []*row.Schema          // with OID and name only
	Refused    map[uint32]string      // by OID, why some of these could not be captured
}

// Conflicts returns why a whole view cannot continue, and the problems of tables that stop it.
func (c Catalog) Conflicts(v *views.View) (found views.Conflicts, problems []string) {
	if c.Follows {
		found.Replaced = slices.Compact(v.Stale(c.Known)[""])
	} else {
		found = v.Conflicts(c.Known)
	}
	return found, c.problems(v)[""]
}

// problems returns the problems of a view's tables, by the tenant that they stop; "" stands for the whole view.
func (c Catalog) problems(v *views.View) map[string][]string {
	var owners map[uint32]string
	if c.Follows {
		owners = v.Owners()
	}
	refused, found := map[string]string{}, map[string][]string{}
	for _, s := range c.Uncaptured {
		if why := c.Refused[s.OID]; why != "" {
			refused[s.QualifiedName()] = notCaptured(s, why)
		}
	}
	for _, s := range v.Schemas() {
		now := cmp.Or(c.Known[s.OID], s)
		if c.Follows && now.QualifiedName() != s.QualifiedName() && c.isTaken(s.QualifiedName()) {
			now = s // the view is leaving the renamed table
		}
		if problem := cmp.Or(c.Problems[s.QualifiedName()], c.Problems[now.QualifiedName()], refused[s.QualifiedName()], lacksHeir(v, now)); problem != "" {
			found[owners[s.OID]] = append(found[owners[s.OID]], problem)
		}
	}
	return found
}

// lacksHeir returns the problem of a view that reads a table without one that inherits from it, or "".
func lacksHeir(v *views.View, s *row.Schema) string {
	if missing := s.HeirsExcept(v.Tables()); len(missing) > 0 {
		return fmt.Sprintf("the view lacks the rows of %s, which inherits from %s: add that table as `lanternist check` shows", missing[0], s.QualifiedName())
	}
	return ""
}

func (c Catalog) isTaken(name string) bool {
	for _, s := range c.Known {
		if s != nil && s.QualifiedName() == name {
			return true
		}
	}
	return false
}

func notCaptured(s *row.Schema, why string) string {
	return fmt.Sprintf("table %s cannot be captured: %s", s.QualifiedName(), why)
}

// RootNames returns the names that the root table of a new tenant can have: that in the view's file, and that of the
// first renamed root. now returns the present definition of a table, or nil.
func RootNames(v *views.View, now func(oid uint32) *row.Schema) []string {
	tenancy, _ := v.Declared().Tenancy()
	for _, root := range v.Roots() {
		if s := now(root.OID); s != nil && s.Name != tenancy.Table {
			return []string{tenancy.Table, s.Name}
		}
	}
	return []string{tenancy.Table}
}

// Held returns why tenants of a view are paused or not yet part of it, by schema. configured has source.tables, and
// unfit the tenants that the last compilation could not use.
func (c Catalog) Held(v *views.View, configured []string, unfit map[string]string) map[string]string {
	if _, ok := v.Declared().Tenancy(); !ok {
		return nil
	}
	held, covered := map[string]string{}, matcher(configured...)
	roots := RootNames(v, func(oid uint32) *row.Schema { return c.Known[oid] })
	for _, s := range slices.AppendSeq(slices.Clone(c.Uncaptured), maps.Values(c.Known)) {
		switch {
		case s == nil || !slices.Contains(roots, s.Name) || !v.LacksTenant(s.Namespace) || !covered(s):
		case !c.Follows:
			held[s.Namespace] = strings.TrimPrefix(unfit[s.Namespace]+"; it is new, and waits for `lanternist apply`", "; ")
		case c.Refused[s.OID] != "":
			held[s.Namespace] = notCaptured(s, c.Refused[s.OID])
		default:
			held[s.Namespace] = "it is new, and is being added"
		}
	}
	if !c.Follows {
		return held
	}
	for tenant, problems := range v.Stale(c.Known) {
		held[tenant] = problems[0].Text
	}
	maps.Copy(held, unfit)
	for tenant, problems := range c.problems(v) {
		held[tenant] = problems[0]
	}
	delete(held, "")
	return held
}

// TenantsMayChange reports whether tables that a view does not use can change its tenants. After a rename, a
// returning tenant may have a root table that Held does not recognize.
func (c Catalog) TenantsMayChange(v *views.View, configured []string, unfit map[string]string) bool {
	for _, s := range c.Known {
		if s != nil && v.LacksTenant(s.Namespace) {
			return true
		}
	}
	return len(c.Held(v, configured, unfit)) > 0
}

// Warnings returns a line for each tenant that views could not be compiled with, for a plan.
func Warnings(compiled []*views.View) (lines []string) {
	for _, v := range compiled {
		for _, tenant := range slices.Sorted(maps.Keys(v.Unfit())) {
			lines = append(lines, fmt.Sprintf("tenant %s waits until its tables fit view %s: %s", tenant, v.Name(), v.Unfit()[tenant]))
		}
	}
	return lines
}
