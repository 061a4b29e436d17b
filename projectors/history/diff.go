package history

import (
	"context"
	"errors"

	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/views"
)

// Between returns a document as of two moments. If the second one is nil, that is now. Its errors are those of At, and
// ErrOrder.
func (s *Service) Between(ctx context.Context, v *views.View, id string, from asof.Moment, to *asof.Moment) (was, is *Past, err error) {
	begin, err := s.locate(ctx, v, from)
	if err != nil {
		return nil, nil, err
	}
	_, end, err := s.ends(ctx, v, &from, to)
	if err != nil {
		return nil, nil, err
	}
	w, err := s.begin(ctx, v, id)
	if err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, w.close()) }()
	if is, err = w.document(ctx, end); err != nil {
		return nil, nil, err
	}
	if was, err = w.document(ctx, begin); err != nil {
		return nil, nil, err
	}
	return was, is, nil
}
