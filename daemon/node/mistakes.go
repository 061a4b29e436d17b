package node

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/store/cluster"
)

// sharingAddress returns the other processes of a roster that have an address, and are not earlier ones of a node.
func sharingAddress(r cluster.Roster, name, address string) (instances []string) {
	for _, other := range r.Nodes {
		if other.Name != name && other.Address == address {
			instances = append(instances, other.Instance)
		}
	}
	return instances
}

// addressTaken returns why other nodes cannot reach this one, or "". Of two nodes with one address, only the later one
// counts as wrong, so that the cluster keeps its leader.
func (n *node) addressTaken() string {
	earlier := n.sameAddress.Load()
	if earlier == nil || len(*earlier) == 0 {
		return ""
	}
	for _, other := range n.member.Roster().Nodes {
		if other.Alive && slices.Contains(*earlier, other.Instance) {
			return fmt.Sprintf("node %s has the same address, %s; give each node its own cluster.address", other.Name, other.Address)
		}
	}
	return ""
}

// mistake returns the setting that keeps a follower from being ready, or "".
func (n *node) mistake() string {
	if why := n.addressTaken(); why != "" {
		return why
	}
	if reader := n.sinkReader.Load(); reader != nil {
		return reader.Misplaced()
	}
	return ""
}
