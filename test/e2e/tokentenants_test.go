package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// TestTokensOfTenants adds, migrates, pauses and drops a tenant, while the others read their writes.
func TestTokensOfTenants(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	others := testplan.Size(3, 200)
	var setup []string
	for n := range others {
		setup = append(setup, createTenant(n+1))
	}
	user, pausedUser := tenantCaller("tenant_1"), tenantCaller("tenant_0")
	in := installForClaimants(t, strings.Join(setup, ";"), `"tenant_*.orders"`, user, pausedUser)
	in.setInSource("schema_check: 1h")
	in.put("all_orders", `view: all_orders
schemas: {like: "tenant_*", field: tenant}
from: orders
where: row.total >= 0
fields: {id: , total: , country_id: }
search: {}
cache: {lookups: [tenant]}
access: [{rule: own, rows: {tenant: user.tenant}, fields: all}]
`)
	in.start().ready()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	reading := make(chan error, 1)
	go func() { reading <- in.changeAndReadTenants(ctx, others) }()

	paths := []string{"all_orders/tenant_0:1", "all_orders?tenant=tenant_0", "all_orders/search?filter=tenant:tenant_0"}
	in.firstAnswers(in.position(), 404, "", paths[0])
	in.firstAnswers(in.commitWithToken(createTenant(0)), 200, `"id":1,"total":0`, paths...)
	in.firstAnswers(in.commitWithToken(createTenant(999)), 200, "tenant_999", "all_orders/search?filter=total:999")
	in.firstAnswers(in.commitWithToken("ALTER TABLE tenant_0.orders ALTER total TYPE int USING 7"), 200, `"total":7`, paths...)

	token := in.commitWithToken("ALTER TABLE tenant_0.orders DROP total")
	held := withToken(token, "100ms", append(paths, "all_orders/search", "all_orders/search?filter=tenant:tenant_1&facets=tenant&ignore_own_filter=tenant")...)
	check(t, in.viewAnswers(in.credential, 504, "", held...))
	in.awaitViewAnswers(in.credential, 504, "is paused", held...)
	in.firstAnswers(token, 200, "tenant_1", "all_orders/tenant_1:1", "all_orders?tenant=tenant_1", "all_orders/search?filter=tenant:tenant_1")
	in.withCredential(user.key).firstAnswers(token, 404, "", paths[0])
	in.edit("access:\n", "access:\n  max_staleness: 5s\n")
	in.want(t, 0, "max_staleness", "apply")
	in.awaitViewAnswers(pausedUser.key, 503, "access.max_staleness", paths[0])
	in.awaitViewAnswers(user.key, 200, "tenant_1", withToken(token, "2s", "all_orders/search")...)

	in.firstAnswers(in.commitWithToken("DROP SCHEMA tenant_0 CASCADE"), 404, "", paths[0])
	in.firstAnswers(in.position(), 200, fmt.Sprintf(`"total":%d`, 2*others+2), "all_orders/search")
	stop()
	check(t, <-reading)
}
