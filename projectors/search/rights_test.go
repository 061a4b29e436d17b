package search

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
)

// TestCheckRights: the error names each missing right, and the hint lists all that are needed.
func TestCheckRights(t *testing.T) {
	t.Parallel()
	rights := func(read, templates bool) *Client {
		return proxy(t, func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path != "/_security/user/_has_privileges" {
				return false
			}
			index := map[string]bool{"read": read, "write": true, "manage": true}
			answer(w, http.StatusOK, map[string]any{
				"cluster": map[string]bool{"monitor": true, "manage_index_templates": templates},
				"index":   map[string]any{"orders": index, "orders-g*": index},
			})
			return true
		})
	}
	for _, c := range []struct {
		read, templates bool
		audit           string
		want            string
	}{
		{true, true, "events-2*", ""},
		{true, false, "", ""}, // Store.Check alone needs the other right
		{false, true, "", "the user lacks rights: read on orders; read on orders-g*"},
		{true, false, "events-2*", "the user lacks rights: manage_index_templates on the cluster"},
	} {
		client := rights(c.read, c.templates)
		mayCheck, err := client.CheckRights(t.Context(), []*Store{newStore(client, "orders", orderFields(), nil)}, c.audit)
		if mayCheck != c.templates || (err == nil) != (c.want == "") || err != nil && err.Error() != c.want {
			t.Errorf("read %t, templates %t: %t, %v, want %q", c.read, c.templates, mayCheck, err, c.want)
		}
		if err == nil {
			continue
		}
		for _, right := range []string{"read", "write", "manage", "monitor", "manage_index_templates"} {
			if sink.Class(err) != sink.Fatal || !strings.Contains(sink.Hint(err), right) {
				t.Errorf("%s with the hint %q, want fatal and a hint with %s", sink.Class(err), sink.Hint(err), right)
			}
		}
	}
	c := client(t) // security is off
	if mayCheck, err := c.CheckRights(t.Context(), nil, "events-2*"); !mayCheck || err != nil {
		t.Errorf("without security: %t, %v", mayCheck, err)
	}
}

func TestRightsOnTheIndexOfTerms(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var asked struct{ Index []struct{ Names []string } }
		if err := json.NewDecoder(r.Body).Decode(&asked); err != nil && r.Method == http.MethodPost {
			t.Error(err)
		}
		rights := map[string]granted{}
		for _, index := range asked.Index {
			for _, name := range index.Names {
				rights[name] = granted{"manage": strings.HasPrefix(name, "p-orders")}
			}
		}
		answer(w, http.StatusOK, map[string]any{"index": rights})
	}))
	t.Cleanup(server.Close)
	c := clientOf(t, Config{URLs: []string{server.URL}, Prefix: "p-"})
	stores := []*Store{newStore(c, "orders", orderFields(), nil)}
	const want = "the user lacks rights: manage on p-cluster.terms; manage on p-cluster.terms.orders.*"
	if _, err := c.CheckRights(t.Context(), stores, ""); err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestRightsAreNotAskedOfOpenSearch(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_, _ = w.Write([]byte(`{"version": {"distribution": "opensearch", "number": "2.19.0"}}`))
	}))
	t.Cleanup(server.Close)
	if mayCheck, err := clientOf(t, Config{URLs: []string{server.URL}}).CheckRights(t.Context(), nil, ""); !mayCheck || err != nil {
		t.Errorf("got %t, %v", mayCheck, err)
	}
}
