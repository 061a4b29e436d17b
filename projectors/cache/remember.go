package cache

import (
	"time"
)

// Remembers implements sink.Store: how long a tombstone lives.
func (s *Store) Remembers() time.Duration { return s.client.cfg.TombstoneTTL }
