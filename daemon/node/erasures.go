package node

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/past"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/erasure"
	"github.com/lanternist/lanternist/store/privacy"
)

// nodeErasures connects the roles of a node with the erasures of its cluster. It is nil without a privacy section, and
// its methods then do nothing.
type nodeErasures struct {
	cfg  *config.Config
	node *erasure.Node
}

func newNodeErasures(cfg *config.Config, roster func() cluster.Roster, log *slog.Logger) *nodeErasures {
	if cfg.Privacy == nil {
		return nil
	}
	return &nodeErasures{cfg: cfg, node: erasure.NewNode(cfg.Cluster.Node, roster, log)}
}

// report completes a heartbeat whose Ready is already set.
func (e *nodeErasures) report(n *cluster.Node) {
	if e != nil {
		e.node.Report(n)
	}
}

// holdsBack reports whether the node must take no duty yet.
func (e *nodeErasures) holdsBack() bool { return e != nil && e.node.HoldsBack() }

// openFollower returns the job that repeats erasures on a follower. It blocks until its context ends. The stores must
// keep their journal and their mirror until then.
func (e *nodeErasures) openFollower(ctx context.Context, local daemon.PersonalData) (job func(context.Context) error, err error) {
	if e == nil {
		return func(ctx context.Context) error {
			<-ctx.Done()
			return context.Cause(ctx)
		}, nil
	}
	role, err := e.open(ctx, local)
	if err != nil {
		return nil, err
	}
	// A leader that was killed may have left copies of its mirror, which no erasure reaches.
	for _, what := range []string{"asof", "verify", "checkpoint"} {
		if err := os.RemoveAll(past.MirrorSiblingDir(e.cfg, what)); err != nil {
			return nil, fmt.Errorf("remove a copy of the mirror: %w", err)
		}
	}
	return role.Run, nil
}

func (e *nodeErasures) open(ctx context.Context, local daemon.PersonalData) (*erasure.Role, error) {
	s := local.Stores
	return e.node.Open(ctx, erasure.RoleParts{
		Control: s.Control, Journal: s.Journal, Mirror: s.Mirror, MirrorDir: e.cfg.Path(e.cfg.Mirror.Dir),
		Personal: local.InTable,
		Forget: func(ctx context.Context) error {
			if err := e.forget(ctx, local); err != nil {
				return err
			}
			_, err := local.Vectors.Erase(ctx, privacy.Subject{})
			return err
		},
	})
}

// forget drops the node's copies of keys, and strips the dead letters of the views that it holds. The leader strips all
// others afterwards, so that it rarely changes a letter at the same time as its holder.
func (e *nodeErasures) forget(ctx context.Context, local daemon.PersonalData) error {
	s := local.Stores
	if err := s.EraseOldKeys(ctx); err != nil {
		return err
	}
	s.Sealing.Keys.Forget()
	if s.Letters == nil {
		return nil
	}
	personal := local.InLetters()
	_, err := s.Letters.Strip(ctx, func(l *deadletter.Letter) bool { return e.node.Holds(l.View) && personal(l) })
	return err
}

// lead adds the steps of a cluster to the parts of the leader's erasures, and returns the jobs that they need.
func (e *nodeErasures) lead(ctx context.Context, local daemon.PersonalData, parts *erasure.Parts) (jobs []func(context.Context) error, err error) {
	if e == nil {
		return nil, nil
	}
	role, err := e.open(ctx, local)
	if err != nil {
		return nil, err
	}
	leader, between := role.Lead(), parts.Between
	parts.Between = func(ctx context.Context, destroy func(context.Context) error) error {
		if err := leader.AwaitMirrors(ctx); err != nil {
			return err
		}
		return between(ctx, func(ctx context.Context) error {
			if err := destroy(ctx); err != nil {
				return err
			}
			return leader.Announce(ctx)
		})
	}
	letters := slices.IndexFunc(parts.Stores, func(s erasure.Store) bool { return s.Name == daemon.LettersStore })
	parts.Stores = slices.Insert(parts.Stores, letters, erasure.Store{Name: erasure.NodesStore, Eraser: leader})
	return []func(context.Context) error{leader.Run, leader.RecordNodes}, nil
}
