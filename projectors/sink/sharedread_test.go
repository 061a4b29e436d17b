package sink

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

var errBad = errors.New("bad id")

// store records its queries. One with the id "slow" lasts until its context ends, and one with "bad" fails.
type store struct {
	group   SharedReads[string, string, string]
	reads   sync.WaitGroup
	mu      sync.Mutex
	queries [][]string
}

func (s *store) query(ctx context.Context, source string, ids []string) (results []string, _ error) {
	s.mu.Lock()
	s.queries = append(s.queries, ids)
	s.mu.Unlock()
	if slices.Contains(ids, "bad") {
		return nil, errBad
	}
	if slices.Contains(ids, "slow") {
		<-ctx.Done()
	}
	for _, id := range ids {
		results = append(results, source+id)
	}
	return results, ctx.Err()
}

// begin starts a read that must end with an error or its own result, and returns when the read waits or has ended.
func (s *store) begin(t *testing.T, source, id string, want error) context.CancelFunc {
	ctx, cancel := context.WithTimeout(t.Context(), sharedMax)
	s.reads.Go(func() {
		defer cancel()
		if got, err := s.group.Read(ctx, source, id, s.query); !errors.Is(err, want) || err == nil && got != source+id {
			t.Errorf("read of %s%s: %q, %v; want the error %v", source, id, got, err, want)
		}
	})
	synctest.Wait()
	return cancel
}

// behindSlowRead calls begin while a query hangs, and returns the later queries.
func behindSlowRead(t *testing.T, begin func(*testing.T, *store)) (queries [][]string) {
	synctest.Test(t, func(t *testing.T) {
		var s store
		s.begin(t, "a", "slow", context.DeadlineExceeded)
		begin(t, &s)
		s.reads.Wait()
		queries = s.queries[1:]
	})
	return queries
}

func TestSingleReadsDoNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s store
		s.begin(t, "a", "bad", errBad)
		s.begin(t, "a", "1", nil)
		if got := fmt.Sprint(s.queries); got != "[[bad] [1]]" {
			t.Errorf("queries: %s", got)
		}
	})
}

func TestReadsShareALimitedQuery(t *testing.T) {
	queries := behindSlowRead(t, func(t *testing.T, s *store) {
		for i := range 2 * idsMax {
			s.begin(t, "a", strconv.Itoa(i/2), nil)
		}
	})
	if len(queries) != 2 || len(queries[0]) != idsMax {
		t.Errorf("queries: %v", queries)
	}
}

func TestSourcesStayApart(t *testing.T) {
	behindSlowRead(t, func(t *testing.T, s *store) {
		s.begin(t, "a", "1", nil)
		s.begin(t, "b", "1", nil)
	})
}

func TestNoReadJoinsAQueryThatHasBegun(t *testing.T) {
	queries := behindSlowRead(t, func(t *testing.T, s *store) {
		s.begin(t, "a", "slow", context.DeadlineExceeded)
		<-time.After(2 * gatherMax)
		s.begin(t, "a", "1", nil)
		s.begin(t, "a", "2", nil)
	})
	if got := fmt.Sprint(queries); got != "[[slow] [1 2]]" {
		t.Errorf("queries: %s", got)
	}
}

func TestAFailureConcernsOneRead(t *testing.T) {
	for id, want := range map[string]error{"bad": errBad, "slow": context.DeadlineExceeded, "canceled": context.Canceled} {
		for place := range 2 {
			behindSlowRead(t, func(t *testing.T, s *store) {
				for range place {
					s.begin(t, "a", "before", nil)
				}
				cancel := s.begin(t, "a", id, want)
				s.begin(t, "a", "after", nil)
				if id == "canceled" {
					cancel()
				}
			})
		}
	}
}
