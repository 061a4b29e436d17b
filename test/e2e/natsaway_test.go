package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/natstest"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestNATSAwayWhileIdle stops the journal's NATS server while only tables are written that are not captured. The daemon
// and its periodic work must wait, and continue when the server is back.
func TestNATSAwayWhileIdle(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	server := natstest.Start(t, 8<<20)
	in := install(t, options{
		tables:  []string{"public.ledger"},
		views:   map[string][]byte{"ledger": []byte(ledgerView)},
		journal: fmt.Sprintf("{url: %q, stream: shop, retention: {age: 1s}}", server.URL()),
	})
	in.database.Exec(ledgerTable, "INSERT INTO ledger VALUES (1, 1, 'first')", "CREATE TABLE other (body text)")
	d := in.start()
	d.ready()
	for n := range 3 { // batches that can be trimmed
		in.database.Exec(fmt.Sprintf("UPDATE ledger SET serial = %d", n+2))
		d.reach()
	}
	server.Stop()
	// This is more than the daemon acknowledges in one step.
	in.database.Exec("INSERT INTO other SELECT repeat(md5(n::text), 32) FROM generate_series(1, 4000) n")
	for _, waits := range []string{"control store does not answer", "journal not trimmed"} {
		if !d.AwaitLog(time.Minute, waits) {
			t.Fatalf("the daemon does not log %q", waits)
		}
	}
	d.alive()
	server.Restart()
	in.database.Exec("UPDATE ledger SET body = 'last'")
	d.reach()
	if n := in.compare(func(string) string { return ledgerTruth }); n == 0 {
		t.Error("nothing was compared")
	}
	d.stop()
}
