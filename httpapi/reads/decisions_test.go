package reads

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/access"
)

func TestTooManyValuesAreLogged(t *testing.T) {
	t.Parallel()
	for _, rows := range []string{"{tenant: user.tenants}", `{any: [{tenant: user.tenants}, {status: "'open'"}]}`} {
		w := newLiveWorld(t, followedInMemory)
		for _, c := range []struct{ values, warnings int }{{1024, 0}, {1025, 1}, {1026, 1}} {
			w.apply(t, "access: [{rule: member, rows: "+rows+", fields: all}]", func(callers ticketCallers) {
				callers["ada"] = &access.Principal{Name: "ada", Claims: map[string]any{"tenants": slices.Repeat([]any{"acme"}, c.values)}}
			})
			w.ask(http.MethodGet, "ada", "/v1/views/tickets/1").want(t, 404)
			if got := strings.Count(w.log.String(), "rule member: user.tenants has more than 1024 values"); got != c.warnings {
				t.Errorf("%s with %d values: got %d warnings, want %d", rows, c.values, got, c.warnings)
			}
		}
	}
}
