package node

import (
	"testing"

	"github.com/lanternist/lanternist/store/cluster"
)

// A node that restarts within the timeout never looks dead.
func TestViewIsNotWithRestartedNode(t *testing.T) {
	for instance, want := range map[string]bool{"first": true, "second": false} {
		roster := cluster.Roster{
			Nodes:  []cluster.Node{{Name: "b", Instance: instance, Alive: true}},
			Duties: []cluster.Duty{{Name: cluster.ViewDuty("orders"), Node: "b", Instance: "first"}},
		}
		if got := newPlacer(&nodeParts{}, nil).isWith(roster, "orders", "b"); got != want {
			t.Errorf("with the %s process: %t, want %t", instance, got, want)
		}
	}
}
