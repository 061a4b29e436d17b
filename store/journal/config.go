package journal

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// Config sets the retention, the first sequence and the cache of a journal.
type Config struct {
	Retention Retention
	// MinSequence is the first sequence of a new journal: one above every sequence that any sink has seen. An existing
	// journal that ends before MinSequence-1 is an older copy, and is refused with ErrBehind. Default 1.
	MinSequence uint64
	// CacheBytes limits the memory for recent batches, which serve the readers that have caught up. The last batch is
	// always kept, whatever its size. Default 16 MiB.
	CacheBytes int64
}

// Retention limits the journal. Batches that an active reader needs are kept beyond both limits; see Journal.Retain.
type Retention struct {
	// Age is how long a batch is kept at least. 0 keeps batches whatever their age. Default 0.
	Age time.Duration
	// Size is how many bytes of batches are kept at most, at least 1 MiB. 0 sets no bound. Default 0. If both bounds
	// are set, a batch is trimmed when either is exceeded. The engine's files take up to two segments more.
	Size int64
}

const (
	defaultCacheBytes = 16 << 20
	minRetentionSize  = 1 << 20
)

// withDefaults checks the configuration and fills in what was left out.
func (c Config) withDefaults() (Config, error) {
	var problems []error
	if c.Retention.Age < 0 {
		problems = append(problems, fmt.Errorf("retention age %v is negative", c.Retention.Age))
	}
	if c.Retention.Size != 0 && c.Retention.Size < minRetentionSize {
		problems = append(problems, fmt.Errorf("retention size %d is under %d bytes", c.Retention.Size, minRetentionSize))
	}
	if c.CacheBytes < 0 {
		problems = append(problems, fmt.Errorf("cache of %d bytes is negative", c.CacheBytes))
	}
	if c.MinSequence >= 1<<47 {
		problems = append(problems, fmt.Errorf("sequence %d does not fit an offset", c.MinSequence))
	}
	c.MinSequence = cmp.Or(c.MinSequence, 1)
	c.CacheBytes = cmp.Or(c.CacheBytes, defaultCacheBytes)
	return c, errors.Join(problems...)
}

// trimStep returns how many bytes are appended between two checks of the bounds. A trim also goes this far below the
// size bound, so that a journal at its bound is not trimmed at every append.
func (c Config) trimStep() uint64 {
	const most = 64 << 20
	if c.Retention.Size == 0 {
		return most
	}
	return uint64(min(c.Retention.Size/16, most))
}
