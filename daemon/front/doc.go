// Package front answers the requests of one node of a cluster. It owns the port while the node changes its role. It
// sends each request to the node's own Server, to the sinks, to the holder of a view, or to the leader.
//
// Invariants:
//   - The client is checked before its request is routed. A node that gets a forwarded request checks and routes it again.
//   - With route.Config.Access, a forwarded request has the client's own credential. Only the node that was asked
//     audits it and counts it against the client's limits.
//   - The token alone opens no route between nodes, and does not make a request a forwarded one.
//   - A request is forwarded once: a node refuses a forwarded request for a duty that it does not hold.
//   - A write is sent again only if no byte of it was sent, or if the other node has refused it without running it.
//   - A read is held until its wait ends, and is repeated when the duty moves.
//   - The answer to a ticket that no holder accepts is the same for every view and every state of the cluster.
//   - Held requests, their bodies and every wait for another node are bounded.
//
// The answers come from package httpapi. Package cluster decides which node holds a duty.
package front
