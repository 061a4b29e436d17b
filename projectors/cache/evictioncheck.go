package cache

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views/query"
)

// evictionCheckAge is how long readers rely on an evictionCheck.
const evictionCheckAge = 250 * time.Millisecond

// evictionCheck is the result of comparing the generations of a view with the evictions of its server. It is immutable.
type evictionCheck struct {
	evictions
	began time.Time
	lost  map[string]bool // whether a generation may lack keys, by its identity
}

// requireWhole returns an error if Redis may evict keys of a generation, or may have done so. The error wraps ErrEvicts
// or sink.ErrLost. It uses an earlier check unless that is older than maxAge.
func (s *Store) requireWhole(ctx context.Context, identity string, maxAge time.Duration) error {
	check, err := s.checkEvictions(ctx, maxAge)
	switch {
	case err != nil:
		return err
	case check.anyKey():
		return s.policyRefusal(check)
	case check.lost[identity]:
		return fmt.Errorf("redis may have evicted keys: %w", sink.ErrLost)
	}
	return nil
}

// trustAbsence returns an error unless a reader may conclude from a missing key that it was not written, or has expired.
func (s *Store) trustAbsence(ctx context.Context, p *pointer) error {
	err := s.requireWhole(ctx, p.record.Identity, evictionCheckAge)
	if check := s.checked.Load(); err == nil && check.lacks(p.record.Identity) {
		return s.confirmRecord(ctx, p)
	}
	if errors.Is(err, ErrEvicts) || errors.Is(err, sink.ErrLost) {
		return fmt.Errorf("%w: %w", query.ErrUnavailable, err)
	}
	return err
}

// lacks reports whether the check has found no record of a generation.
func (c *evictionCheck) lacks(identity string) bool {
	_, found := c.lost[identity]
	return !found && c.Policy != ""
}

// confirmRecord returns errMoved unless Redis has the record of a generation. It may have been evicted.
func (s *Store) confirmRecord(ctx context.Context, p *pointer) error {
	r, _, err := s.record(ctx, p.number)
	if err == nil && r.Identity != p.record.Identity {
		s.live.CompareAndSwap(p, nil)
		return errMoved
	}
	return err
}

// policyRefusal returns a policyError if a check has found that Redis may evict any key.
func (s *Store) policyRefusal(check *evictionCheck) error {
	if err := check.refusal("redis"); err != nil {
		return policyError{err, s}
	}
	return nil
}

// policyError wraps ErrEvicts. A runner that it has stopped starts again when the policy is corrected.
type policyError struct {
	error
	store *Store
}

func (e policyError) Unwrap() error { return e.error }

// Corrected reports whether Redis answers, and has an acceptable policy.
func (e policyError) Corrected(ctx context.Context) bool {
	check, err := e.store.checkEvictions(ctx, 0)
	return err == nil && !check.anyKey()
}

// checkEvictions returns a check that has begun at most maxAge before the call. Concurrent callers share one.
func (s *Store) checkEvictions(ctx context.Context, maxAge time.Duration) (*evictionCheck, error) {
	oldest := time.Now().Add(-maxAge)
	if last := s.checked.Load(); last != nil && last.began.After(oldest) {
		return last, nil
	}
	select {
	case s.checking <- struct{}{}:
		defer func() { <-s.checking }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	last := s.checked.Load()
	if last != nil && last.began.After(oldest) {
		return last, nil
	}
	check, err := s.compareEvictions(ctx, last)
	if err == nil {
		s.checked.Store(check)
	}
	return check, err
}

// compareEvictions makes a new check. last is the former one, or nil.
func (s *Store) compareEvictions(ctx context.Context, last *evictionCheck) (*evictionCheck, error) {
	check := &evictionCheck{began: time.Now(), lost: map[string]bool{}}
	records, err := commandsOf(s.client).HGetAll(ctx, s.generationsKey()).Result() // first, so that none has a later count
	if err != nil {
		return nil, err
	}
	node, err := nodeOf(ctx, s)
	if err != nil {
		return nil, err
	}
	if check.evictions, err = evictionsOf(ctx, s.client, node); err != nil || check.Policy == "" {
		return check, err
	}
	peeked := s.peeked.Load()
	for field, text := range records {
		number, numberErr := strconv.Atoi(field)
		r, recordErr := decodeRecord(number, text)
		if numberErr != nil || recordErr != nil || r.Identity == "" {
			continue // Generations reports it, or it is being removed
		}
		known := !peeked && last != nil && last.lost[r.Identity]
		lost := known || check.harmfulSince(r.Evictions, last != nil || peeked)
		check.lost[r.Identity] = lost
		if peeked || !lost && r.Evictions == check.evictions {
			continue
		}
		if lost && !known {
			s.client.log.Warn("redis may have evicted keys; the generation is no longer read", "view", s.view, "generation", number)
		}
		r.Evictions = check.evictions
		// A full or read-only Redis must stay readable. The older report remains, and the next check compares with it.
		if err := s.storeEvictions(ctx, number, r, lost); err != nil {
			s.client.log.Debug("check of evictions not stored", "view", s.view, "generation", number, "error", err)
		}
	}
	return check, nil
}

// storeEvictions stores the record of a generation, or marks the generation as lost for all processes.
func (s *Store) storeEvictions(ctx context.Context, number int, r record, lost bool) (err error) {
	var text []byte
	if !lost {
		if text, err = json.Marshal(r); err != nil {
			return err
		}
	}
	k := generationKeys(s.key, number)
	_, err = s.runUnder(ctx, s.term.Load(), evictionsScript, []string{k.identity, k.writes, s.generationsKey()}, r.Identity, number, string(text))
	return err
}
