package reads

import (
	"context"
	"slices"

	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

const (
	// lookupSkippedMax is how many forbidden documents one page of a lookup may skip.
	lookupSkippedMax = 10_000
	// lookupBatchMax bounds the growth of the batches in which such a page is read.
	lookupBatchMax = 1000
)

// lookups returns the lookups that the caller may use. A restricted caller needs to see all their fields, so a lookup by
// a column that documents do not have is never among them.
func (r *viewReader) lookups() []views.Lookup {
	if r.view.Cache == nil {
		return nil
	}
	declared := r.view.Definition.Cache().Lookups
	if !r.restricted() {
		return declared
	}
	hidden := func(path string) bool {
		return fieldAt(r.view.Definition.Fields(), path) == nil || !r.grant.Visible(path)
	}
	return slices.DeleteFunc(slices.Clone(declared), func(l views.Lookup) bool { return slices.ContainsFunc(l.Fields, hidden) })
}

// lookup returns a page of one of r.lookups. Its error is a Problem, or that of the sink.
func (r *viewReader) lookup(ctx context.Context, l views.Lookup, values []string, after string, limit int) (query.Page, error) {
	if err := checkSearchable(r.projector()); err != nil {
		return query.Page{}, err
	}
	gone, err := r.goneTenants(r.projector())
	if err != nil {
		return query.Page{}, err
	}
	read := func(after string, limit int) (query.Page, error) {
		return r.lookUpCurrent(ctx, l.Name(), l.Value(values...), after, limit)
	}
	return readGuarded(ctx, r, r.projector(), func() (query.Page, error) {
		switch {
		case !r.restricted() && len(gone.gone) == 0:
			return read(after, limit)
		case r.restricted() && r.excludes(l, values):
			return query.Page{}, nil
		}
		return r.fillPage(read, gone, after, limit)
	})
}

// fillPage reads batches until it has a page of visible documents, and knows whether another follows. The size of the
// page and its cursor depend only on what is visible.
func (r *viewReader) fillPage(read func(after string, limit int) (query.Page, error), gone goneTenants, after string, limit int) (query.Page, error) {
	var page query.Page
	bytes, skipped := 0, 0
	for size := limit + 1; ; size = max(size, min(2*size, lookupBatchMax)) {
		batch, err := read(after, size)
		if err != nil {
			return query.Page{}, err
		}
		for _, doc := range batch.Documents {
			if doc.Body = r.admit(doc.Body); doc.Body == nil || gone.has(doc.ID) {
				if skipped++; skipped > lookupSkippedMax {
					return query.Page{}, route.NewProblem(route.CodeResultTooLarge, "the lookup is too broad; use one with more fields")
				}
				continue
			}
			if n := len(page.Documents); n == limit || n > 0 && bytes+len(doc.Body) > query.PageBytes {
				page.EndAt(page.Documents[n-1].ID)
				return page, nil
			}
			page.Documents, bytes = append(page.Documents, doc), bytes+len(doc.Body)
		}
		if after = batch.Next; after == "" {
			return page, nil
		}
	}
}

// sameTextClasses are the classes whose values have the same text in a condition and in a lookup.
var sameTextClasses = []row.Class{row.String, row.Enum, row.Int, row.Bool, row.UUID}

// excludes reports whether a lookup asks for a value that the grant forbids, such as another tenant. Such a lookup is
// not run, because skipping its documents would show how many there are.
func (r *viewReader) excludes(l views.Lookup, values []string) bool {
	allows := func(conditions []rules.Condition) bool { return !r.contradicts(conditions, l, values) }
	return r.grant.Empty() != nil || !slices.ContainsFunc(r.grant.Alternatives(), allows)
}

// contradicts reports whether no document of a lookup can meet all the conditions.
func (r *viewReader) contradicts(conditions []rules.Condition, l views.Lookup, values []string) bool {
	for _, c := range conditions {
		i := slices.Index(l.Fields, c.Field)
		if i < 0 {
			continue
		}
		if f := fieldAt(r.view.Definition.Fields(), c.Field); f == nil || f.Many || !slices.Contains(sameTextClasses, f.Type.Class) {
			continue
		}
		granted := slices.Clone(values)
		if !slices.ContainsFunc(c.Values, func(value string) bool {
			granted[i] = value
			return l.Value(granted...) == l.Value(values...)
		}) {
			return true
		}
	}
	return false
}
