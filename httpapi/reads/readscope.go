package reads

import (
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/searchbox"
	"github.com/lanternist/lanternist/views/trust"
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
	return s.reader != nil && s.reader.views.Own(s.reader.name()) != s.reader.view
}

// trustOf returns how far the scope's documents can be trusted. If mark is nil, the answer has no position. If m is
// nil, it has no doubts. p may also be nil.
func (s readScope) trustOf(p Projector, mark marked, m *mirror.Mirror) trust.Answer {
	var facts trust.Projector
	if mark != nil {
		facts.Watermark = mark.Watermark
	}
	t := traitsOf(p)
	if t.pausing != nil {
		facts.Pause = func() ([]string, time.Time) { return nil, t.pausing.PausedSince() }
	}
	if t.stale != nil {
		facts.Tenants = func() trust.Tenants {
			stale := t.stale.Stale()
			return trust.Tenants{Stale: stale.Branches, Since: stale.Earliest(s.includes)}
		}
	}
	if t.defined != nil && m != nil {
		facts.View = func() *views.View { return t.defined.Definition().View }
	}
	return trust.Of(facts, trust.Tables{Doubts: m}, s.tenants)
}

// currentAt returns at, or the earlier time since which the scope's documents are known to miss changes. Their position
// then proves nothing: the stream continues without the changes of a table that was rewritten, replaced or unpublished.
func (s readScope) currentAt(p Projector, m *mirror.Mirror, at time.Time) time.Time {
	if since := s.trustOf(p, nil, m).Since; !since.IsZero() && since.Before(at) {
		return since
	}
	return at
}
