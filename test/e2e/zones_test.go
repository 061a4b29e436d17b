package e2e

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestZones compares filters, ranges and groups with SQL in both engines, around the days on which the clocks change.
func TestZones(t *testing.T) {
	testplan.Subject(t, "search/queries")
	t.Parallel()
	database := devstack.Postgres(t)
	database.Exec(`CREATE TABLE sales (id serial PRIMARY KEY, at timestamptz, plain timestamp, due date)`,
		`INSERT INTO sales (at, plain, due) SELECT t, t AT TIME ZONE 'UTC', t AT TIME ZONE 'UTC'
			FROM generate_series(timestamptz '2026-10-22 00:00Z', '2026-11-04 00:00Z', '30 minutes') t`)
	const fields = "from: sales\nfields: [at, plain, due]\n"
	in := install(t, options{
		database: database, tables: []string{"public.sales"}, more: "postgres: {url: \"${DATABASE_URL}\"}\n",
		views: map[string][]byte{"there": []byte("view: there\n" + fields + "search:\n"), "here": []byte("view: here\n" + fields + "postgres:\n")},
	})
	d := in.start()
	d.ready()
	d.reach()
	conn := database.Conn(t.Context())
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	for range 40 {
		zone := []string{"UTC", "Europe/Berlin", "America/Havana", "Asia/Kolkata", "Pacific/Auckland"}[random.IntN(5)]
		field, op := []string{"at", "plain", "due"}[random.IntN(3)], []string{"=", "<", "<=", ">", ">="}[random.IntN(5)]
		day := time.Date(2026, 10, 24+random.IntN(10), 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
		asked := url.Values{"filter": {field + op + day}, "ranges": {field + ":2026-11"}, "group_by": {"day(" + field + ")"}, "zone": {zone}}
		local := "due"
		if field != "due" {
			if local = "(at AT TIME ZONE '" + zone + "')::date"; random.IntN(2) == 0 {
				asked["group_by"], asked["zone"] = []string{"day(" + field + "," + zone + ")"}, nil
			}
		}
		var want string
		err := conn.QueryRow(t.Context(), fmt.Sprintf(`SELECT coalesce(sum(n) FILTER (WHERE day < '2026-11-01'), 0) || string_agg(' ' || day || '=' || n, '' ORDER BY day)
			FROM (SELECT %[1]s, count(*) FROM sales WHERE %[1]s %[2]s '%[3]s' GROUP BY 1) AS g (day, n)`, local, op, day)).Scan(&want)
		if err != nil {
			t.Fatal(err)
		}
		for _, view := range []string{"there", "here"} {
			a, err := in.ask(http.MethodGet, "/v1/views/"+view+"/search", asked)
			var found struct {
				Ranges []struct{ Ranges []struct{ Count int } }
				Groups []struct {
					Key   map[string]string
					Count int
				}
			}
			if err != nil || a.status != http.StatusOK || json.Unmarshal(a.body, &found) != nil {
				t.Fatalf("%s %v: %d %s %v", view, asked, a.status, a.body, err)
			}
			got := []string{fmt.Sprint(found.Ranges[0].Ranges[0].Count)}
			for _, g := range found.Groups {
				got = append(got, fmt.Sprint(g.Key[field], "=", g.Count))
			}
			if strings.Join(got, " ") != want {
				t.Errorf("%s %v: got %s, want %s", view, asked, got, want)
			}
		}
	}
	for reason, asked := range map[string]url.Values{
		"is not a time zone":     {"zone": {"Berlin"}},
		"add the parameter zone": {"group_by": {"day(at,Europe/Berlin),day(plain,UTC)"}, "filter": {"at>now"}},
	} {
		if a, err := in.ask(http.MethodGet, "/v1/views/here/search", asked); err != nil || a.status != http.StatusUnprocessableEntity || !strings.Contains(string(a.body), reason) {
			t.Errorf("%v: %d %s %v", asked, a.status, a.body, err)
		}
	}
	d.stop()
}
