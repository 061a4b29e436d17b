package reads

import (
	"testing"

	"github.com/lanternist/lanternist/httpapi/route"
)

func TestRequestOfAnEndUserNeedsClaimsForAViewWithRules(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1")))
	for _, path := range []string{"/1", "?status=open", "/search", "/1/history", "/v1/live/tickets/1"} {
		w.as("reader", path, route.EndUserHeader, "true").want(t, 403).code(t, "claims_required")
	}
	w.as("member", "/1", route.EndUserHeader, "true").want(t, 200)
	w.rules.Store(nil)
	w.as("reader", "/1", route.EndUserHeader, "true").want(t, 200)
}
