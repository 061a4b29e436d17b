// Package node runs a daemon as a node of a cluster.
//
// A node is a follower until it holds the duty cluster.Source, and then the leader. The leader runs a deployment of
// package daemon, and implements the interfaces of daemon.Cluster for it. A follower keeps its mirror current, and runs
// the views that the leader assigns. The port, the settings and the reader of the sinks outlive both roles.
package node
