// Package sqlrights has conditions in SQL that tell whether the current role has a right.
package sqlrights

// MayEmit is true if the role may write messages to the log, as lanternist.context does. It finds the function by its name,
// because the parameters depend on the version of Postgres.
const MayEmit = `EXISTS (SELECT FROM pg_catalog.pg_proc WHERE proname = 'pg_logical_emit_message'
	AND proargtypes[2] = 'pg_catalog.text'::regtype AND pg_catalog.has_function_privilege(oid, 'EXECUTE'))`
