package natsstate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/natsconn"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
)

// Roster implements cluster.Duties. While the connection leads to a server that was cut off, it may lack the changes of
// other processes. Beat fails then.
func (s *State) Roster(ctx context.Context) (cluster.Roster, error) {
	if err := s.once(ctx, s.scan); err != nil {
		return cluster.Roster{}, fmt.Errorf("read duties and nodes: %w", err)
	}
	return s.roster.snapshot(), nil
}

// Beat implements cluster.Duties.
func (s *State) Beat(ctx context.Context, n cluster.Node) (cluster.Roster, error) {
	value, err := json.Marshal(n)
	if err == nil {
		err = s.once(ctx, func(ctx context.Context) error {
			if err := s.publishRoster(ctx, s.message(nodePrefix+n.Name, value)); err != nil {
				return err
			}
			return s.scan(ctx)
		})
	}
	if err != nil {
		return cluster.Roster{}, fmt.Errorf("store heartbeat of node %s: %w", n.Name, err)
	}
	return s.roster.snapshot(), nil
}

// Forget implements cluster.Duties.
func (s *State) Forget(ctx context.Context, node string) error {
	err := s.once(ctx, func(ctx context.Context) error {
		return s.publishRoster(ctx, s.messages(control.Op{Key: nodePrefix + node, Delete: true})...)
	})
	if err != nil {
		return fmt.Errorf("remove heartbeat of node %s: %w", node, err)
	}
	return nil
}

// Swap implements cluster.Duties. It takes at most 999 changes. After an error other than ErrChanged, the duty may have
// changed while the journal still accepts the former term.
func (s *State) Swap(ctx context.Context, seen, next cluster.Duty, with ...control.Op) error {
	err := s.once(ctx, func(ctx context.Context) error {
		if err := s.swap(ctx, seen, next, with); err != nil || next.Name != cluster.Source {
			return err
		}
		return s.fenceJournal(ctx, next)
	})
	if err != nil {
		return fmt.Errorf("replace term %d of duty %s: %w", seen.Term, seen.Name, err)
	}
	return nil
}

// swap replaces a duty. The server refuses that while a write of the holder is being replicated, so swap repeats it
// quickly until it falls between two such writes.
func (s *State) swap(ctx context.Context, seen, next cluster.Duty, with []control.Op) error {
	if next.Name != seen.Name || next.Term <= seen.Term {
		return fmt.Errorf("term %d of duty %s cannot follow it", next.Term, next.Name)
	}
	if err := s.check(with); err != nil {
		return err
	}
	if fitting(with, batchMax-1) < len(with) {
		return fmt.Errorf("%w: %d changes do not fit into one atomic batch", control.ErrTooLarge, len(with))
	}
	value, err := json.Marshal(next)
	if err != nil {
		return err
	}
	key := dutyPrefix + seen.Name
	for delay := backoff.New(backoff.Config{Min: 100 * time.Microsecond, Max: 2 * time.Millisecond}); ; {
		d, err := s.dutyAt(ctx, seen.Name, seen.Term)
		if err != nil {
			return err
		}
		if d.Term != seen.Term {
			return cluster.ErrChanged
		}
		msgs := append(s.messages(with...), s.message(key, value))
		s.expect(msgs[0], key, d.revision)
		if err := s.explainConflict(ctx, s.publishRoster(ctx, msgs...)); !natsconn.Conflicts(err) {
			return err
		}
		if err := delay.Wait(ctx); err != nil {
			return err
		}
	}
}

// explainConflict scans the roster if a write has named an outdated revision, so that the next attempt finds the reason.
func (s *State) explainConflict(ctx context.Context, refusal error) error {
	if natsconn.Code(refusal) == jetstream.JSErrCodeStreamWrongLastSequence {
		if err := s.scan(ctx); err != nil {
			return err
		}
	}
	return refusal
}

// fenceJournal makes the journal refuse the terms before a duty's. If a later Swap has come between, it sets that one's
// fence.
func (s *State) fenceJournal(ctx context.Context, d cluster.Duty) error {
	entries, err := s.openShared(ctx)
	if err != nil {
		return err
	}
	for {
		err := entries.Fence(ctx, d.Term, s.current(d))
		later := s.cachedDuty(d.Name)
		if !errors.Is(err, cluster.ErrFenced) || later.Term <= d.Term {
			return errors.Join(err, entries.Close())
		}
		d = later.Duty
	}
}
