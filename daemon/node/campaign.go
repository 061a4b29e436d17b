package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
)

// campaign blocks until the node holds the duty of the leader. It does not take it before a time.
func (n *node) campaign(ctx context.Context, notBefore time.Time) (*cluster.Lease, error) {
	if n.adopt {
		if err := n.awaitNoLeader(ctx); err != nil {
			return nil, err
		}
	}
	return n.member.Campaign(ctx, cluster.Source, cluster.Claim{
		Allowed: func(r cluster.Roster) bool {
			return n.mayLead() && (r.Duty(cluster.Source).Next == n.name || time.Now().After(notBefore))
		},
		Delay: n.leadDelay,
		With: func() []control.Op {
			if now := n.settings.get(); now.adopting() {
				return []control.Op{now.digest.Op()}
			}
			return nil
		},
	})
}

// mayLead reports whether the node can run as the leader.
func (n *node) mayLead() bool {
	now := n.settings.get()
	if n.erasures.holdsBack() || now.mismatch() != nil && !now.adopting() && !n.adopt {
		return false
	}
	// The first start of a cluster tries it anyway, to report what is wrong with the source.
	_, failing := n.reach.failingSince(cluster.Source)
	return !failing || now.stored.Target == nil
}

// leadDelay returns how much longer than others the node waits for a vacant duty. A ready node comes first.
func (n *node) leadDelay(r cluster.Roster) time.Duration {
	if n.member.Self().Ready || n.adopt || n.successor(r, nil) == "" {
		return 0
	}
	return 2 * n.timeout
}

// successor returns another node that is ready to lead and can reach some sinks, or "". It prefers the node that
// misses the fewest services.
func (n *nodeParts) successor(r cluster.Roster, sinks []string) string {
	var best *cluster.Node
	for _, other := range r.Nodes {
		misses := slices.ContainsFunc(other.Unreachable, func(name string) bool { return name == cluster.Source || slices.Contains(sinks, name) })
		if n.isEligible(other) && other.Ready && !misses && (best == nil || len(other.Unreachable) < len(best.Unreachable)) {
			best = &other
		}
	}
	if best == nil {
		return ""
	}
	return best.Name
}

// isEligible reports whether a node is another one that is alive and has the cluster's settings.
func (n *nodeParts) isEligible(other cluster.Node) bool {
	sum := n.settings.get().sum
	return other.Name != n.name && other.Alive && (sum == "" || other.Digest == sum)
}

// awaitNoLeader returns nil when no other node leads, and an error if the leader sends a heartbeat.
func (n *node) awaitNoLeader(ctx context.Context) error {
	first, _ := n.member.Roster().Holder(cluster.Source)
	for {
		switch holder, ok := n.member.Roster().Holder(cluster.Source); {
		case !ok || !holder.Alive || holder.Name == n.name:
			return nil
		case holder.Beat != first.Beat:
			return diag.BadInput(fmt.Errorf("--adopt is refused while node %s leads; start without it, and run lanternist apply, "+
				"or for other settings: lanternist step-down --to %s --adopt", holder.Name, n.name))
		}
		if backoff.Sleep(ctx, watchEvery) != nil {
			return context.Cause(ctx)
		}
	}
}

// stepDown implements front.Options.StepDown.
func (n *node) stepDown(ctx context.Context, to string, adopt bool) error {
	l := n.leading.Load()
	switch {
	case adopt && to == n.name && l == nil:
		return refusal(n.prepareAdoption(ctx))
	case l == nil:
		return refusal(errors.New("this node no longer leads; try again"))
	case adopt:
		if err := n.peers.call(ctx, to, routeAdopt, struct{}{}, nil); err != nil {
			return err
		}
	case to == "":
		if to = n.successor(n.member.Roster(), nil); to == "" {
			return refusal(errors.New("no other node is ready to lead; see: lanternist status"))
		}
	}
	l.end(&handOver{to: to, why: "a step-down was requested", planned: true})
	return nil
}

// refusal returns the problems of an error as the API's refusal, or nil.
func refusal(err error) error {
	if err == nil {
		return nil
	}
	return &httpapi.RefusedError{Problems: problemTexts(err)}
}

// adoptWithin is how long a node that was asked to adopt its settings waits for the leader's duty.
const adoptWithin = 30 * time.Second

// prepareAdoption reads the node's files again, and lets the node take the leader's duty together with storing their
// digest. It refuses settings with which the stored views cannot run.
func (n *node) prepareAdoption(ctx context.Context) error {
	now := n.settings.get()
	cfg, err := reloadNode(now.cfg, n.engine.Access())
	if err != nil {
		return err
	}
	digest, err := shared.DigestOf(cfg)
	if err != nil {
		return err
	}
	types, err := events.LoadContracts(cfg)
	if err != nil {
		return err
	}
	if _, err := events.NewConsumers(cfg, types); err != nil || now.stored.Target == nil {
		return err
	}
	open, err := stores.Open(ctx, cfg, stores.Options{Parts: stores.Registry, Create: true, Backend: n.backend, Fence: cluster.ReadOnly})
	if err != nil {
		return err
	}
	defer open.Close()
	if prepared, err := shared.ReadPreparation(ctx, open.Control); err != nil {
		return err
	} else if prepared != nil { // the new claims would meet the old views
		return errors.New("a deployment is prepared, and its settings must change together with its views; run lanternist apply first, " +
			"or without a leader, start this node with: lanternist run --adopt")
	}
	tables, err := recordedTables(ctx, open)
	if err != nil {
		return err
	}
	declared, err := events.DeclaredFolds(cfg, types, tables)
	if err != nil {
		return err
	}
	if err := daemon.CheckTarget(ctx, cfg, open, now.stored.Target, append(tables, folds.Definitions(declared)...)); err != nil {
		return errors.Join(err, errors.New("the stored views do not fit these settings; apply views that fit both first, "+
			"or stop all nodes and start this one with: lanternist run --adopt"))
	}
	n.settings.update(func(next *settingsState) {
		next.cfg, next.digest, next.opened, next.adopt = cfg, digest, digest, time.Now().Add(adoptWithin)
	})
	return nil
}

// recordedTables returns the last definitions of the captured tables.
func recordedTables(ctx context.Context, open *stores.Stores) (tables []*row.Schema, err error) {
	record, err := daemon.ReadRecord(ctx, open.Control)
	if err != nil {
		return nil, err
	}
	for _, t := range record.Tables {
		if s, ok := open.Registry.Latest(t.OID); ok {
			tables = append(tables, s)
		}
	}
	return tables, nil
}
