package main

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors/verify"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestHistoryWithoutChanges(t *testing.T) {
	var out strings.Builder
	new(historyCmd).print(&out, &wire.DocumentHistory{End: "what the table was then is not known", EndSummary: "Older changes are not known."})
	if got := out.String(); got != "No change of this document was found. Older changes are not known.\n" {
		t.Errorf("got:\n%s", got)
	}
}

func TestInitNamesTheKindOfARelation(t *testing.T) {
	if testing.Short() {
		t.Skip("needs real services; run without -short")
	}
	db := devstack.Postgres(t)
	t.Setenv("DATABASE_URL", db.URL())
	db.Exec(`CREATE TABLE t (id int PRIMARY KEY); CREATE MATERIALIZED VIEW mv AS TABLE t; CREATE VIEW v AS TABLE t`)
	code, _, stderr := lanternist("init", "--dir", t.TempDir(), "--views", "mv,v")
	for _, want := range []string{"public.mv cannot have a view: it is a materialized view", "public.v cannot have a view: it is an SQL view"} {
		if code != exitBadInput || !strings.Contains(stderr, want) {
			t.Errorf("exit code %d: %s; want %s", code, stderr, want)
		}
	}
}

func TestVerifyPrintsTheNumberOfDocuments(t *testing.T) {
	var out strings.Builder
	sinks := []verify.SinkResult{{Sink: "cache", Compared: 17, WithoutDocument: 14}}
	new(verifyCmd).printResult(&out, &verifyAnswer{Result: &verify.Result{Sinks: sinks}})
	if !strings.HasPrefix(out.String(), "cache: 3 documents compared") {
		t.Errorf("got: %s", &out)
	}
}
