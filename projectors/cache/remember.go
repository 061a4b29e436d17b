package cache

import (
	"time"
)

// Remembers implements projectors.Store: how long a tombstone lives.
func (s *Store) Remembers() time.Duration { return s.client.cfg.TombstoneTTL }
