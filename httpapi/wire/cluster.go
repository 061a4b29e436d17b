package wire

// ClusterStatus is the body of /v1/cluster.
type ClusterStatus struct {
	Node      string       `json:"node" doc:"The node that has answered."`
	Leader    string       `json:"leader,omitempty" doc:"The node that holds the duty source. Absent while no live node does."`
	Reachable bool         `json:"reachable" doc:"The node that has answered can store its heartbeats. Otherwise nodes and duties are as it saw them last."`
	Digest    string       `json:"digest,omitempty" doc:"The stored digest of the settings that must be equal on all nodes."`
	Nodes     []NodeStatus `json:"nodes" doc:"Ordered by name."`
	Duties    []DutyStatus `json:"duties" doc:"Ordered by name."`
}

// NodeStatus is the last heartbeat of a node.
type NodeStatus struct {
	Name          string   `json:"name"`
	Address       string   `json:"address"`
	Version       string   `json:"version"`
	Alive         bool     `json:"alive" doc:"It has sent a heartbeat within cluster.timeout."`
	Ready         bool     `json:"ready" doc:"It is alive, and can take a duty without loading anything."`
	Waiting       string   `json:"waiting,omitempty" doc:"Why it is not ready."`
	Digest        string   `json:"digest,omitempty"`
	DigestDiffers bool     `json:"digest_differs" doc:"Its settings differ from the stored ones. It takes no duty, and forwards all requests."`
	Unreachable   []string `json:"unreachable,omitempty" doc:"The source and the sinks that it cannot reach."`
}

// DutyStatus is a duty with its holder.
type DutyStatus struct {
	Name string `json:"name" doc:"source, or view/ and the name of a view."`
	Term uint64 `json:"term" doc:"Increases with each change of the holder."`
	Node string `json:"node,omitempty" doc:"The holder. Absent if the duty was released."`
	Held bool   `json:"held" doc:"The process that took the duty is alive."`
	Next string `json:"next,omitempty" doc:"The node that is asked to take a released duty."`
}

// Succession is the result of a step-down.
type Succession struct {
	From   string `json:"from,omitempty" doc:"The former leader. Absent if no leader was alive."`
	Leader string `json:"leader"`
	Term   uint64 `json:"term" doc:"The new leader's term."`
}
