package cdc

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
)

func TestSpoolLeavesFreeSpace(t *testing.T) {
	s := spoolSpace{dir: t.TempDir(), limit: 1 << 60}
	if err := s.take(1 << 20); err != nil {
		t.Fatal(err)
	}
	const more = 1 << 35 // MiB, which no disk has
	needed := fmt.Sprintf(" %d MiB", more+256+3*(1+more))
	if err := s.take(more << 20); !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), needed) || s.used != 1<<20 {
		t.Errorf("%d bytes are used after: %v", s.used, err)
	}
}
