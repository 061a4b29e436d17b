package reads

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/views/query"
)

func ruleWithAny(alternatives string) string {
	return "access: [{rule: r, rows: {any: [" + alternatives + "]}, fields: all}]"
}

func TestLookupUnderAlternatives(t *testing.T) {
	w := newRuledWorld(t, inMemory, ticketsOf(adas("1"), foreign("2")))
	const otherTenant = "?status=open&tenant=" + marker
	w.setRules(t, ruleWithAny("{tenant: user.tenant}, {owner: user.id}"))
	wantSame(t, "her ticket in another tenant", fmt.Sprint(w.pagesOf("member", otherTenant)), "[[2]]")

	// The sink is not read if each alternative contradicts the lookup.
	w.setRules(t, ruleWithAny(`{tenant: user.tenant}, {status: "'public'"}`))
	w.down.Store(new(query.ErrUnavailable))
	w.as("member", otherTenant).want(t, 200)
}

func TestScopeOfAlternatives(t *testing.T) {
	view := strings.Replace(ticketsYAML, "from: public.", "schemas: {like: \"pub*\", field: schema}\nfrom: ", 1)
	for alternatives, want := range map[string]string{
		"{schema: user.tenant}, {schema: user.id, revision: 1}": `[]string{"acme", "ada"}`,
		"{schema: user.tenant}, {owner: user.absent}":           `[]string{"acme"}`,
		"{schema: user.tenant}, {owner: user.id}":               `[]string(nil)`,
	} {
		v, set := compileTickets(t, view+ruleWithAny(alternatives))
		r := &viewReader{view: &View{Definition: v}}
		r.grant, _ = set.Grant(v, ticketUsers["member"].Claims)
		wantSame(t, alternatives, fmt.Sprintf("%#v", r.scope().tenants), want)
	}
}

func TestLiveQueriesOfAlternativesAreNotBroad(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	w.apply(t, ruleWithAny("{tenant: user.tenant}, {owner: user.id}"), func(c ticketCallers) {
		c["guest"].Claims = map[string]any{"tenant": "acme", "id": "eve"}
	})
	var ada *liveClient
	for range live.MaxBroad + 1 {
		ada = w.follow("member", "").want("start []")
	}
	eve := w.follow("guest", "").want("start []")
	w.write(adas("1"), foreign("2"))
	ada.want("put 1; put 2")
	eve.want("put 1")
}
