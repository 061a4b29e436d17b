package servers

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
)

func TestServerThatDoesNotStartSaysWhy(t *testing.T) {
	if testing.Short() {
		t.Skip("starts processes; run without -short")
	}
	base := openFolder(t)
	_, err := Start(t.Context(), Options{Dir: base, Postgres: &PostgresOptions{Settings: map[string]string{"wal_level": "sideways"}}})
	if errors.Is(err, ErrUnavailable) {
		t.Skip(err)
	}
	if err == nil || !strings.Contains(err.Error(), `invalid value for parameter "wal_level": "sideways"`) {
		t.Errorf("error is %v", err)
	}
	if left, err := filepath.Glob(filepath.Join(base, "stack-*")); err != nil || len(left) != 0 {
		t.Errorf("left: %v, error %v", left, err)
	}
}

func TestCancelledStartLeavesNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("starts processes; run without -short")
	}
	base := openFolder(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := Start(ctx, Options{Dir: base, Redis: &RedisOptions{}, Postgres: &PostgresOptions{}})
	if err == nil {
		t.Error("a cancelled start succeeded")
	}
	if left, err := filepath.Glob(filepath.Join(base, "stack-*")); err != nil || len(left) != 0 {
		t.Errorf("left: %v, error %v", left, err)
	}
}
