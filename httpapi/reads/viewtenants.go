package reads

import (
	"slices"

	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// tenantProjector is a Projector that knows which schemas of its documents still exist.
type tenantProjector interface {
	// Tenants returns the tenancy of the live generation with all its schemas, and those that were dropped or renamed
	// since. It reports false if they are not known.
	Tenants() (tenancy views.Tenancy, gone []string, known bool)
}

// goneTenants has the schemas whose documents no caller gets, because their names may have new owners.
type goneTenants struct {
	views.Tenancy
	gone []string
}

// tenantsOf returns the tenants that a projector withholds. It reports false if it cannot tell. Only the holder of a
// view knows their names.
func tenantsOf(p Projector) (t goneTenants, known bool) {
	tenants := traitsOf(p).tenants
	if tenants == nil {
		return t, true
	}
	t.Tenancy, t.gone, known = tenants.Tenants()
	return t, known
}

// goneTenants is tenantsOf with a Problem as its error.
func (r *viewReader) goneTenants(p Projector) (goneTenants, error) {
	t, known := tenantsOf(p)
	if !known {
		return t, r.unavailable(reasonUnknown)
	}
	return t, nil
}

// has reports whether a document belongs to one of the tenants.
func (t goneTenants) has(id string) bool {
	return len(t.gone) > 0 && slices.Contains(t.gone, t.SchemaOf(id))
}

// exclude keeps a query from finding the tenants' documents. It reports false if no field identifies the tenant.
func (t goneTenants) exclude(q *query.Query) bool {
	if len(t.gone) == 0 {
		return true
	}
	kept := slices.DeleteFunc(slices.Clone(t.Schemas), func(schema string) bool { return slices.Contains(t.gone, schema) })
	only := query.Filter{Field: t.Field, Op: query.In, Values: kept}
	if q.Restriction != nil { // the field may be hidden
		q.Restriction.Conditions = append(q.Restriction.Conditions, only)
	} else {
		q.Filters = append(slices.Clip(q.Filters), only)
	}
	return t.Field != "" && len(kept) > 0
}
