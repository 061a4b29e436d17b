package journal

import (
	"context"
	"errors"

	"github.com/lanternist/lanternist/internal/backoff"
)

// whenReachable repeats a request of Append until the journal can be reached, as the engine repeats the append itself.
func (j *Journal) whenReachable(ctx context.Context, request func() error) error {
	var delay backoff.Backoff
	for {
		err := request()
		if !errors.Is(err, ErrUnreachable) {
			return err
		}
		j.log.Warn("append waits until the journal can be reached", "error", err)
		if err := delay.Wait(ctx); err != nil {
			return err
		}
	}
}
