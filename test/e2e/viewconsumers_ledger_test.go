package e2e

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestLedgerWithTwoRoles(t *testing.T) {
	testplan.Subject(t, "events/documents")
	t.Parallel()
	for _, advice := range []string{"check", "status", "script"} {
		in, c := installQueue(t, `{view: job, queue: {}}`, "")
		in.put("job", "view: job\nfrom: jobs\nfields: {note: }\npostgres:\n")
		reader, writer := in.database.Name()+"_reader", in.database.Name()+"_writer"
		in.database.Exec("INSERT INTO jobs VALUES (1, 1, 'a')", "CREATE ROLE "+reader+" LOGIN PASSWORD 'p'", "CREATE ROLE "+writer+" LOGIN PASSWORD 'p'")
		for _, role := range []string{reader, writer} {
			u, err := url.Parse(in.database.URL())
			check(t, err)
			u.User = url.UserPassword(role, "p")
			in.write(role, []byte(u.String()))
			in.write("lanternist.yaml", []byte(strings.Replace(in.configuration(), "${DATABASE_URL}", "${file:"+role+"}", 1)))
		}
		_, script, errs := in.run("check", "--sql")
		if !strings.Contains(script, "_job_lanternist_ledger") {
			t.Fatalf("the script does not name the ledger:\n%s%s", script, errs)
		}
		in.database.Exec(script)
		d := in.start()
		var fix string
		devstack.Eventually(t, readyWithin, func() error {
			_, status, _ := in.run("status")
			_, rest, found := strings.Cut(status, "run as a superuser: ")
			if fix, _, _ = strings.Cut(rest, "\n"); !found || strings.Contains(status, `\n`) {
				return fmt.Errorf("want statements without an escaped line break:\n%s", status)
			}
			return nil
		})
		switch advice {
		case "script":
			fix = script
		case "check":
			var report struct{ Problems []struct{ Where, Fix string } }
			_, out, _ := in.run("check", "--json")
			check(t, json.Unmarshal([]byte(out), &report))
			fix = ""
			for _, p := range report.Problems {
				if p.Where == "consumers" {
					fix += p.Fix
				}
			}
		}
		t.Logf("%s advises: %s", advice, fix)
		in.database.Exec(fix)
		wantDocuments(t, c.Queue("work"), `job.stored 1 {"note":"a"}`)
		d.stop()
	}
}

func TestConsumerOutlastsChangesOfItsLedger(t *testing.T) {
	testplan.Subject(t, "events/documents")
	t.Parallel()
	in, c := installQueue(t, `{view: job, queue: {}}`, "")
	in.put("job", "view: job\nfrom: jobs\nfields: {note: }\npostgres:\n")
	in.database.Exec("INSERT INTO jobs VALUES (1, 1, 'a')")
	in.start()
	q := c.Queue("work")
	wantDocuments(t, q, `job.stored 1 {"note":"a"}`)
	for i, sql := range []string{
		`DO $$BEGIN EXECUTE (SELECT format('ALTER TABLE %s DISABLE TRIGGER ALL', tgrelid::regclass) FROM pg_trigger WHERE tgname = 'ledger_update'); END$$`,
		"COMMENT ON TABLE $ledger IS 'Ask the platform team'",
		"DELETE FROM $ledger",
		"ALTER PUBLICATION " + in.slot + " DROP TABLE $ledger",
		"DROP TABLE $ledger",
	} {
		t.Log(sql)
		in.database.Exec(strings.ReplaceAll(sql, "$ledger", "lanternist_views._job_lanternist_ledger"), fmt.Sprintf("UPDATE jobs SET note = %d", i))
		for arrived := false; !arrived; {
			for _, e := range takeEvents(t, q, 1) {
				arrived = strings.Contains(string(e.Data), fmt.Sprintf(`{"note":"%d"}`, i))
			}
		}
	}
}
