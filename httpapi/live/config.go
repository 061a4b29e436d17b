package live

import (
	"cmp"
	"errors"
	"fmt"
)

// Fixed limits.
const (
	// MaxDocuments is the number of documents that a result may have.
	MaxDocuments = 1000
	// MaxValues is the number of values up to which an equality can be indexed.
	MaxValues = 1024
	// MaxBroad is the number of subscriptions of one projector that may have neither an id nor such an equality.
	MaxBroad = 100
)

// The reasons why a subscription is refused or ends. ErrTooLarge and ErrOrder last while the documents stay the same.
// After the others, a new subscription may succeed.
var (
	ErrTooLarge    = fmt.Errorf("the result has more than %d documents", MaxDocuments)
	ErrTooMany     = errors.New("the server has too many live queries")
	ErrTooBroad    = fmt.Errorf("the view already has %d live queries without an equality condition", MaxBroad)
	ErrBacklog     = errors.New("the client reads changes too slowly")
	ErrMemory      = errors.New("the memory for live queries is full")
	ErrOverrun     = errors.New("documents change faster than they can be passed on")
	ErrInterrupted = errors.New("the view cannot be followed now") // wraps the projector's reason, too
	ErrOrder       = errors.New("the sink sorts the documents in another way than the live query")
	ErrClosed      = errors.New("the live query was closed")
)

// Config has the limits of a Hubs. A zero field has its default.
type Config struct {
	// Memory limits ids, first results, queues and backlogs together. An eighth of it is kept for the queues. At the
	// limit, the subscription with the largest backlog ends. Default 256 MiB.
	Memory int64
	// Subscriptions limits the number of subscriptions. Default 10,000.
	Subscriptions int
	// Backlog limits the bytes of a subscription's changes that were not taken, beyond those of the largest round.
	// Default 1 MiB.
	Backlog int64
	// FirstReads limits the number of Read functions that run at once. Default 32.
	FirstReads int
}

func (c Config) withDefaults() Config {
	return Config{
		Memory: cmp.Or(c.Memory, 256<<20), Subscriptions: cmp.Or(c.Subscriptions, 10_000),
		Backlog: cmp.Or(c.Backlog, 1<<20), FirstReads: cmp.Or(c.FirstReads, 32),
	}
}
