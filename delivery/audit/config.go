package audit

import "time"

// Config configures the names of the indices, and how long they are kept.
type Config struct {
	// Index begins the names of the indices. The period follows: lanternist-events-2026.12. Required.
	Index string
	// Daily makes an index for each day instead of each month.
	Daily bool
	// Retention is how long events are kept. An index is deleted when the end of its period is older. Default 0: for
	// ever.
	Retention time.Duration
	// Lifecycle is the index lifecycle policy of Elasticsearch for new indices. It then determines how long they are
	// kept, so there must be no Retention. Default none.
	Lifecycle string
}
