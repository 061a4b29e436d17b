package cdc_test

import (
	"errors"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

// A role may be unable to read the system identifier. The end of its session must not be taken for that.
func TestConnectReportsTheEndOfItsSession(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), plainTable)
	s.Exec(`ALTER FUNCTION pg_catalog.pg_control_system RENAME TO unused`,
		`CREATE FUNCTION pg_catalog.pg_control_system(OUT system_identifier bigint) LANGUAGE sql
			AS 'SELECT pg_terminate_backend(pg_backend_pid()); SELECT 1::bigint FROM pg_sleep(60)'`)
	s.cfg.SystemID = "1"
	_, err := cdc.Connect(t.Context(), s.cfg)
	if ended, ok := errors.AsType[*pgconn.PgError](err); !ok || ended.Code != "57P01" {
		t.Errorf("got %v, want the error of the server", err)
	}
}
