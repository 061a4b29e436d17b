package ingest

import (
	"context"
	"fmt"
	"math"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/row"
)

// captures determines which transactions of which tables are captured, and caches the answers. Only the holder of the
// pump's turn uses it.
type captures struct {
	of    func(*row.Schema) (bool, pglogrepl.LSN) // whether a table is captured, and since when; nil: all are
	known map[uint32]pglogrepl.LSN                // by schema ID, since when; never for those that are not
}

// never is later than every transaction.
const never = pglogrepl.LSN(math.MaxUint64)

// has reports whether a table's changes are captured in a transaction that was committed at lsn.
func (c *captures) has(s *row.Schema, lsn pglogrepl.LSN) bool {
	if c.of == nil {
		return true
	}
	since, known := c.known[s.ID]
	if !known {
		var yes bool
		if yes, since = c.of(s); !yes {
			since = never
		}
		c.known[s.ID] = since
	}
	return lsn >= since
}

// SetCaptures sets which tables the pump captures, from the next delivery on. Within Do, it takes effect at once. of
// reports whether a table is captured, and since which position; transactions that were committed before are left out.
// If of is nil, all tables are captured.
func (p *Pump) SetCaptures(of func(*row.Schema) (captured bool, since pglogrepl.LSN)) {
	p.captures.Store(&captures{of: of, known: map[uint32]pglogrepl.LSN{}})
}

// Do runs f between two deliveries. Everything that was delivered before is then in journal and mirror. No delivery
// arrives while f runs, and the mirror has no batch in progress. The moment may be within a large transaction. Do does
// not wait for the source to send something, and works before Run and while the source is unavailable. f must be quick,
// and must not call Do.
//
// After a failed delivery there is no such moment, and Do returns an error.
func (p *Pump) Do(ctx context.Context, f func(ctx context.Context) error) error {
	if err := p.turn.take(ctx); err != nil {
		return err
	}
	defer p.turn.release()
	if p.failed != nil {
		return fmt.Errorf("the stream has ended: %w", p.failed)
	}
	return f(ctx)
}

// between is like Do, for changes of the pump's own fields. It also works after the stream has ended.
func (p *Pump) between(f func()) {
	p.turn <- struct{}{}
	defer p.turn.release()
	f()
}

// turn is a lock whose wait ends with a context. It has a capacity of one, and a token while it is held.
type turn chan struct{}

func (t turn) take(ctx context.Context) error {
	select {
	case t <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (t turn) release() { <-t }
