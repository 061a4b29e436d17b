package verify

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestCopyOfTheSourceHasALimit(t *testing.T) {
	s := &Source{Config: cdc.Config{URL: devstack.Postgres(t).URL()}, Dir: t.TempDir(), Log: slog.New(slog.DiscardHandler)}
	if _, err := s.copyWithin(t.Context(), time.Nanosecond, nil); !errors.Is(err, errCopyTooLong) {
		t.Errorf("got %v, want %v", err, errCopyTooLong)
	}
}
