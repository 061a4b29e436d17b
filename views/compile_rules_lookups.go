package views

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"

	"github.com/lanternist/lanternist/internal/expr"
)

// ruleLookups warns of lookups that read the documents of all callers. The API refuses a page that skips too many
// forbidden documents, and tests with little data never reach that limit.
func (c *compiler) ruleLookups(rules []Rule) {
	if c.def.cache == nil || c.made.cache == nil {
		return
	}
	for i, r := range rules {
		var personal []string // the fields that the rule compares with claims
		for _, condition := range r.Compared() {
			if len(expr.ClaimPaths(programOf(condition.Expression))) > 0 {
				personal = append(personal, condition.Field)
			}
		}
		if len(personal) == 0 {
			continue
		}
		for _, l := range c.made.broadLookups(&r, personal) {
			fields, fix := strings.Join(l.Fields, ", "), "let them search with a filter"
			if r.Choice == nil || slices.ContainsFunc(r.Choice.Rows, func(outer RuleRow) bool { return outer.Field == personal[0] }) {
				fix = fmt.Sprintf("give them the lookup [%s, %s] with visible fields, or %s", personal[0], fields, fix)
			}
			c.warnf(c.def.rules.list[i].name.line, "the callers of rule %q can get 422 from the lookup [%s] once over 10,000 documents of others have the same value; %s",
				r.Name, fields, fix)
		}
	}
}

// broadLookups returns the lookups that the callers of a rule may use, and that have neither an id nor one of the
// personal fields. It omits a lookup if they may also use it with a personal field added.
func (v *View) broadLookups(r *Rule, personal []string) (broad []Lookup) {
	isHidden := func(path string) bool {
		covers := func(shown string) bool { return strings.HasPrefix(path+".", shown+".") }
		return fieldAt(v.fields, path) == nil || !r.AllFields && !slices.ContainsFunc(r.Fields, covers)
	}
	isPersonal := func(path string) bool { return slices.Contains(personal, path) }
	usable := slices.DeleteFunc(slices.Clone(v.cache.Lookups), func(l Lookup) bool { return slices.ContainsFunc(l.Fields, isHidden) })
	for _, l := range usable {
		narrows := func(other Lookup) bool {
			return isSubset(l.Fields, other.Fields) && slices.ContainsFunc(other.Fields, isPersonal)
		}
		if !slices.ContainsFunc(usable, narrows) && !slices.ContainsFunc(l.Fields, v.isID) {
			broad = append(broad, l)
		}
	}
	return broad
}

var idName = regexp.MustCompile(`((^|[._])id|Id|ID)$`)

// isID reports whether the name or the type of a field suggests an id. Different tenants seldom have the same one.
func (v *View) isID(path string) bool {
	t := v.RuleType(path)
	return idName.MatchString(path) || t != nil && t.Class == row.UUID
}
