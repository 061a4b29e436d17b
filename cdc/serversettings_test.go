package cdc_test

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

// Stream and copy return the same text in UTF-8, whatever the encoding and the settings of the database are.
func TestSettingsOfTheDatabaseChangeNoValue(t *testing.T) {
	const want = `{1,Åland,0.30000000000000004,2026-11-20 21:04:12+00,1 day 02:00:00,\x00ff,-$1,234.50,public."größe"}`
	for _, c := range []struct {
		name, encoding string
		settings       []string
	}{
		{name: "LATIN1", encoding: "LATIN1"},
		{name: "text", encoding: "UTF8", settings: []string{
			"client_encoding = 'LATIN9'", "extra_float_digits = 0", "DateStyle = 'SQL, DMY'", "IntervalStyle = 'sql_standard'", "TimeZone = 'Asia/Kolkata'",
			"bytea_output = 'escape'", "quote_all_identifiers = on", "search_path = public", "standard_conforming_strings = off", "array_nulls = off",
		}},
		{name: "read-only", encoding: "UTF8", settings: []string{"default_transaction_read_only = on"}},
		{name: "limits", encoding: "UTF8", settings: []string{
			"statement_timeout = 1", "lock_timeout = 1", "idle_in_transaction_session_timeout = 1",
			"default_transaction_isolation = serializable", "default_transaction_deferrable = on",
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newSource(t, devstack.Postgres(t, devstack.Encoding(c.encoding)))
			exec := func(sql string) { // in a session that began before the settings
				t.Helper()
				if _, err := s.conn.Exec(t.Context(), sql); err != nil {
					t.Fatal(err)
				}
			}
			exec(`SET client_encoding = UTF8`)
			exec(`CREATE TABLE größe (id int PRIMARY KEY, größe text, f float8, at timestamptz, i interval, b bytea, m money, r regclass)`)
			for _, setting := range c.settings {
				exec(`ALTER DATABASE ` + s.Name() + ` SET ` + setting)
			}
			s.setup()
			st := s.follow(cdc.Start{})
			exec(`INSERT INTO größe VALUES (1, 'Åland', 0.1::float8 + 0.2, '2026-11-20 23:04:12+02', '1 day 2 hours', '\x00ff', -1234.5, 'größe')`)
			exec(`SELECT pg_logical_emit_message(true, 'lanternist.event', '{"name":"Åland"}')`)
			all := st.transactions(2)
			expect(t, all[1:], `[M lanternist.event:{"name":"Åland"}]`)
			change := all[0].Changes[0]
			if got := sayRow(change.After); got != want || change.Schema.Name != "größe" || change.Schema.Column("größe") != 1 {
				t.Errorf("streamed %s of %s, want %s", got, describeSchema(change.Schema), want)
			}
			var copied []string
			for _, r := range copyAll(t, s.session(), change.Schema, []cdc.Range{{}}) {
				copied = append(copied, sayRow(r))
			}
			if got := strings.Join(copied, " "); got != want {
				t.Errorf("copied %s, want %s", got, want)
			}
		})
	}
}
