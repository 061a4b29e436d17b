package daemon

import (
	"context"

	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/front"
	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/erasure"
	"github.com/lanternist/lanternist/views/plan"
)

// Cluster is what a daemon asks of its cluster while its node is the leader. Package node implements the interfaces,
// which are safe for concurrent use. In the other direction, a node uses Process, LeaderViews and FollowerViews.
type Cluster struct {
	Backend cluster.Backend
	Lease   *cluster.Lease // of the duty cluster.Source
	Roster  func() cluster.Roster
	Front   *front.Front

	Role     Role
	Settings Settings
	Peers    Peers
	Placer   Placer

	// Erasures adds the steps of a cluster to the parts of erasures, and returns the jobs that they need.
	Erasures func(context.Context, PersonalData, *erasure.Parts) (jobs []func(context.Context) error, err error)
}

// Role is the time in which a node leads.
type Role interface {
	// Begin sends requests to a daemon that has started, and watches it until ctx ends. wait waits for that.
	Begin(ctx context.Context, api *httpapi.Server, source *capture.Capture) (wait func())
	// Resign ends the role, but keeps its duties. next is the node that is asked to take over, or "". planned reports
	// whether the daemon is to finish its work first.
	Resign(cause error) (next string, planned bool)
	// Release releases the duties of the views, and then that of the leader. Later calls wait for the first.
	Release(next string)
}

// Settings is the leader's copy of the configuration that all nodes share.
type Settings interface {
	// Target returns the stored tables and views.
	Target() *shared.Target
	// SetStored records what the start has read from the control store.
	SetStored(shared.Config)
	// Use makes a configuration, which is stored, that of the leader.
	Use(*config.Config, shared.Config)
	// Store stores and uses the configuration that an apply puts in force. A failed write ends the role.
	Store(context.Context, control.Store, *config.Config, *shared.Target) error
}

// Peers reaches the files of other nodes. Each context is that of a request, and names the node that was asked.
type Peers interface {
	// AskedFiles returns the files of that node. own is the leader's file as it is now.
	AskedFiles(ctx context.Context, own *config.Config) (*shared.NodeFiles, error)
	// SaveView calls the function SaveView on that node.
	SaveView(ctx context.Context, view, text string, replace bool) (file string, err error)
	// SpreadOrigins lets that node read its http.cors again. If the plan changes the leader's, all nodes do.
	SpreadOrigins(context.Context, *plan.Plan)
}

// Placer decides on which node each view runs. Its methods do no I/O, and only AwaitRollbacks blocks.
type Placer interface {
	// Attach is called once, before all other methods.
	Attach(*LeaderViews)
	// Duty returns the duty of a view.
	Duty(view string) Duty
	// Due returns the steps that move the duties of views, and those that instruct other nodes.
	Due(Snapshot) []schedule.Step
	// Moving reports whether a view is on its way to a node that is ready.
	Moving() bool
	// AwaitRollbacks blocks until the views that other nodes have rolled back run on this node, which sees that only then.
	AwaitRollbacks(context.Context)
	// DescribeMoves returns a line for each view that a placement moves.
	DescribeMoves(placement map[string]string) []string
	// OtherVersion returns a running node that has another version than this one.
	OtherVersion() (_ cluster.Node, found bool)
}

// Duty is the right to run the projectors of one view, in either role. It has the lease that the node holds now.
type Duty interface {
	sink.Lease
	// Held reports whether this node is to run the projectors.
	Held() bool
	// Tenure returns a function that reports whether the present lease has ended.
	Tenure() (ended func() bool)
	// Reported returns the last status of a projector on another node.
	Reported(projector string) (projectors.Status, bool)
}

// isHeld reports whether this process is to run the projectors of a view. d is nil without a cluster.
func isHeld(d Duty) bool { return d == nil || d.Held() }
