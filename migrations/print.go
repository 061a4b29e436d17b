package migrations

import (
	"strings"

	"github.com/jackc/pgx/v5"
)

// Script returns what Apply does, as a script for psql: every migration in a transaction of its own, and the rights of
// a role that uses them. Without a role the rights are a comment. Running it again changes nothing.
func Script(role string) string {
	var b strings.Builder
	b.WriteString("-- The objects of Lanternist in the source. Run this as the owner of the database: psql -v ON_ERROR_STOP=1 -f …\n\n")
	for _, m := range All() {
		b.WriteString("BEGIN;\n" + lock + m.script() + "COMMIT;\n\n")
	}
	b.WriteString(Grants(role))
	return b.String()
}

// grants are the rights of an application, each with its use.
var grants = []struct{ use, right string }{
	{"lanternist.context(…), lanternist.emit(…)", "USAGE ON SCHEMA lanternist"},
	{"the outbox", "SELECT, INSERT, DELETE ON lanternist.outbox"},
	{"appending to the event store", "EXECUTE ON FUNCTION lanternist.append, lanternist.append_all"},
	{"reading the event store", "SELECT ON lanternist.events, lanternist.streams"},
	{"snapshots of streams", "SELECT, INSERT, UPDATE, DELETE ON lanternist.snapshots"},
	{"taking semantic locks", "EXECUTE ON FUNCTION lanternist.lock, lanternist.unlock"},
	{"reading semantic locks and running instances", "SELECT ON lanternist.locks, lanternist.instances"},
	{"running processes", "EXECUTE ON FUNCTION lanternist.advance, lanternist.finish_step, lanternist.fire, lanternist.grant_locks, lanternist.purge"},
	{"running processes faster", "EXECUTE ON FUNCTION lanternist.advance_batch"},
	{"processes that emit to other streams", "EXECUTE ON FUNCTION lanternist.advance_and_emit"},
	{"running processes", "SELECT, INSERT, UPDATE, DELETE ON lanternist.pending, lanternist.pauses"},
}

// Grants returns the statements that give a role the rights to use what the migrations create. Without a role they are
// a comment that shows them for a role named app.
func Grants(role string) string {
	var b strings.Builder
	begin, name := "", pgx.Identifier{role}.Sanitize()
	if role == "" {
		begin, name = "-- ", "app"
		b.WriteString("-- Rights of an application's role: each line is for one use, and all need the first:\n")
	}
	for _, g := range grants {
		b.WriteString(begin + "GRANT " + g.right + " TO " + name + "; -- " + g.use + "\n")
	}
	return b.String()
}
