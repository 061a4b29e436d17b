package search

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/projectors/sink"
)

// hintRights lists every right that Lanternist uses, whichever of them is missing.
const hintRights = "grant the user read, write and manage on the indices of the prefix, and monitor on the cluster; " +
	"for the audit index and for `lanternist check` also manage_index_templates on the cluster"

// rightTemplates is needed for the audit index, and to check an index without creating it.
const rightTemplates = "manage_index_templates"

// granted reports whether a user has each right, by its name.
type granted map[string]bool

// missing lists the rights that are not granted, in alphabetical order.
func (g granted) missing() []string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(g)) {
		if !g[name] {
			names = append(names, name)
		}
	}
	return names
}

// CheckRights returns a fatal error that names the rights which the user does not have on the cluster and on the
// indices of stores. audit is the pattern of the audit index's names, or "" if there is none. A cluster without
// security grants everything. mayCheck reports whether the user has the right that Store.Check needs.
func (c *Client) CheckRights(ctx context.Context, stores []*Store, audit string) (mayCheck bool, err error) {
	switch p, err := c.recognize(ctx); {
	case err != nil:
		return false, fmt.Errorf("ask for the user's rights: %w", classify(err))
	case p.openSearch: // it has no such request, and Amazon's service answers unknown ones with 401
		return true, nil
	}
	var indices, managed []string
	if audit != "" {
		indices = append(indices, audit)
	}
	for _, s := range stores {
		indices = append(indices, s.names.alias, s.names.pattern)
		managed = append(managed, s.names.terms, s.names.termPrefix+"*")
	}
	slices.Sort(managed)
	body := map[string]any{"cluster": []string{"monitor", rightTemplates}}
	if len(indices) > 0 {
		asked := []any{map[string]any{"names": indices, "privileges": []string{"read", "write", "manage"}}}
		if len(managed) > 0 {
			asked = append(asked, map[string]any{"names": slices.Compact(managed), "privileges": []string{"manage"}})
		}
		body["index"] = asked
	}
	var answer struct {
		Cluster granted            `json:"cluster"`
		Index   map[string]granted `json:"index"`
	}
	err = c.do(ctx, esapi.SecurityHasPrivilegesRequest{Body: jsonBody{body}}, &answer)
	switch statusOf(err) {
	case http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed: // there is no such request without security
		return true, nil
	}
	if err != nil {
		return false, fmt.Errorf("ask for the user's rights: %w", classify(err))
	}
	mayCheck = answer.Cluster[rightTemplates]
	if audit == "" {
		delete(answer.Cluster, rightTemplates)
	}
	var lacks []string
	for _, right := range answer.Cluster.missing() {
		lacks = append(lacks, right+" on the cluster")
	}
	for _, index := range slices.Sorted(maps.Keys(answer.Index)) {
		if missing := answer.Index[index].missing(); len(missing) > 0 {
			lacks = append(lacks, strings.Join(missing, ", ")+" on "+index)
		}
	}
	if len(lacks) > 0 {
		return mayCheck, sink.Fatalf(hintRights, "the user lacks rights: %s", strings.Join(lacks, "; "))
	}
	return mayCheck, nil
}
