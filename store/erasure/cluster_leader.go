package erasure

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/privacy"
)

// A Leader carries an erasure to all nodes of a cluster.
//
// The leader destroys the keys, and then announces the erasure under the next number. Each other node then drops the
// keys and batches in its memory, and removes deleted rows from its mirror's files. It confirms the number in its
// heartbeat. No step depends on the subject, so one pass covers any number of missed erasures.
//
// Invariants:
//   - An erasure is announced after its keys are destroyed, and before its record is marked as done. So a new leader
//     announces an interrupted erasure again.
//   - A node confirms an erasure only after its mirror has applied the journal up to the erasure.
//   - The confirmed number is stored in the mirror's folder. If it is lost, the node repeats the erasure.
//
// Package ingest loads a table again if the mirror meets a change whose values were erased.

// NodesStore names the nodes in the report of an erasure.
const NodesStore = "nodes"

const (
	// followLimit is how long an erasure waits for the other nodes' mirrors before it destroys keys.
	followLimit = 3 * time.Second
	// confirmLimit is how long it waits for the confirmations of live nodes.
	confirmLimit = 30 * time.Second

	// A stopped node is listed in reports for knownFor. Only the knownNodesMax that were seen last are.
	knownFor      = 30 * 24 * time.Hour
	knownNodesMax = 100
	// seenPrecision is how often the time of a live node is stored again.
	seenPrecision = 24 * time.Hour
)

// Leader has the steps that a cluster adds to the leader's erasure.Service. As an erasure.Eraser, it stands for the other
// nodes. It must come after the eraser of the mirror.
type Leader struct {
	*Role
	known *knownNodes // as stored; nil before it was read; used only by RecordNodes
}

// Lead returns the leader's steps.
func (r *Role) Lead() *Leader { return &Leader{Role: r} }

// AwaitMirrors waits a moment until the live nodes have applied the present journal. It is called before keys are
// destroyed, because a mirror that meets erased values loads their table again.
func (l *Leader) AwaitMirrors(ctx context.Context) error {
	head := l.parts.Journal.Head().Offset
	return l.await(ctx, followLimit, func(n cluster.Node) bool { return n.Name == l.node.name || n.Needs >= head })
}

// await blocks until all live nodes meet a condition, or for limit. Only the end of ctx is an error.
func (l *Leader) await(ctx context.Context, limit time.Duration, done func(cluster.Node) bool) error {
	deadline := time.Now().Add(limit)
	return backoff.Until(ctx, pollInterval, func() bool {
		waiting := slices.ContainsFunc(l.node.roster().Nodes, func(n cluster.Node) bool { return n.Alive && !done(n) })
		return !waiting || time.Now().After(deadline)
	})
}

// Announce makes the other nodes repeat an erasure. It is called after the keys were destroyed.
func (l *Leader) Announce(ctx context.Context) error {
	var last announcement
	if err := load(ctx, l.parts.Control, keyLast, &last); err != nil {
		return fmt.Errorf("announce the erasure: %w", err)
	}
	next := announcement{Format: format, Number: last.Number + 1, Journal: l.parts.Journal.Identity(), Offset: l.parts.Journal.Head().Offset}
	if l.node.has(last.Number) { // otherwise Run has an earlier erasure to repeat, and includes this one
		l.own.Store(&next)
	}
	if err := jsonrecord.Write(ctx, l.parts.Control, keyLast, next); err != nil {
		return fmt.Errorf("announce the erasure: %w", err)
	}
	return nil
}

// Find implements erasure.Eraser. It lists the nodes that cannot confirm an erasure now.
func (l *Leader) Find(ctx context.Context, _ privacy.Subject) (Found, error) {
	return l.report(ctx, func(n cluster.Node) bool { return n.Alive })
}

// Erase implements erasure.Eraser. It waits for the live nodes, and lists those that have not confirmed.
func (l *Leader) Erase(ctx context.Context, _ privacy.Subject) (Found, error) {
	var last announcement
	if err := load(ctx, l.parts.Control, keyLast, &last); err != nil {
		return Found{}, err
	}
	if own := l.own.Load(); own != nil && *own == last {
		if err := l.node.confirm(l.parts.MirrorDir, last); err != nil {
			return Found{}, err
		}
	}
	confirmed := func(n cluster.Node) bool {
		return n.Erased >= last.Number || n.Name == l.node.name && l.node.has(last.Number)
	}
	if err := l.await(ctx, confirmLimit, confirmed); err != nil {
		return Found{}, err
	}
	return l.report(ctx, confirmed)
}

// report counts the nodes that are done, and lists all others.
func (l *Leader) report(ctx context.Context, done func(cluster.Node) bool) (f Found, err error) {
	var known knownNodes
	if err := load(ctx, l.parts.Control, keyNodes, &known); err != nil {
		return f, err
	}
	roster, count := l.node.roster(), int64(0)
	known.update(roster, time.Now())
	for _, name := range slices.Sorted(maps.Keys(known.Seen)) {
		switch n, listed := roster.Node(name); {
		case listed && done(n):
			count++
		case listed && n.Alive:
			f.Left = append(f.Left, fmt.Sprintf("node %s has not confirmed the erasure yet; it continues by itself, and its log has the result", name))
		default:
			f.Left = append(f.Left, fmt.Sprintf("node %s is down, and its mirror may have the data; it repeats the erasure when it returns. If it does not return, delete its mirror.dir", name))
		}
	}
	f.Counts = []Count{{What: "mirrors", N: count}}
	return f, nil
}

// RecordNodes stores the names of the nodes until the context ends, and returns its cause.
func (l *Leader) RecordNodes(ctx context.Context) error {
	return l.every(ctx, "names of the nodes not stored, trying again", func(ctx context.Context) error {
		known := l.known
		l.known = nil // after an error, it is read again
		if known == nil {
			known = &knownNodes{Format: format}
			if err := load(ctx, l.parts.Control, keyNodes, known); err != nil {
				return err
			}
		}
		if known.update(l.node.roster(), time.Now()) {
			if err := jsonrecord.Write(ctx, l.parts.Control, keyNodes, known); err != nil {
				return err
			}
		}
		l.known = known
		return nil
	})
}

// update adds the nodes of a roster, and removes those that were not seen for long. It reports whether anything has
// changed.
func (k *knownNodes) update(roster cluster.Roster, now time.Time) (changed bool) {
	if k.Seen == nil {
		k.Seen = map[string]time.Time{}
	}
	for _, n := range roster.Nodes {
		if !n.Alone && now.Sub(k.Seen[n.Name]) >= seenPrecision {
			k.Seen[n.Name], changed = now.UTC(), true
		}
	}
	oldestFirst := slices.SortedFunc(maps.Keys(k.Seen), func(a, b string) int { return k.Seen[a].Compare(k.Seen[b]) })
	for _, name := range oldestFirst {
		if _, listed := roster.Node(name); !listed && (len(k.Seen) > knownNodesMax || now.Sub(k.Seen[name]) > knownFor) {
			delete(k.Seen, name)
			changed = true
		}
	}
	return changed
}
