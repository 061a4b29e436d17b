package callers

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/views/plan"
)

// TestHistoryAloneIsAChange checks that apply and the nodes of a cluster notice a rule that gains or loses history.
func TestHistoryAloneIsAChange(t *testing.T) {
	with := strings.Replace(viewWithRules, "fields: all", "fields: all, history: true", 1)
	deployment := func(text string) *plan.Deployment {
		return &plan.Deployment{Settings: []plan.Setting{{Name: "access", Value: "set"}}, Access: Describe(accessConfig(t), parseView(t, text))}
	}
	target := func(text string) *shared.Target {
		return &shared.Target{Files: []shared.File{{Name: "orders.yaml", Text: text}}}
	}
	for _, c := range []struct{ was, is, want string }{
		{viewWithRules, with, "+ access.owner.history: true"},
		{with, viewWithRules, "- access.owner.history"},
	} {
		if p := plan.New(deployment(c.was), deployment(c.is), plan.Options{}); p.Empty() || !strings.Contains(p.Text(), c.want) {
			t.Errorf("the plan lacks %q:\n%s", c.want, p.Text())
		}
		if was, is := target(c.was), target(c.is); was.Equal(is) || !slices.Equal(was.Differences(is), []string{"view orders"}) {
			t.Errorf("the targets differ in %q", was.Differences(is))
		}
	}
}
