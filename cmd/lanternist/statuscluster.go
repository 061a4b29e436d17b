package main

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/store/cluster"
)

// printCluster prints the nodes with their duties, followed by an empty line. It prints nothing without a cluster.
func printCluster(w io.Writer, c *wire.ClusterStatus) error {
	if c == nil {
		return nil
	}
	rows, notes := make([][]string, 0, len(c.Nodes)), ""
	if !c.Reachable {
		notes += output.Escapef("node %s cannot reach the state of the cluster (journal.url), so this list may be outdated\n", c.Node)
	}
	for _, n := range c.Nodes {
		role := "follower"
		if n.Name == c.Leader {
			role = "leader"
		}
		rows = append(rows, []string{output.EscapeLine(n.Name), role, nodeState(&n), output.EscapeLine(n.Version), output.EscapeLine(n.Address), dutiesOf(c, n.Name)})
		notes += nodeNotes(&n)
	}
	for _, d := range c.Duties {
		switch {
		case d.Held:
		case d.Next != "":
			notes += output.Escapef("duty %s is moving to node %s\n", d.Name, d.Next)
		default:
			notes += output.Escapef("duty %s has no live holder\n", d.Name)
		}
	}
	err := output.Table(w, []string{"NODE", "ROLE", "STATE", "VERSION", "ADDRESS", "DUTIES"}, rows)
	fmt.Fprintln(w, notes)
	return err
}

func nodeState(n *wire.NodeStatus) string {
	switch {
	case !n.Alive:
		return "DOWN"
	case n.DigestDiffers:
		return "OTHER SETTINGS"
	case !n.Ready:
		return "NOT READY"
	}
	return "ready"
}

// nodeNotes returns a line for each problem of a live node.
func nodeNotes(n *wire.NodeStatus) (notes string) {
	switch {
	case !n.Alive:
		return ""
	case n.DigestDiffers:
		notes = output.Escapef("node %s has other settings than the cluster, and takes no duty; restart it with the files of the leader, "+
			"finish the deployment with lanternist apply, or store its settings: lanternist step-down --to %s --adopt\n", n.Name, n.Name)
	case !n.Ready && n.Waiting != "":
		notes = output.Escapef("node %s is not ready: %s\n", n.Name, n.Waiting)
	}
	if len(n.Unreachable) > 0 {
		notes += output.Escapef("node %s cannot reach: %s\n", n.Name, strings.Join(n.Unreachable, ", "))
	}
	return notes
}

// viewsNamedMax is how many views of a node are named. More are counted.
const viewsNamedMax = 3

// dutiesOf describes the duties that a node holds.
func dutiesOf(c *wire.ClusterStatus, node string) string {
	var parts, views []string
	for _, d := range c.Duties {
		switch {
		case !d.Held || d.Node != node:
		case d.Name == cluster.Source:
			parts = append(parts, fmt.Sprintf("source (term %d)", d.Term))
		default:
			views = append(views, output.EscapeLine(d.Name))
		}
	}
	if len(views) > viewsNamedMax {
		views = []string{output.Count(len(views), "view", "views")}
	}
	return cmp.Or(strings.Join(append(parts, views...), ", "), "none")
}
