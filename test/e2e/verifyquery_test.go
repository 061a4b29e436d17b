package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/projectors/verify"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	parcelView = `view: parcel
from: parcels
fields:
  number: {column: id}
  weight:
  depot: {one: depots, on: {id: depot_id}, fields: [name]}
postgres:
`
	// weightView shows the key 1.5 where weightQuery has 1.50.
	weightView  = "view: weight\nfrom: samples\ngroup_by: [weight]\nfields: [weight]\npostgres:\n"
	weightQuery = "SELECT DISTINCT weight FROM samples"
	parcelQuery = `SELECT p.id AS number, weight, (SELECT jsonb_build_object('name', name) FROM depots WHERE id = depot_id) AS depot FROM parcels p`
	// parcelMistakes lacks parcel 2, has a parcel 0, and has another depot for parcel 1.
	parcelMistakes = `SELECT number, weight, CASE number WHEN 1 THEN '{"name": "elsewhere"}' ELSE depot END AS depot
		FROM (` + parcelQuery + `) q WHERE number <> 2 UNION ALL SELECT 0, 1, NULL`
)

// TestVerifyQuery compares a view with its SQL under writes, and then with SQL that differs in three rows. With
// LANTERNIST_VERIFY_DOCUMENTS, the view has that many documents, and is only in Postgres.
func TestVerifyQuery(t *testing.T) {
	testplan.Subject(t, "views/documents")
	t.Parallel()
	count, view, sinks := 1200, parcelView+"search:\ncache:\n", 3
	if text := os.Getenv("LANTERNIST_VERIFY_DOCUMENTS"); text != "" {
		var err error
		count, err = strconv.Atoi(text)
		check(t, err)
		view, sinks = parcelView, 1
	}
	in := install(t, options{
		tables: []string{"public.parcels", "public.depots", "public.samples"},
		views:  map[string][]byte{"parcel": []byte(view), "weight": []byte(weightView)},
		more:   "postgres: {url: \"${DATABASE_URL}\"}\n",
	})
	in.database.Exec(`CREATE TABLE depots (id int PRIMARY KEY, name text); CREATE TABLE parcels (id int PRIMARY KEY, depot_id int, weight numeric)`,
		`CREATE TABLE samples (id serial PRIMARY KEY, weight numeric); INSERT INTO samples (weight) VALUES (1.50), (1.500), (2), (NULL)`,
		fmt.Sprintf(`INSERT INTO depots SELECT n, 'Depot ' || n FROM generate_series(0, %d / 10) n`, count),
		fmt.Sprintf(`INSERT INTO parcels SELECT n, n / 10, n / 8.0 FROM generate_series(1, %d) n; ANALYZE`, count))
	d := in.start()
	limit := readyWithin + time.Duration(count)*time.Millisecond
	check(t, d.await(harness.Working, limit))

	if code, result := in.verifyQuery(limit, "weight", weightQuery); code != 0 || result.Sinks[0].Compared != 3 {
		t.Errorf("groups: exit code %d, %+v", code, result)
	}
	stop := writeParcels(t, in.database, randomSource(t), count)
	for _, c := range []struct {
		sql, want string
		code      int
	}{
		{parcelQuery, "", 0},
		{parcelMistakes, `0 missing; 1 different depot.name "Depot 0" "elsewhere"; 2 extra`, 3},
	} {
		began := time.Now()
		code, result := in.verifyQuery(limit, "parcel", c.sql)
		for _, s := range result.Sinks {
			if s.Unsettled > 0 { // the writes have hit a document before each read
				c.code = 3
			}
		}
		if code != c.code || len(result.Sinks) != sinks {
			t.Errorf("exit code %d and %d sinks, want %d and %d", code, len(result.Sinks), c.code, sinks)
		}
		for _, s := range result.Sinks {
			t.Logf("%s: %d compared, %d unsettled, in %v", s.Sink, s.Compared, s.Unsettled, time.Since(began))
			if got := differencesText(s); got != c.want || s.Compared < int64(count/2) {
				t.Errorf("%s: %d compared: got %q, want %q", s.Sink, s.Compared, got, c.want)
			}
		}
	}
	if writes := stop(); writes < 10 {
		t.Errorf("only %d writes ran beside the comparisons", writes)
	}
	d.stop()
}

// verifyQuery runs the command with a query, and returns its result.
func (in *installation) verifyQuery(limit time.Duration, view, sql string) (int, *verify.Result) {
	in.t.Helper()
	in.write("query.sql", []byte(sql))
	code, stdout, stderr := in.runWithin(limit, "verify", view, "--query", filepath.Join(in.dir, "query.sql"), "--rate", "100000", "--json")
	var answer struct {
		Result *verify.Result `json:"result"`
	}
	if err := json.Unmarshal([]byte(stdout), &answer); err != nil || answer.Result == nil {
		in.t.Fatalf("verify %s: exit code %d, %v\n%s\n%s", view, code, err, stdout, stderr)
	}
	return code, answer.Result
}

func differencesText(s verify.SinkResult) string {
	var found []string
	for _, d := range s.Differences {
		text := d.ID + " " + string(d.Kind)
		for _, f := range d.Fields {
			text += fmt.Sprintf(" %s %s %s", f.Path, f.Got, f.Want)
		}
		found = append(found, text)
	}
	return strings.Join(found, "; ")
}

// writeParcels changes, adds and deletes parcels, and renames depots, until stop returns the number of writes. It leaves
// the parcels of depot 0 alone.
func writeParcels(t *testing.T, database *devstack.Database, random *rand.Rand, count int) (stop func() int) {
	conn := database.Conn(t.Context())
	ctx, cancel := context.WithCancel(t.Context())
	statements := []string{
		"UPDATE parcels SET weight = weight + 1, depot_id = nullif(($1 + 7) / 10, 5) WHERE id = $1",
		"DELETE FROM parcels WHERE id = $1",
		"INSERT INTO parcels VALUES ($1, 1, random()) ON CONFLICT DO NOTHING",
		"UPDATE depots SET name = md5(name) WHERE id = $1 / 10",
	}
	writes, ended := 0, make(chan struct{})
	go func() {
		defer close(ended)
		ticker := time.NewTicker(10 * time.Millisecond)
		defer ticker.Stop()
		for ; ctx.Err() == nil; <-ticker.C {
			if _, err := conn.Exec(context.WithoutCancel(ctx), statements[writes%len(statements)], 10+random.IntN(count+count/5)); err != nil {
				t.Error(err)
				return
			}
			writes++
		}
	}()
	stop = func() int {
		cancel()
		<-ended
		return writes
	}
	t.Cleanup(func() { stop() })
	return stop
}

func TestUnsettledDocumentFailsTheComparison(t *testing.T) {
	testplan.Subject(t, "views/documents")
	t.Parallel()
	s := installSagas(t, devstack.Postgres(t))
	s.Exec("CREATE TABLE counters (id int PRIMARY KEY, n bigint); INSERT INTO counters VALUES (1, 0)")
	s.replace("tables: [", "tables: [public.counters, ")
	s.put("counter", "view: counter\nfrom: counters\nfields: [id, n]\npostgres:\n")
	s.start().ready()
	// Each run of the query has another value, and changes the document.
	s.Exec("CREATE EXTENSION dblink")
	s.write("query.sql", fmt.Appendf(nil, `SELECT id, (random() * 1e9)::bigint AS n FROM counters WHERE dblink_exec('%s', 'UPDATE counters SET n = n + 1') <> ''`, s.database.URL()))
	args := []string{"verify", "counter", "--query", filepath.Join(s.dir, "query.sql")}
	s.want(t, 3, "no difference was found", args...)
}
