package postgres

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
)

func TestDropSchemaLimitsItsLockWait(t *testing.T) {
	db := devstack.Postgres(t)
	c := testClient(t, func(cfg *Config) { cfg.URL = db.URL() })
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := c.prepareSchema(ctx); err != nil {
		t.Fatal(err)
	}
	if _, err := connected(t, db).Exec(ctx, "BEGIN; SELECT FROM "+c.table(generationsTable)); err != nil {
		t.Fatal(err)
	}
	if err := c.DropSchema(ctx); err == nil || !strings.Contains(err.Error(), "lock timeout") {
		t.Errorf("got %v", err)
	}
}
