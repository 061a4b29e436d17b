package searchbox

import (
	"context"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views/query"
)

// countKeys adds a facet for each key that the answer lists in a facet such as attrs.*, and for each key in the filters.
func (b *Box) countKeys(ctx context.Context, r Request, answer *Answer) error {
	for i, keys := range answer.Facets {
		if !keys.Keys || slices.ContainsFunc(answer.Facets[:i], func(f query.Facet) bool { return f.Field == keys.Field }) {
			continue
		}
		each := r.counting()
		each.Facets, each.Stats, each.Distinct, each.Ranges, each.IgnoreOwnFilter = r.pathsOf(&keys), nil, nil, nil, nil
		if len(each.Facets) == 0 {
			continue
		}
		if slices.Contains(r.IgnoreOwnFilter, keys.Field) {
			each.IgnoreOwnFilter = each.Facets
		}
		if slices.Contains(r.ByValue, keys.Field) {
			each.ByValue = each.Facets
		}
		counted := *answer
		counted.Result = new(query.Result)
		if together := each.forHits(); len(together.Facets) > 0 {
			found, err := b.widen(ctx, together, answer)
			if err != nil {
				return err
			}
			counted.Result = found.Result
		}
		counted.Notes = answer.Notes
		if err := b.complete(ctx, each, &counted); err != nil {
			return err
		}
		answer.Notes = counted.Notes
		answer.Facets, answer.Approximate = append(answer.Facets, counted.Facets...), answer.Approximate || counted.Approximate
	}
	return nil
}

// pathsOf returns up to fieldsMax paths that get a facet. It prefers the paths that the filters name, and skips those
// that are in r.Facets already.
func (r Request) pathsOf(keys *query.Facet) []string {
	var chosen []string
	for _, f := range query.Leaves(r.Filters...) {
		if strings.HasPrefix(f.Field, strings.TrimSuffix(keys.Field, "*")) && !slices.Contains(chosen, f.Field) {
			chosen = append(chosen, f.Field)
		}
	}
	paths, room := keys.KeyPaths(), fieldsMax-len(chosen)
	paths = slices.DeleteFunc(paths, func(path string) bool {
		if i := slices.Index(chosen, path); i >= 0 {
			chosen = slices.Delete(chosen, i, i+1)
			return false
		}
		room--
		return room < 0
	})
	paths = slices.DeleteFunc(append(paths, chosen...), func(path string) bool { return slices.Contains(r.Facets, path) })
	return paths[:min(len(paths), fieldsMax)]
}
