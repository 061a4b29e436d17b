package rest

import (
	"net/url"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/blob"
)

// ListQuery adds the options of a list and the token of a page to query, and returns it.
func ListQuery(query url.Values, opts blob.ListOptions, tokenName, token string) url.Values {
	for name, value := range map[string]string{"prefix": opts.Prefix, "delimiter": opts.Delimiter, tokenName: token} {
		if value != "" {
			query.Set(name, value)
		}
	}
	return query
}

// Page returns the objects and the prefixes, which the services list separately, in the order of their keys.
func Page(objects []*blob.ListObject, prefixes []string) []*blob.ListObject {
	for _, prefix := range prefixes {
		objects = append(objects, &blob.ListObject{Key: prefix, IsDir: true})
	}
	slices.SortFunc(objects, func(a, b *blob.ListObject) int { return strings.Compare(a.Key, b.Key) })
	return objects
}
