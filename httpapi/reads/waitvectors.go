package reads

import (
	"context"
	"errors"
	"net/http"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/mirror"
)

// vectorProjector is a Projector that also keeps the vectors of its documents current.
type vectorProjector interface {
	Projector
	// VectorWatermark is like Watermark. Each text that last changed before it has its vector, or is a dead letter.
	VectorWatermark() (mirror.Progress, <-chan struct{})
}

// byVectors is a projector whose watermark is that of its vectors.
type byVectors struct{ vectorProjector }

func (p byVectors) Watermark() (mirror.Progress, <-chan struct{}) { return p.VectorWatermark() }

// reachVectors waits until the vectors reflect the token of a request. The documents then do, too. Its error is a Problem.
func (w *waiter) reachVectors(ctx context.Context, p Projector, scope readScope, f Freshness) error {
	keeper := traitsOf(p).vectors
	if keeper == nil {
		return route.NewProblem(route.CodeInvalidRequest, "vectors=wait: the vectors of this view do not follow the source; leave it out")
	}
	_, err := w.reach(ctx, byVectors{keeper}, scope, f, 0)
	if late, ok := errors.AsType[*route.Problem](err); ok && late.Status == http.StatusGatewayTimeout {
		late.Detail += "; with vectors=wait, that includes its vectors: see lanternist status for errors of the embedder"
	}
	return err
}
