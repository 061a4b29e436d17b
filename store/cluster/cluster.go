// Package cluster decides which node of a deployment does which work.
//
// A duty is work that one node does at a time. Its term increases with each change of its holder. Every store and sink
// refuses a write of an older term, so safety does not depend on clocks. Heartbeats only decide when a duty moves.
//
// A Backend stores duties, heartbeats, the journal and the control store. Packages pgstate and natsstate implement it,
// and package clustertest has their conformance suite. A Member sends the heartbeats of one node and takes duties.
//
// The feed passes the leader's position to its followers, and a LoadKeeper records its loads for them.
package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
)

// Source is the duty of the leader: it reads the source, and runs everything except views.
const Source = "source"

// ViewDuty returns the name of the duty that writes a view's documents.
func ViewDuty(view string) string { return "view/" + view }

var (
	// ErrFenced means that a write was refused because its duty has a newer term.
	ErrFenced = journal.ErrFenced
	// ErrNoDuty means that a write was refused because this process holds no duty.
	ErrNoDuty = errors.New("this process holds no duty, so it may not write")
	// ErrChanged means that a duty is no longer as the caller has seen it.
	ErrChanged = errors.New("duty has changed")
	// ErrNameInUse means that another running process has the name of this node.
	ErrNameInUse = errors.New("node name is in use")
	// ErrLeft means that the member sends no more heartbeats.
	ErrLeft = errors.New("this node has left the cluster")
)

// Duty is work that one node does at a time. One that was never taken has term 0.
type Duty struct {
	Name     string `json:"name"`
	Term     uint64 `json:"term"`
	Node     string `json:"node,omitempty"`     // the holder; "" if the duty was released
	Instance string `json:"instance,omitempty"` // the holder's process
	Next     string `json:"next,omitempty"`     // the node that is asked to take a released duty
}

// Node is the last heartbeat of a node. Backends store it as JSON, so that a release can add fields.
type Node struct {
	Name     string `json:"name"`
	Instance string `json:"instance"` // random for each process
	Beat     uint64 `json:"beat"`     // increases with each heartbeat
	Address  string `json:"address"`  // base URL of its API, for other nodes
	Version  string `json:"version"`

	Timeout  time.Duration `json:"timeout,omitempty"`  // its Config.Timeout, in nanoseconds
	Alone    bool          `json:"alone,omitempty"`    // it is no node of a cluster: see Alone
	Left     bool          `json:"left,omitempty"`     // it has stopped in an orderly way
	Replaces []string      `json:"replaces,omitempty"` // earlier instances of this node
	Machine  string        `json:"machine,omitempty"`  // the kernel and namespace in which PID is valid
	PID      int           `json:"pid,omitempty"`

	Ready       bool           `json:"ready"`                 // it can take a duty without loading anything
	Waiting     string         `json:"waiting,omitempty"`     // why it is not ready
	Needs       event.Offset   `json:"needs"`                 // its mirror needs the journal after this offset
	Digest      string         `json:"digest"`                // of the settings that must be equal on all nodes
	Formats     map[string]int `json:"formats,omitempty"`     // the newest number that it reads of each stored format
	Erased      uint64         `json:"erased"`                // the last erasure that it has completed
	Unreachable []string       `json:"unreachable,omitempty"` // "source" and the sinks that it cannot reach

	// Alive is set by Member.Roster: the node's beat has changed within the timeout.
	Alive bool `json:"-"`
}

// Roster has all duties and nodes, each ordered by name.
type Roster struct {
	Duties []Duty
	Nodes  []Node
}

// Duty returns a duty. One that was never taken has only its name.
func (r Roster) Duty(name string) Duty {
	if i := slices.IndexFunc(r.Duties, func(d Duty) bool { return d.Name == name }); i >= 0 {
		return r.Duties[i]
	}
	return Duty{Name: name}
}

// Node returns the node with a name.
func (r Roster) Node(name string) (Node, bool) {
	if i := slices.IndexFunc(r.Nodes, func(n Node) bool { return n.Name == name }); i >= 0 {
		return r.Nodes[i], true
	}
	return Node{}, false
}

// Holder returns the node that holds a duty. It reports false if the duty is free, or the holder's process was replaced.
func (r Roster) Holder(duty string) (Node, bool) {
	d := r.Duty(duty)
	n, ok := r.Node(d.Node)
	return n, ok && n.Instance == d.Instance
}

// Fence returns the duty under which a store writes. It is called for each write. With term 0, the write returns
// ErrNoDuty.
type Fence func() Duty

// ReadOnly is the fence of a store that is only read.
func ReadOnly() Duty { return Duty{} }

// Duties stores duties and heartbeats. It is safe for concurrent use. No method repeats a request: each returns when its
// context ends. A roster includes every change that was acknowledged before the call. On NATS, while Beat fails, Roster
// may lack the changes of other processes.
type Duties interface {
	// Roster returns the duties and the nodes.
	Roster(ctx context.Context) (Roster, error)
	// Beat stores the heartbeat of a node, and then returns the roster. It does not wait for writes of duties.
	Beat(ctx context.Context, n Node) (Roster, error)
	// Swap replaces a duty that still has the term of seen, and applies the changes of the control store in the same
	// transaction. next has the same name and a greater term. After Swap returns nil, no write of an older term is
	// stored, even if its writer was stopped in the middle of it. ErrChanged means that another Swap came first.
	Swap(ctx context.Context, seen, next Duty, with ...control.Op) error
	// Forget removes the heartbeat of a node.
	Forget(ctx context.Context, node string) error
}

// Backend has the shared state of a deployment. Its stores wait while it is unreachable, until their context ends. They
// return ErrFenced for a write of an older term. Closing a store leaves the backend open.
type Backend interface {
	Duties
	// Control returns the control store. control.Apply makes all of its changes or none, if they are at most 1,000.
	Control(ctx context.Context, fence Fence) (control.Store, error)
	// Log returns the journal's log. Its reads see what other processes append and trim. Only Source may write it.
	Log(ctx context.Context, fence Fence) (journal.Log, error)
	Close() error
}
