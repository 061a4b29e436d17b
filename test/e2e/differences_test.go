package e2e

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// installReadings installs a view in Postgres of a table with a partition of 100 rows, and one with the others.
func installReadings(t *testing.T, rows int) *installation {
	in := install(t, options{search: "none", cache: "redis://unused.invalid", tables: []string{"public.readings"}, batch: "16KiB",
		more:  "postgres: {url: \"${DATABASE_URL}\"}\n",
		views: map[string][]byte{"reading": []byte("view: reading\nfrom: public.readings\nfields:\n  id:\n  n:\n  mood:\npostgres: {}\n")}})
	in.write("lanternist.yaml", regexp.MustCompile(`(?m)^(elasticsearch|redis):.*\n`).ReplaceAll([]byte(in.configuration()), nil))
	in.database.Exec(`CREATE TYPE mood AS ENUM ('ok', 'unused');
		CREATE TABLE readings (id int, day date, n int, spare int, mood mood DEFAULT 'ok', PRIMARY KEY (id, day)) PARTITION BY RANGE (day);
		CREATE TABLE readings_old PARTITION OF readings FOR VALUES FROM (MINVALUE) TO ('2026-01-01');
		CREATE TABLE readings_new PARTITION OF readings FOR VALUES FROM ('2026-01-01') TO (MAXVALUE)`,
		fmt.Sprintf(`INSERT INTO readings SELECT i, '2025-12-31'::date + (i > 100)::int, i, i FROM generate_series(1, %d) i`, rows))
	return in
}

// reachReadings waits until the view has everything that is committed.
func (d *daemon) reachReadings() { d.reachIn("/v1/views/reading/1:2025-12-31", d.in.position()) }

// readingsAreRight compares the view with SQL, in its first generation.
func (in *installation) readingsAreRight(after string) {
	in.t.Helper()
	wrong := in.countRows(`readings r FULL JOIN lanternist_views.reading v USING (id) WHERE (r.n, r.mood::text) IS DISTINCT FROM (v.n, v.mood)`)
	if generation := in.status().generations()["reading.postgres"]; wrong != 0 || generation != 1 {
		in.t.Fatalf("after %s, %d documents of generation %d are wrong", after, wrong, generation)
	}
}

func (in *installation) countRows(from string) (n int) {
	in.t.Helper()
	if err := in.database.Conn(in.t.Context()).QueryRow(in.t.Context(), "SELECT count(*) FROM "+from).Scan(&n); err != nil {
		in.t.Fatal(err)
	}
	return n
}

// LANTERNIST_READINGS sets the size of the table, to measure how long each migration takes.
func TestMigrationsWriteOnlyWhatChanged(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	rows, err := strconv.Atoi(cmp.Or(os.Getenv("LANTERNIST_READINGS"), "2000"))
	if err != nil {
		t.Fatal(err)
	}
	in := installReadings(t, rows)
	d := in.start()
	d.ready()
	d.reachReadings()
	in.database.Exec("CREATE TABLE mark AS SELECT 1")
	for _, c := range []struct {
		sql     string
		written int
	}{
		{"DROP TABLE readings_old", 0},
		{"ALTER TABLE readings ALTER spare TYPE bigint", 0},
		{"ALTER TABLE readings ADD luck float8 DEFAULT random()", 0},
		{"ALTER TYPE mood RENAME VALUE 'unused' TO 'other'", 0},
		{"ALTER TABLE readings ALTER n TYPE int USING CASE WHEN id <= 107 THEN -n ELSE n END", 7},
	} {
		in.database.Exec(c.sql)
		began := time.Now()
		d.reachReadings()
		t.Logf("%v: %s", time.Since(began), c.sql)
		in.readingsAreRight(c.sql)
		written := in.countRows("lanternist_views._reading_1 d, mark WHERE d.id IS NOT NULL AND age(d.xmin) < age(mark.xmin)")
		if written != c.written {
			t.Fatalf("%d documents were written for %s, want %d", written, c.sql, c.written)
		}
	}
}

func TestKilledComparisonLosesNoDifference(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	in := installReadings(t, 1500)
	path := harness.Binary(t)
	d := in.start()
	d.ready()
	d.reachReadings()
	// The first recovered transaction opens the doubt, and the third is in the middle of the differences.
	for _, place := range []string{"stored", "journaled#1", "begun", "loaded", "journaled#3", "compared", "ended"} {
		d.stop()
		in.database.Exec("ALTER TABLE readings ALTER n TYPE int USING n + 1")
		if code := in.startBinary(path, faultpoint.Variable+"=recovery/"+place).exit(readyWithin); code != -1 {
			t.Fatalf("the daemon ended with %d, it was to be killed at %s", code, place)
		}
		d = in.start()
		d.reachReadings()
		in.readingsAreRight("a kill at " + place)
	}
}
