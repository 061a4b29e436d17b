// Package backoff spaces repeated attempts. The bound of the wait doubles from Min to Max, and each wait is a random
// part of it ("full jitter"). So clients that failed together do not retry together. Sleep, Every, Until and RetryAfter
// serve waits of a given length.
package backoff

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"
)

// Default bounds, for a zero Config.
const (
	DefaultMin = 50 * time.Millisecond
	DefaultMax = 15 * time.Second
)

// Config bounds the waits.
type Config struct {
	// Min is the upper bound of the first wait. Default 50ms.
	Min time.Duration
	// Max is the upper bound of every wait; not below Min. Default 15s.
	Max time.Duration
}

// Backoff gives the waits of one series of attempts. The zero value has the default bounds. It is not safe for
// concurrent use.
type Backoff struct {
	cfg      Config
	attempts int
}

// New returns a Backoff with the given bounds; a bound that is not positive has its default.
func New(cfg Config) Backoff { return Backoff{cfg: cfg} }

// Next returns the next wait: uniformly random between a small floor and the bound, which doubles with every call. The
// floor, a tenth of the bound, keeps an unlucky series of attempts from being a busy loop.
func (b *Backoff) Next() time.Duration {
	bound := b.bound()
	b.attempts++
	floor := bound / 10
	return floor + rand.N(bound-floor+1)
}

// After returns the wait that follows a number of consecutive failures, or 0 if there are none.
func (c Config) After(failures int) time.Duration {
	if failures <= 0 {
		return 0
	}
	return (&Backoff{cfg: c, attempts: failures - 1}).Next()
}

// bound returns the upper bound of the next wait.
func (b *Backoff) bound() time.Duration {
	low, high := b.cfg.Min, b.cfg.Max
	if low <= 0 {
		low = DefaultMin
	}
	if high <= 0 {
		high = DefaultMax
	}
	high = max(low, high)
	if b.attempts >= 62 || low > high>>b.attempts {
		return high
	}
	return low << b.attempts
}

// Attempts returns how many waits were given since the beginning or the last Reset.
func (b *Backoff) Attempts() int { return b.attempts }

// Reset starts a new series: call it after a success.
func (b *Backoff) Reset() { b.attempts = 0 }

// Wait waits for the duration that Next returns, or until the context is done, and then returns the context's cause.
func (b *Backoff) Wait(ctx context.Context) error { return Sleep(ctx, b.Next()) }

// Repeat calls attempt, and waits between the calls, until it returns false. It then returns the error of that call. If
// the context ends during a wait, it returns the context's cause, which is followed by the error of the last call.
func Repeat(ctx context.Context, cfg Config, attempt func() (again bool, err error)) error {
	for waits := New(cfg); ; {
		again, err := attempt()
		if !again {
			return err
		}
		if cause := waits.Wait(ctx); cause != nil && err != nil {
			return fmt.Errorf("%w: %w", cause, err)
		} else if cause != nil {
			return cause
		}
	}
}
