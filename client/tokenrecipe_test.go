package client

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

// The manual and the other clients have one expression for a token. It is right inside a transaction and after it.
func TestRecipeOfAToken(t *testing.T) {
	expression, separators := regexp.MustCompile(`(?s)coalesce\(\s*'xid:'.*?END::text\)`), regexp.MustCompile(`[\s"+]+`)
	var recipe string
	for _, file := range []string{
		"docs/reading/tokens.md", "docs/start/tutorial.md", "docs/start/sample-database.md",
		"clients/python/src/lanternist/_position.py", "clients/typescript/src/positiontoken.ts",
	} {
		text, err := os.ReadFile("../" + file)
		if err != nil {
			t.Fatal(err)
		}
		found := strings.Replace(separators.ReplaceAllString(string(expression.Find(text)), " "), "( ", "(", 1)
		if recipe == "" {
			recipe = found
		}
		if found != recipe || found == "" {
			t.Fatalf("%s has %q, want %q", file, found, recipe)
		}
	}
	db := devstack.Postgres(t)
	db.Exec("CREATE TABLE t (id int)")
	conn := db.Conn(t.Context())
	value := func(before, sql string) (text string) {
		t.Helper()
		_, err := conn.Exec(t.Context(), before)
		if err == nil {
			err = conn.QueryRow(t.Context(), "SELECT "+sql).Scan(&text)
		}
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	for _, synchronous := range []string{"on", "off"} {
		written := value("SET synchronous_commit = "+synchronous+"; BEGIN; INSERT INTO t VALUES (1)", "pg_current_wal_insert_lsn()::text")
		if got := value("", "("+recipe+" = 'xid:' || pg_current_xact_id())::text"); got != "true" {
			t.Errorf("synchronous_commit %s: the token inside the transaction is not its id", synchronous)
		}
		if got := value("COMMIT", "("+recipe+"::pg_lsn > '"+written+"')::text"); got != "true" {
			t.Errorf("synchronous_commit %s: the token after the commit is not after the write", synchronous)
		}
	}
}
