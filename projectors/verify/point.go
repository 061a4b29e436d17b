package verify

import (
	"context"
	"fmt"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/store/mirror"
)

// Truth returns points in commit order at which the expected documents are known.
type Truth interface {
	// At returns a point that is not before any that it returned earlier. The caller closes it. copied is called with
	// the number of rows that were copied for it so far. That may be from several goroutines, or never.
	At(ctx context.Context, copied func(rows int64)) (*Point, error)
}

// Point is the tables of a view at one point in commit order.
type Point struct {
	Snapshot *mirror.Snapshot
	// LSN is the position that a projector's watermark must reach to have everything that the point has.
	LSN   pglogrepl.LSN
	close func() error
}

// Close releases the point.
func (p *Point) Close() error { return p.close() }

// Mirror is a Truth whose points are snapshots of the mirror.
type Mirror struct{ Mirror *mirror.Mirror }

// At implements Truth: the mirror as it is.
func (m Mirror) At(ctx context.Context, _ func(int64)) (*Point, error) {
	s, err := m.Mirror.Snapshot(ctx)
	if err != nil {
		return nil, fmt.Errorf("take a snapshot: %w", err)
	}
	return &Point{Snapshot: s, LSN: s.Progress().LSN, close: s.Close}, nil
}
