package daemon

import (
	"cmp"
	"slices"
	"time"

	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/views"
)

// A migration can give a field other values while its file stays the same: another column or table takes the name, or
// the type changes. Rules cannot notice that, because they compare definitions. So such a change waits for the apply that
// ends a preparation, and claims change after the documents that they are compared with.

// claimsPoll is the interval between checks that the documents of waiting claims are complete.
// A repair ends without a new state.
const claimsPoll = 100 * time.Millisecond

// isReplaced reports whether a migration has changed the columns or tables of some fields of a served view. next is the
// definition that follows it, or nil if that is not known yet.
func isReplaced(served, next *views.View, paths []string, tables tableSet) bool {
	if len(paths) == 0 {
		return false
	}
	was := served.Reduced(paths)
	return len(was.Stale(tables.latest)) > 0 && (next == nil || !next.Reduced(paths).Renews(was))
}

// guardedFields returns the fields of a served view that a rule, a claim or a filter reads.
func guardedFields(cfg *config.Config, now *state, v *views.View) []string {
	paths := slices.Concat(callers.ComparedFields(v.Declared()), events.FilteredFields(cmp.Or(now.config, cfg), v.Name()))
	if all := now.view(v.Name()).projectors; len(all) > 0 && all[0].access != nil {
		paths = append(paths, all[0].access.ClaimedFields()[v.Name()]...)
	}
	return paths
}

// checkDuringPreparation returns an error if a view that was compiled again must wait for the next apply.
func checkDuringPreparation(r *reconciler, now *state, served, next *views.View) error {
	if now.preparation == nil {
		return nil
	}
	for _, path := range guardedFields(r.cfg, now, served) {
		replaced := next.DroppedColumn(path) == "" && isReplaced(served, next, []string{path}, now.tables)
		// A pause does not keep another definition from being built with the new values.
		if replaced || !next.Continues(served) && mayBeRewritten(r.stores.Mirror, now, served.Reduced([]string{path})) {
			var l diag.List
			l.Causef(diag.Cause{Kind: diag.NeedsApply}, served.Declared().File, served.Declared().Line, "a migration has changed the column of the field %s, "+
				"which a rule, a claim or a filter reads; the view continues with the `lanternist apply` that ends the preparation", path)
			return diag.Err[views.Problems](l)
		}
	}
	return nil
}

// claimsWait reports whether a definition changes claims, while another view still has documents with the values of a
// replaced or rewritten column that its rules compare.
func claimsWait(now *state, p *runner, def *views.View) bool {
	if p.access == nil {
		return false
	}
	claimed := p.access.ClaimedFields()
	isBehind := func(other *runner) bool {
		return len(claimed[other.view().Name()]) == 0 && (lacksReplacement(now, other) || len(other.Paused()) == 0 && lacksRewrite(other))
	}
	fields := claimed[def.Name()]
	return len(fields) > 0 && slices.ContainsFunc(now.projectors(), isBehind) && !def.Reduced(fields).Renews(p.view().Reduced(fields))
}

// lacksReplacement reports whether documents are about to get the values of a replaced column that their rules compare.
func lacksReplacement(now *state, p *runner) bool {
	served := p.view()
	v, compared := now.view(served.Name()), callers.ComparedFields(served.Declared())
	if len(compared) == 0 {
		return false
	}
	continues := v.switching != nil || now.tables.follows && v.refusal == nil
	if continues && len(p.Paused()) > 0 && isReplaced(served, nil, compared, now.tables) {
		return true
	}
	stale := p.Stale() // after the pause, which ends when the repair has begun
	return slices.ContainsFunc(stale.Branches, func(tenant string) bool { return stale.Paused[tenant] == "" })
}
