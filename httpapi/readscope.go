package httpapi

import (
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/query"
	"github.com/lanternist/lanternist/internal/text/searchbox"
	"github.com/lanternist/lanternist/mirror"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
)

// readScope is the part of a view that a request can read. A migration of another tenant does not delay the request.
// The zero value is all of any view.
type readScope struct {
	reader  *viewReader
	tenants []string // nil for all documents
}

// scope returns the part of the view that the caller's rule grants.
func (r *viewReader) scope() readScope {
	whole := readScope{reader: r}
	if !r.restricted() {
		return whole
	}
	if _, ok := whole.tenancy(); !ok {
		return whole
	}
	var tenants []string
	for _, conditions := range r.grant.Alternatives() {
		s := whole
		for _, c := range conditions {
			s = s.where(c.Field, c.Values...)
		}
		if s.tenants == nil {
			return whole
		}
		tenants = append(tenants, s.tenants...)
	}
	return whole.only(tenants)
}

func (s readScope) tenancy() (views.Tenancy, bool) {
	return s.reader.view.Definition.Declared().Tenancy()
}

// where narrows the scope to the documents that have one of the values in a field.
func (s readScope) where(field string, values ...string) readScope {
	if t, ok := s.tenancy(); !ok || t.Field != field {
		return s
	}
	return s.only(values)
}

func (s readScope) only(tenants []string) readScope {
	kept := []string{}
	for _, name := range tenants {
		if s.includes(name) && !slices.Contains(kept, name) {
			kept = append(kept, name)
		}
	}
	s.tenants = kept
	return s
}

func (s readScope) includes(tenant string) bool {
	return s.tenants == nil || slices.Contains(s.tenants, tenant)
}

// byIDs narrows the scope to some documents. Without ids it stays the same.
func (s readScope) byIDs(ids ...string) readScope {
	t, ok := s.tenancy()
	if !ok || len(ids) == 0 {
		return s
	}
	tenants := make([]string, len(ids))
	for i, id := range ids {
		tenants[i] = t.SchemaOf(id)
	}
	return s.only(tenants)
}

func (s readScope) byLookup(l views.Lookup, values []string) readScope {
	for i, field := range l.Fields {
		s = s.where(field, values[i])
	}
	return s
}

func (s readScope) byFilters(filters []query.Filter) readScope {
	for _, f := range filters {
		if f.Op == query.In && !f.Not {
			s = s.where(f.Field, f.Values...)
		}
	}
	return s
}

// bySearch is byFilters, unless the search also counts the documents of other tenants.
func (s readScope) bySearch(r searchbox.Request) readScope {
	t, _ := s.tenancy()
	isTenant := func(field string) bool { return strings.HasPrefix(field+".", t.Field+".") }
	if slices.ContainsFunc(r.IgnoreOwnFilter, isTenant) {
		return s
	}
	return s.byFilters(r.Filters)
}

// deadline returns the end of the request's wait. A read that is repeated for a replaced view gets no more time.
func (s readScope) deadline(wait time.Duration) time.Time {
	if s.reader == nil || s.reader.began.IsZero() {
		return time.Now().Add(wait)
	}
	return s.reader.began.Add(wait)
}

// isReplaced reports whether the server no longer has the view as the request has opened it.
func (s readScope) isReplaced() bool {
	return s.reader != nil && s.reader.views.own(s.reader.name()) != s.reader.view
}

// staleProjector is a Projector whose watermark does not cover all tenants. A *projectors.Runner is one.
type staleProjector interface{ Stale() projectors.Stale }

// staleTenant returns a tenant of the scope that the watermark does not cover, and reports whether one exists. A view
// without tenants has the name "". Call it after Watermark.
func (s readScope) staleTenant(p Projector) (string, bool) {
	if vectors, ok := p.(byVectors); ok {
		p = vectors.vectorProjector
	}
	if partial, ok := p.(staleProjector); ok {
		stale := partial.Stale().Branches
		if i := slices.IndexFunc(stale, s.includes); i >= 0 {
			return stale[i], true
		}
	}
	return "", false
}

// currentAt returns at, or the earlier time since which the scope's documents are known to miss changes. Their position
// then proves nothing: the stream continues without the changes of a table that was rewritten, replaced or unpublished.
func (s readScope) currentAt(p Projector, m *mirror.Mirror, at time.Time) time.Time {
	lower := func(since time.Time) {
		if !since.IsZero() && since.Before(at) {
			at = since
		}
	}
	if pausing, ok := p.(interface{ PausedSince() time.Time }); ok {
		lower(pausing.PausedSince())
	}
	if partial, ok := p.(staleProjector); ok {
		lower(partial.Stale().Earliest(s.includes))
	}
	if defined, ok := p.(interface{ Definition() projectors.Definition }); ok {
		for _, oid := range m.Doubted() {
			d := m.Doubt(oid)
			if slices.ContainsFunc(s.parts(defined.Definition().View), func(v *views.View) bool { return v.InDoubt(oid, d) }) {
				lower(d.Noticed)
			}
		}
	}
	return at
}

// parts returns the view, or the branches of the scope's tenants.
func (s readScope) parts(v *views.View) (parts []*views.View) {
	if s.tenants == nil {
		return []*views.View{v}
	}
	for _, name := range s.tenants {
		if branch := v.Tenant(name); branch != nil {
			parts = append(parts, branch)
		}
	}
	return parts
}
