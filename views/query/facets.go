package query

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// allKeys follows the path of an object in a facet. The values of that facet are the keys of the object.
const allKeys = ".*"

// planFacets finds the fields of the facets, and returns their problems.
func (p *Plan) planFacets() (problems []string) {
	for _, name := range p.Query.Facets {
		object, all := strings.CutSuffix(name, allKeys)
		if !all || !p.Fields.isOpen(object) {
			object, all = name, false
		}
		f, err := p.Fields.documentField(object, "counted")
		switch {
		case err != nil || !all:
		case !f.HasKeys:
			err = fmt.Errorf("the keys of %q are not indexed, because it is not a join with key and value; name each key", object)
		case !p.Fields.Numbers:
			err = fmt.Errorf("the keys of %q are not indexed, because %s", object, p.Fields.NumbersObstacle)
		default:
			f = &Field{Path: name, Exact: name, Keys: true, Object: object, Nesting: f.Nesting, Origin: f.Origin, Lossy: f.Lossy}
		}
		if err != nil {
			problems = append(problems, "facets: "+err.Error())
		}
		p.Facets = append(p.Facets, f)
	}
	return problems
}

// DescribeFacets marks the facets of a result that list keys, and those that Facet.Sort must order by value.
func (p *Plan) DescribeFacets(r *Result) {
	for i := range r.Facets {
		if r.Facets[i].Keys = p.Facets[i].Keys; slices.Contains(p.Query.ByValue, r.Facets[i].Field) {
			r.Facets[i].order = p.Facets[i]
		}
	}
}

// Sort orders the buckets by their values if Query.ByValue has the field, and otherwise by their counts.
func (f *Facet) Sort() {
	slices.SortStableFunc(f.Buckets, func(a, b Bucket) int {
		if f.order == nil {
			return cmp.Compare(b.Count, a.Count)
		}
		return f.order.rank(a.Value).compare(f.order.rank(b.Value), false)
	})
}

// KeyPaths returns the path of each bucket of a facet with Keys.
func (f *Facet) KeyPaths() (paths []string) {
	for _, bucket := range f.Buckets {
		var key string
		if json.Unmarshal(bucket.Value, &key) == nil {
			paths = append(paths, strings.TrimSuffix(f.Field, "*")+key)
		}
	}
	return paths
}
