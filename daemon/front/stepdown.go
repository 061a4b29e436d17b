package front

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/cluster"
)

const (
	// stepDownTimeout bounds a step-down. It is shorter than the time that commands wait for an answer.
	stepDownTimeout = 25 * time.Second
	// successorPoll is how often the new leader is asked whether it answers.
	successorPoll = 50 * time.Millisecond
)

// StepDown implements httpapi.Node. A client that disconnects does not interrupt the move.
func (f *Front) StepDown(ctx context.Context, to string, adopt bool) (wire.Succession, error) {
	status := f.Cluster()
	if problems := refusals(&status, to, adopt); len(problems) > 0 {
		return wire.Succession{}, &httpapi.RefusedError{Problems: problems}
	}
	term := f.options.Member.Roster().Duty(cluster.Source).Term
	ctx, cancel := context.WithTimeout(ctx, stepDownTimeout)
	defer cancel()
	moving, stop := context.WithTimeout(context.WithoutCancel(ctx), stepDownTimeout)
	defer stop()
	if err := f.options.StepDown(moving, to, adopt); err != nil {
		return wire.Succession{}, fmt.Errorf("step down: %w", err)
	}
	d, err := f.awaitSuccessor(ctx, term)
	switch {
	case err != nil:
		return wire.Succession{}, err
	case d.Node == status.Leader:
		return wire.Succession{}, fmt.Errorf("no other node has taken over, and node %s is the leader again", d.Node)
	case to != "" && d.Node != to:
		return wire.Succession{}, fmt.Errorf("node %s has not taken over, and node %s is the leader", to, d.Node)
	}
	return wire.Succession{From: status.Leader, Leader: d.Node, Term: d.Term}, nil
}

// refusals returns the reasons why the leader's duty cannot move.
func refusals(c *wire.ClusterStatus, to string, adopt bool) []string {
	i := slices.IndexFunc(c.Nodes, func(n wire.NodeStatus) bool { return n.Name == to })
	switch {
	case !c.Reachable:
		return []string{"node " + c.Node + " cannot reach the state of the cluster (journal.url)"}
	case to != "" && i < 0:
		var names []string
		for _, n := range c.Nodes {
			names = append(names, n.Name)
		}
		return []string{fmt.Sprintf("there is no node %q; there are %q", to, names)}
	case to != "" && to == c.Leader:
		return []string{"node " + to + " is the leader already"}
	case to != "" && objection(c.Nodes[i], adopt) != "":
		return []string{objection(c.Nodes[i], adopt)}
	case c.Leader == "" && !adopt:
		return []string{"no node is the leader"}
	case c.Leader != "" && c.Leader != c.Node:
		return []string{"node " + c.Leader + " has just become the leader"}
	case to != "":
		return nil
	}
	problems := []string{"no other node can become the leader"}
	for _, n := range c.Nodes {
		if n.Name == c.Leader {
			continue
		}
		if objection(n, false) == "" {
			return nil
		}
		problems = append(problems, objection(n, false))
	}
	return problems
}

// objection returns why a node cannot become the leader, or "". With adopt, its settings may differ.
func objection(n wire.NodeStatus, adopt bool) string {
	switch {
	case !n.Alive:
		return "node " + n.Name + " sends no heartbeats"
	case adopt:
		return ""
	case n.DigestDiffers:
		return "node " + n.Name + " has other settings than the cluster; to store them, run: lanternist step-down --to " + n.Name + " --adopt"
	case !n.Ready:
		return strings.TrimSuffix("node "+n.Name+" is not ready: "+n.Waiting, ": ")
	}
	return ""
}

// awaitSuccessor blocks until a leader with a later term answers, and returns its duty.
func (f *Front) awaitSuccessor(ctx context.Context, term uint64) (cluster.Duty, error) {
	why := errors.New("no node has taken the duty")
	for {
		d, s := f.options.Member.Roster().Duty(cluster.Source), f.state.Load()
		if h := s.holders[cluster.Source]; d.Term > term && h.alive && h.name == d.Node {
			switch err := f.confirmLeader(ctx, h); {
			case err == nil:
				return d, nil
			case ctx.Err() == nil:
				why = fmt.Errorf("node %s: %w", h.name, err)
			}
		}
		select {
		case <-s.changed:
		case <-time.After(successorPoll):
		case <-f.closing:
			return d, fmt.Errorf("the step-down has begun, but %w", errStopping)
		case <-ctx.Done():
			return d, fmt.Errorf("the step-down has begun, but no new leader answers after %v (%w): %w", stepDownTimeout, why, ctx.Err())
		}
	}
}

// confirmLeader returns an error unless a node answers as the leader.
func (f *Front) confirmLeader(ctx context.Context, h holder) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var body positionsBody
	text, err := f.askNode(ctx, h, positionsPath)
	if err == nil {
		err = json.Unmarshal(text, &body)
	}
	if err == nil && !body.Leading {
		return errors.New("it is still starting")
	}
	return err
}
