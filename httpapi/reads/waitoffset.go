package reads

import (
	"context"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/mirror"
)

// AwaitOffset blocks until a projector has applied an offset, and returns the progress that it has seen last. The
// request counts as waiting. The error is a Problem, unless only the deadline has passed.
func (s *Service) AwaitOffset(ctx context.Context, p Replayer, offset event.Offset, deadline time.Time) (mirror.Progress, error) {
	ctx, drained := route.UntilDrained(ctx, s.wait.ending)
	defer drained()
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	var mark marked = polled{s.views, p}
	if m := traitsOf(p).marked; m != nil {
		mark = m
	}
	last, err := s.wait.await(ctx, mark, goal{offset: offset})
	if err == nil {
		return last.at, nil
	}
	if refused := s.wait.refusal(ctx, p.Status(), err); refused != nil {
		return last.at, refused
	}
	return last.at, err
}

// polled is a projector that does not signal changes, so its status must be polled. A changed configuration may
// replace it meanwhile.
type polled struct {
	views *Views
	first Replayer
}

func (p polled) Watermark() (mirror.Progress, <-chan struct{}) {
	status := p.first.Status()
	if status.State == projectors.StateStopped {
		if now, err := p.views.Projector(status.Projector); err == nil {
			status = now.Status()
		}
	}
	return mirror.Progress{Offset: status.Offset, LSN: status.LSN}, nil
}

// EnterWait counts a request as waiting until leave is called. It returns ErrBusy if too many wait. The time is not
// measured as a wait for a token.
func (s *Service) EnterWait() (leave func(), err error) {
	if !tryToSend(s.wait.places) {
		return nil, ErrBusy
	}
	return func() { <-s.wait.places }, nil
}

// Waiting returns how many requests wait now.
func (s *Service) Waiting() int { return len(s.wait.places) }
