package postgres

import (
	"fmt"
	"strings"
)

// fixedSettings make results and waiting times independent of the settings of server, database and role.
// default_transaction_read_only is not among them, because hosting services set it when the disk is nearly full.
var fixedSettings = []string{
	// The client bounds its statements itself, and keeps a connection after an error.
	"statement_timeout = 0", "lock_timeout = 0", "idle_in_transaction_session_timeout = 0", "exit_on_error = off",
	"client_min_messages = warning", "synchronous_commit = on",
	// The meaning of statements.
	"search_path = pg_catalog", "standard_conforming_strings = on", "array_nulls = on", "gin_fuzzy_search_limit = 0",
	// The text of values and names.
	"timezone = 'UTC'", "datestyle = 'ISO, MDY'", "intervalstyle = postgres", "extra_float_digits = 1", "bytea_output = hex",
	"quote_all_identifiers = off",
	// A search concatenates two ordered parts, which parallel workers would mix.
	"max_parallel_workers_per_gather = 0", "jit = off",
}

// workMemMin has room for a bitmap of 2 GB of pages. With less, most of a search for a frequent word is spent shrinking it.
const workMemMin = "16MB"

// fixSettings returns the statements that apply the settings to the session, or with local to the transaction.
func fixSettings(local bool, application string) string {
	set := "SET "
	if local {
		set = "SET LOCAL "
	}
	// Text is not converted; see encoding.go. Some versions of Postgres lack the two timeouts.
	return set + strings.Join(fixedSettings, "; "+set) + "; " + set + "application_name = " + literal(application) + fmt.Sprintf(`;
SELECT set_config('client_encoding', current_setting('server_encoding'), %[1]t);
SELECT set_config('work_mem', '%[2]s', %[1]t) WHERE pg_size_bytes(current_setting('work_mem')) < pg_size_bytes('%[2]s');
SELECT set_config(name, '0', %[1]t) FROM unnest(ARRAY['transaction_timeout', 'idle_session_timeout']) AS name
  WHERE current_setting(name, true) <> '0'`, local, workMemMin)
}

// configureSession returns the statements that are sent once on a direct connection.
func configureSession(application string) string {
	return fixSettings(false, application) + `; SET default_transaction_isolation = 'read committed'`
}

// beginPooled returns the statements that begin each transaction behind a pooler. Their last result identifies the
// server's session, and is empty on a standby.
func beginPooled(application string) string {
	return `BEGIN ISOLATION LEVEL READ COMMITTED; ` + fixSettings(true, application) +
		`; SELECT CASE WHEN pg_is_in_recovery() THEN '' ELSE pg_backend_pid() || ' ' || pg_postmaster_start_time() END`
}
