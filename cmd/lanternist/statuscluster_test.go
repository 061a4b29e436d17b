package main

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/wire"
)

func TestStatusWithoutLeader(t *testing.T) {
	var out strings.Builder
	status := &wire.Status{Starting: "no node holds the duty source", NotReady: []string{"no node holds the duty source"}, Cluster: &wire.ClusterStatus{
		Node: "b", Reachable: true,
		Nodes: []wire.NodeStatus{
			{Name: "a", Waiting: "outdated reason"},
			{Name: "b", Alive: true, Waiting: "it loads public.orders", Unreachable: []string{"cache"}},
			{Name: "c", Alive: true, Ready: true, DigestDiffers: true},
		},
		Duties: []wire.DutyStatus{{Name: "source", Term: 3, Node: "a"}, {Name: "view/orders", Term: 2, Node: "b", Held: true}},
	}}
	if err := (&statusCmd{}).print(&app{stdout: &out}, status); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"NOT READY; no leader answers: no node holds the duty source", "DOWN", "view/orders", "node b is not ready: it loads public.orders",
		"node b cannot reach: cache", "lanternist step-down --to c --adopt", "duty source has no live holder",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the output lacks %q:\n%s", want, &out)
		}
	}
	if strings.Contains(out.String(), "outdated reason") {
		t.Errorf("the output has the reason of a node that is down:\n%s", &out)
	}
	if err := notReady(status); err.Error() != "not ready: no node holds the duty source" {
		t.Errorf("--check: %v", err)
	}
}

func TestAdoptNeedsNode(t *testing.T) {
	if code, _, stderr := lanternist("step-down", "--adopt"); code != exitBadInput || !strings.Contains(stderr, "--adopt needs --to") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}
