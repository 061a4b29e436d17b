package views

import (
	"slices"

	"github.com/lanternist/lanternist/store/mirror"
)

// Tenants returns the schemas of a view with schemas. Any other view counts as one tenant with the name "".
func (v *View) Tenants() []string {
	if !v.tenants {
		return []string{""}
	}
	return v.Branches()
}

// Tenant returns the branch of one of Tenants, or nil. Its keys and ids lack the tenant's name.
func (v *View) Tenant(name string) *View {
	switch {
	case !v.tenants && name == "":
		return v
	case !v.tenants || v.union.byName[name] == nil:
		return nil
	}
	return v.union.byName[name].view
}

// TenantOf returns the tenant that an id names. The view need not have that tenant.
func (v *View) TenantOf(id string) string {
	if !v.tenants {
		return ""
	}
	return Tenancy{}.SchemaOf(id)
}

// TenantPrefix returns the prefix of a tenant's ids. The view need not have that tenant.
func (v *View) TenantPrefix(name string) string {
	if !v.tenants {
		return ""
	}
	return partEscaper.Replace(name) + ":"
}

// TenantKeys is Keys for one tenant. It visits nothing if the view does not have it.
func (v *View) TenantKeys(s *mirror.Snapshot, name string, visit func(key []byte, rec mirror.Record) error) error {
	switch {
	case v.Tenant(name) == nil:
		return nil
	case !v.tenants:
		return v.Keys(s, visit)
	}
	return scanBranches([]*branch{v.union.byName[name]}, s, visit)
}

// Ignoring returns a copy of the view in which no change affects the documents of some tenants. Affected and KeysUsing
// do not read their tables.
func (v *View) Ignoring(tenants map[string]bool) *View {
	rest := *v
	if !v.tenants {
		if tenants[""] {
			rest.union, rest.byTable, rest.byRow = nil, nil, false
		}
		return &rest
	}
	rest.union = new(*v.union)
	rest.union.byTable = map[uint32][]*branch{}
	for oid, users := range v.union.byTable {
		rest.union.byTable[oid] = slices.DeleteFunc(slices.Clone(users), func(b *branch) bool { return tenants[b.name] })
	}
	return &rest
}
