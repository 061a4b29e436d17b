package cdc_test

import (
	"net"
	"net/url"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

// withParameters returns a configuration whose URL has more parameters.
func withParameters(t *testing.T, cfg cdc.Config, parameters string) cdc.Config {
	t.Helper()
	u, err := url.Parse(cfg.URL)
	if err != nil {
		t.Fatal(err)
	}
	u.RawQuery += "&" + parameters
	cfg.URL = u.String()
	return cfg
}

// Timeouts of the database or the role would interrupt a load again and again.
func TestConnectionsHaveNoTimeouts(t *testing.T) {
	for _, version := range []string{"", "18"} {
		var options []devstack.DatabaseOption
		if version != "" {
			options = append(options, devstack.Version(version))
		}
		s := newSource(t, devstack.Postgres(t, options...), plainTable)
		timeouts := []string{"statement_timeout", "lock_timeout", "idle_in_transaction_session_timeout", "idle_session_timeout"}
		if version != "" {
			timeouts = append(timeouts, "transaction_timeout")
		}
		for _, name := range timeouts {
			s.Exec(`ALTER DATABASE ` + s.Name() + ` SET ` + name + ` = '1h'`)
		}
		conn, err := cdc.Connect(t.Context(), s.cfg)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range timeouts {
			var value string
			if err := conn.QueryRow(t.Context(), `SHOW `+name).Scan(&value); err != nil || value != "0" {
				t.Errorf("%s is %q, %v", name, value, err)
			}
		}
		if err := conn.Close(t.Context()); err != nil {
			t.Error(err)
		}
		s.session() // a replication connection accepts the settings, too
	}
}

func TestParametersOfTheURL(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), plainTable)
	for parameters, want := range map[string]string{
		"keepalives=1&keepalives_idle=30&gssencmode=disable&fallback_application_name=shop": "",
		"schema=public&connection_limit=5":                                                  "url-parameter remove from source.url: connection_limit, schema",
		"gssencmode=require":                                                                "configuration gssencmode=require is not supported",
	} {
		var problems []string
		if want != "" {
			problems = append(problems, want)
		}
		expectProblems(t, preflight(t, withParameters(t, s.cfg, parameters)), problems...)
	}
}

// A connection pooler refuses the settings that every connection needs.
func TestPreflightNamesAPooler(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			backend := pgproto3.NewBackend(conn, conn)
			if _, err := backend.ReceiveStartupMessage(); err == nil {
				backend.Send(&pgproto3.ErrorResponse{Severity: "FATAL", Code: "08P01", Message: "unsupported startup parameter: extra_float_digits"})
				_ = backend.Flush() // the client may have gone
			}
			conn.Close()
		}
	}()
	cfg := cdc.DefaultConfig()
	cfg.URL, cfg.Tables = "postgres://u:p@"+listener.Addr().String()+"/shop?sslmode=disable", []string{"t"}
	report := preflight(t, cfg)
	expectProblems(t, report, "pooler needs a direct connection")
	if strings.Contains(report.Problems[0].Fix, "server's log") {
		t.Errorf("fix: %s", report.Problems[0].Fix)
	}
}
