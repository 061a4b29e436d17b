package migrations

import (
	"embed"
	"io/fs"
	"strconv"
	"strings"
)

//go:embed sql/*.sql
var files embed.FS

// Migration is one step in the making of the schema.
type Migration struct {
	Number int
	Name   string // "event store"
	SQL    string // one or more statements, without BEGIN and COMMIT
}

// All returns the migrations that this program has, in order.
func All() []Migration {
	entries, err := fs.ReadDir(files, "sql")
	if err != nil {
		panic(err) // the files are a part of the program
	}
	all := make([]Migration, 0, len(entries))
	for _, e := range entries {
		text, err := files.ReadFile("sql/" + e.Name())
		if err != nil {
			panic(err)
		}
		number, name, _ := strings.Cut(strings.TrimSuffix(e.Name(), ".sql"), "_")
		n, err := strconv.Atoi(number)
		if err != nil {
			panic(err)
		}
		all = append(all, Migration{Number: n, Name: strings.ReplaceAll(name, "_", " "), SQL: string(text)})
	}
	return all
}

// prologue creates the schema and the table that records migrations. It creates the schema only if it does not exist,
// because the attempt alone needs a right that the schema's owner may not have.
const prologue = `DO $$ BEGIN
  IF to_regnamespace('lanternist') IS NULL THEN
    CREATE SCHEMA lanternist;
  END IF;
END $$;
CREATE TABLE IF NOT EXISTS lanternist.migrations (
  number     integer PRIMARY KEY,
  name       text NOT NULL,
  applied_at timestamptz NOT NULL DEFAULT now(),
  applied_by text NOT NULL DEFAULT current_user
);
GRANT SELECT ON lanternist.migrations TO PUBLIC;
`

// lock makes programs that apply migrations to one database take turns. The number is arbitrary.
const lock = "SELECT pg_advisory_xact_lock(5496210867201);\n"

// script returns the SQL of the migration, with its record.
func (m Migration) script() string {
	return limitLockWait + prologue + m.SQL + "INSERT INTO lanternist.migrations (number, name) VALUES (" + strconv.Itoa(m.Number) + ", '" + m.Name + "') ON CONFLICT DO NOTHING;\n"
}
