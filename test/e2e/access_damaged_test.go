package e2e

import (
	"maps"
	"net/http"
	"testing"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestGuestWithADamagedRole reads by all routes as a guest whose role is absent or has another type.
func TestGuestWithADamagedRole(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	const view = `view: project
from: projects
cache: {lookups: [kind]}
postgres:
fields: {id: , kind: , org: , team: , email: }
access:
  - {rule: guest, when: "user.role == 'guest'", rows: {team: user.team}, fields: [id, kind]}
  - {rule: member, rows: {org: user.org}, fields: all`
	guest := &claimant{key: access.NewKey(), claims: map[string]any{"role": "guest", "team": 1, "org": 1}}
	callers := []*claimant{guest, {key: access.NewKey(), claims: map[string]any{"team": 1, "org": 1}}}
	for _, role := range []any{[]string{"guest"}, []string{}, 1, false} {
		c := &claimant{key: access.NewKey(), claims: maps.Clone(guest.claims)}
		c.claims["role"], callers = role, append(callers, c)
	}
	m := &accessModel{installation: installForClaimants(t, projectsSchema, "public.projects", callers...)}
	readsNoMore := func() {
		for _, request := range projectReads {
			var allowed seenValues
			devstack.Eventually(t, reachWithin, func() (err error) {
				allowed, err = m.seenBy(guest, request)
				return err
			})
			for _, c := range callers[1:] {
				seen, _ := m.seenBy(c, request) // a refusal shows nothing
				if more := seen.beyond(allowed); len(more) > 0 {
					t.Errorf("%s shows %v to %v", request, more, c.claims)
				}
			}
		}
	}

	m.put("project", view+", when: has(user.org)}")
	d := m.start()
	d.ready()
	m.awaitViewAnswers(callers[1].key, http.StatusOK, `{"id":9,"kind":"any"}`, projectPaths...) // what both rules grant
	readsNoMore()

	m.put("project", view+`, when: "user.role != 'guest'"}`)
	m.want(t, 0, "", "apply", "--wait")
	m.awaitViewAnswers(callers[2].key, http.StatusNotFound, "view_not_found", projectPaths...)
	readsNoMore()

	m.put("project", view+"}")
	m.want(t, 2, `give rule "member" a when`, "apply")
	d.stop()
	d = m.start()
	d.ready()
	readsNoMore()
	d.stop()
}
