package cdc_test

import (
	"errors"
	"net/url"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

// PgBouncer refuses unknown settings of a connection, unless it is configured to ignore them.
func TestPoolerIsRefusedAndKeepsNoState(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), plainTable)
	s.Exec(`ALTER DATABASE ` + s.Name() + ` SET idle_session_timeout = '1h'`)
	ignoring := "ignore_startup_parameters = IntervalStyle, extra_float_digits, bytea_output, search_path, xmloption, lc_monetary, " +
		"quote_all_identifiers, statement_timeout, lock_timeout, idle_in_transaction_session_timeout, row_security, jit"
	for name, pooled := range map[string]string{
		"refusing":             devstack.PgBouncer(t, s.URL(), "transaction"),
		"ignoring":             devstack.PgBouncer(t, s.URL(), "transaction", ignoring),
		"ignoring, in session": devstack.PgBouncer(t, s.URL(), "session", ignoring),
	} {
		t.Run(name, func(t *testing.T) {
			cfg := s.cfg
			cfg.URL = pooled
			address, err := url.Parse(pooled)
			if err != nil {
				t.Fatal(err)
			}
			_, err = cdc.Connect(t.Context(), cfg)
			if !errors.Is(err, cdc.ErrPooler) || !strings.Contains(err.Error(), address.Host) || !strings.Contains(err.Error(), "Postgres itself") {
				t.Errorf("Connect: %v", err)
			}
			expectProblems(t, preflight(t, cfg), "pooler needs a direct connection")

			application, err := pgx.Connect(t.Context(), pooled+"&default_query_exec_mode=exec")
			if err != nil {
				t.Fatal(err)
			}
			defer application.Close(t.Context())
			var timeout string
			var prepared int
			err = application.QueryRow(t.Context(), `SELECT current_setting('idle_session_timeout'), (SELECT count(*) FROM pg_prepared_statements)`).Scan(&timeout, &prepared)
			if err != nil || timeout != "1h" || prepared != 0 {
				t.Errorf("the next client has idle_session_timeout %s and %d prepared statements: %v", timeout, prepared, err)
			}
		})
	}
}
