package daemon

import (
	"fmt"
	"slices"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// ALTER TYPE ... USING gives a column other values, and may leave its definition as it is. Only the comparison of the
// table shows that, so the mirror's doubts decide here what definitions decide for a replaced column.

// errClaimsAhead is the error of claims that must not meet the documents of another view yet.
var errClaimsAhead = fmt.Errorf("%w: a migration has rewritten a claim, and documents that rules compare still have their old values", rules.ErrClaimsPending)

// hasRewrite reports whether a view uses a column of a rewrite that matches; see mirror.Doubt.Rewrites.
func hasRewrite(m *mirror.Mirror, v *views.View, matches func(mirror.Doubt) bool) bool {
	for _, oid := range v.Tables() {
		for d := range m.Doubt(oid).Rewrites {
			if matches(d) && slices.ContainsFunc(d.Rewritten, func(number int16) bool { return v.UsesColumn(oid, number) }) {
				return true
			}
		}
	}
	return false
}

// holdsForFields reports whether something is true of some fields of a view. It first asks for the whole view, which
// saves a compilation.
func holdsForFields(v *views.View, paths []string, holds func(*views.View) bool) bool {
	return len(paths) > 0 && holds(v) && holds(v.Reduced(paths))
}

// mayBeRewritten reports whether a column of a view may have got other values since the preparation began.
func mayBeRewritten(m *mirror.Mirror, now *state, v *views.View) bool {
	return now.preparation != nil && (hasUncheckedType(now.tables, v) ||
		hasRewrite(m, v, func(d mirror.Doubt) bool { return d.Noticed.After(now.preparation.Since) }))
}

// hasUncheckedType reports whether a column of a view has another type in a definition that no check has reported. Rows
// that are written after a rewrite can arrive before that check.
func hasUncheckedType(tables tableSet, v *views.View) bool {
	return len(tables.unconfirmed) > 0 && slices.ContainsFunc(v.Schemas(), func(used *row.Schema) bool {
		latest := tables.latest[used.OID]
		_, unchecked := tables.unconfirmed[used.OID]
		return unchecked && latest != nil && slices.ContainsFunc(used.Columns, func(c row.Column) bool {
			at, _ := latest.Place(&c)
			return at >= 0 && v.UsesColumn(used.OID, c.Number) && (latest.Columns[at].Type.OID != c.Type.OID || latest.Columns[at].Type.Mod != c.Type.Mod)
		})
	})
}

// rewritePause returns why a view keeps its documents until the preparation ends, or nil. The pause ends earlier if the
// comparison finds no difference.
func (ps *pauser) rewritePause(v *views.View, now *state) follow.Pauses {
	if now.preparation == nil || !holdsForFields(v, guardedFields(ps.cfg, now, v), func(v *views.View) bool { return mayBeRewritten(ps.stores.Mirror, now, v) }) {
		return nil
	}
	return follow.Pauses{{Kind: diag.NeedsApply, Text: "a migration has rewritten a column that a rule, a claim or a filter reads; " +
		"if rows have changed, the view continues with the `lanternist apply` that ends the preparation"}}
}

// holdsRewrite reports whether a view has a pause of rewritePause. An apply must then switch, even without a changed file.
func (ps *pauser) holdsRewrite() bool {
	now := ps.state.get()
	return slices.ContainsFunc(now.projectors(), func(p *runner) bool { return len(ps.rewritePause(p.view(), now)) > 0 })
}

// awaitsComparison reports whether a pause of rewritePause cannot end in one step yet, because differences are missing.
func (ps *pauser) awaitsComparison(p *runner, now *state) bool {
	return len(ps.rewritePause(p.view(), now)) > 0 && hasRewrite(ps.stores.Mirror, p.view(), func(d mirror.Doubt) bool { return d.Open })
}

// shownPosition returns the watermark of a projector, whichever node runs it. It is 0 while that is not known.
func shownPosition(p *runner) pglogrepl.LSN {
	if !isHeld(p.duty) {
		return ownStatus(p).LSN
	}
	at, _ := p.Watermark()
	return at.LSN
}

// lacksRewrite reports whether documents may have the values from before a rewrite in a field that their rules compare.
func lacksRewrite(p *runner) bool {
	return holdsForFields(p.view(), callers.ComparedFields(p.view().Declared()), func(v *views.View) bool {
		return hasRewrite(p.owner.stores.Mirror, v, func(d mirror.Doubt) bool {
			at := shownPosition(p)
			return at != 0 && (d.Open || at < d.Ended.LSN)
		})
	})
}

// claimsAreAhead reports whether the mirror has rewritten claims of a projector's view, and documents lag behind that
// migration. During a preparation, paused documents agree with claims that were not rewritten in it.
func claimsAreAhead(p *runner, now *state) bool {
	if p.access == nil {
		return false
	}
	m, claims := p.owner.stores.Mirror, p.access.OnlyClaims(p.view())
	return hasRewrite(m, claims, func(d mirror.Doubt) bool {
		return !d.Open && slices.ContainsFunc(now.projectors(), func(other *runner) bool {
			if now.preparation != nil && len(other.Paused()) > 0 {
				return false
			}
			return lacksRewrite(other) || lacksReplacement(now, other) && shownPosition(other) < d.Ended.LSN
		})
	})
}
