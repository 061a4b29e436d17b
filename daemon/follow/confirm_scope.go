package follow

import (
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/trust"
)

// scope is the part of a projector's view that a request reads.
type scope struct {
	ProjectorState
	name     string
	tenants  []string      // nil for all documents
	parts    []*views.View // the view, or the branches of the tenants
	tables   []*row.Schema // of the parts, without those of folds
	unknown  []string      // the tenants that are no branch
	awaitNew bool          // every new tenant belongs to it
}

// scopeOf reports false if the node that asks does not run the projector, or composes claims by another definition.
func (c *Confirmer) scopeOf(q wire.ConfirmRequest) (scope, bool) {
	p, ok := c.cfg.Deployment.ProjectorState(q.Projector)
	if !ok || q.Composes == "" && q.Remote && p.Local || q.Composes != "" && q.Composes != rules.ClaimsVersionOf(p.View) {
		return scope{}, false
	}
	s := scope{ProjectorState: p, name: q.Projector, tenants: q.Tenants}
	if _, hasTenants := p.View.Declared().Tenancy(); !hasTenants || q.Tenants == nil {
		s.tenants, s.parts, s.awaitNew = nil, []*views.View{p.View}, hasTenants && c.cfg.AddsTenants
	}
	for _, name := range s.tenants {
		if branch := p.View.Tenant(name); branch != nil {
			s.parts = append(s.parts, branch)
		} else {
			s.unknown = append(s.unknown, name)
		}
	}
	for _, part := range s.parts {
		s.tables = append(s.tables, part.Schemas()...)
	}
	s.tables = slices.DeleteFunc(s.tables, func(t *row.Schema) bool { return folds.Owns(t.OID) })
	return s, true
}

func (s scope) same(other scope) bool {
	return slices.EqualFunc(s.parts, other.parts, (*views.View).Same)
}

// signs returns the signs that a check has for the tables.
func (s scope) signs(check ingest.Check) (signs []*cdc.Sign) {
	for _, t := range s.tables {
		if sign := check.Tables[t.OID].Sign; sign != nil {
			signs = append(signs, sign)
		}
	}
	return signs
}

// needsStream reports whether the rest of the stream may show partitions or columns that came and went before a check.
func (s scope) needsStream(check ingest.Check, streamed mirror.Progress) bool {
	return slices.ContainsFunc(s.tables, func(t *row.Schema) bool {
		found := check.Tables[t.OID]
		return found.Sign != nil && found.Sign.Partitioned || streamed.LSN < found.Altered
	})
}

// names returns the names under which a new table would change the documents: those that renamed tables have in the
// view, and that of the tenants' root table.
func (s scope) names(check ingest.Check) (names []string) {
	for _, t := range s.tables {
		if isRenamed(t, check) {
			names = append(names, t.Name)
		}
	}
	return append(names, s.rootNames(check)...)
}

// rootNames returns the names of a new tenant's root table, or none if the scope has no new tenants.
func (s scope) rootNames(check ingest.Check) []string {
	if !s.awaitNew && len(s.unknown) == 0 {
		return nil
	}
	return RootNames(s.View, func(oid uint32) *row.Schema { return check.Tables[oid].Now })
}

func isRenamed(t *row.Schema, check ingest.Check) bool {
	now := check.Tables[t.OID].Now
	return now != nil && !sameName(t, now)
}

func sameName(a, b *row.Schema) bool { return a.Name == b.Name && a.Namespace == b.Namespace }

// isChecked reports whether a check has found and handled all tables.
func (s scope) isChecked(check ingest.Check) bool {
	if s.awaitNew && check.Partial {
		return false
	}
	return !slices.ContainsFunc(s.tables, func(t *row.Schema) bool {
		found := check.Tables[t.OID]
		return found.Sign == nil || found.Failed
	})
}

// isUnchanged reports whether a look has found nothing that a check does not know.
func (s scope) isUnchanged(check ingest.Check, seen *look) bool {
	return s.isChecked(check) && !slices.ContainsFunc(s.tables, func(t *row.Schema) bool {
		known := check.Tables[t.OID]
		tookName := func(other *row.Schema) bool {
			return sameName(t, other) && !slices.ContainsFunc(known.Successors, func(next *row.Schema) bool { return next.OID == other.OID })
		}
		return !seen.Unchanged(known.Sign) || isRenamed(t, check) && slices.ContainsFunc(seen.named, tookName)
	})
}

// newTenant returns a tenant of the scope that is no branch, and whose root table is among the named ones, or "".
func (s scope) newTenant(check ingest.Check, named []*row.Schema, tables *ingest.Tables) string {
	tenancy, _ := s.View.Declared().Tenancy()
	for _, t := range named {
		wanted := s.awaitNew && s.View.Tenant(t.Namespace) == nil || slices.Contains(s.unknown, t.Namespace)
		if !wanted || !slices.Contains(s.rootNames(check), t.Name) {
			continue
		}
		pattern := strings.TrimSuffix(s.View.Declared().Uses()[0], "."+tenancy.Table) // the root comes first
		if !tablename.MatchSchema(pattern, t.Namespace) {
			continue
		}
		if captures, err := cdc.Captures(tables.Names()); err != nil || captures(t) {
			return t.Namespace
		}
	}
	return ""
}

// verdict returns what the known migrations demand of a read. unseen may be nil. Watermark and stale tenants are
// left to the node that runs the projector.
func (s scope) verdict(m *mirror.Mirror, unseen func(oid uint32) bool) wire.Confirmation {
	p := trust.Projector{
		View:       func() *views.View { return s.View },
		Rebuilding: s.isSwitching(),
		Pause:      func() ([]string, time.Time) { return s.Paused, time.Time{} },
		Tenants:    func() trust.Tenants { return trust.Tenants{Paused: s.PausedTenants} },
	}
	tables := trust.Tables{Unseen: unseen, Doubts: m, Load: m.LoadState}
	return verdictOf(trust.Of(p, tables, s.tenants))
}

// isSwitching reports whether the next definition makes other documents of the present tenants.
func (s scope) isSwitching() bool {
	if s.Next == nil {
		return false
	}
	if _, hasTenants := s.View.Declared().Tenancy(); !hasTenants {
		return !s.Next.Same(s.View)
	}
	tenants := s.tenants
	if tenants == nil {
		tenants = s.View.Branches()
	}
	return slices.ContainsFunc(tenants, func(name string) bool {
		now, next := s.View.Tenant(name), s.Next.Tenant(name)
		return now != nil && (next == nil || !next.Same(now))
	})
}
