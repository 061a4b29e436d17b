package vectors

import "context"

type recentKey struct {
	space  Space
	digest Digest
}

// Remember keeps a new vector in memory for a while. So it is not computed again if its document cannot be written
// now, or if another sink needs it.
func (s *Store) Remember(p Space, d Digest, values []float32) {
	const overhead = 200 // of the key and the cache's entry
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recent.Put(recentKey{p, d}, values, int64(4*len(values)+overhead))
}

func (s *Store) remembered(p Space, d Digest) []float32 {
	s.mu.Lock()
	defer s.mu.Unlock()
	values, _ := s.recent.Get(recentKey{p, d})
	return values
}

// TakeTurn blocks until no other caller computes vectors of a space. done must follow.
func (s *Store) TakeTurn(ctx context.Context, p Space) (done func(), err error) {
	s.mu.Lock()
	turn := s.turns[p]
	if turn == nil {
		turn = make(chan struct{}, 1)
		s.turns[p] = turn
	}
	s.mu.Unlock()
	select {
	case turn <- struct{}{}:
		return func() { <-turn }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
