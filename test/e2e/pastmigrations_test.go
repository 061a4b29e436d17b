package e2e

import (
	"net/http"
	"net/url"
	"regexp"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// A rewrite does not end the past of a document. Moments between it and its differences are refused.
func TestPastAcrossARewrite(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	const path = "/v1/views/reading/1:2025-12-31"
	in := installReadings(t, 3)
	in.write("lanternist.yaml", []byte(in.configuration()+"archive: {url: file://data/archive}\n"))
	run := func(args ...string) {
		t.Helper()
		if code, stdout, stderr := in.run(args...); code != 0 {
			t.Fatalf("%v: exit code %d: %s%s", args, code, stdout, stderr)
		}
	}
	d := in.start()
	d.ready()
	d.reachReadings()
	run("mirror", "checkpoint")
	before := in.position()
	d.reachReadings()
	in.database.Exec("ALTER TABLE readings ADD note text") // the token then waits for a check of the table
	d.reachReadings()
	in.database.Exec("ALTER TABLE readings ALTER n TYPE int USING n + 6")
	inside := in.position() // unless the comparison is faster
	d.reachReadings()
	for at, want := range map[string]string{before: `"n":1,`, inside: `changed without events|"n":7,`, in.position(): `"n":7,`} {
		if a, err := in.ask(http.MethodGet, path, url.Values{"as_of": {at}}); err != nil || !regexp.MustCompile(want).Match(a.body) {
			t.Errorf("as of %s: got %s, %v; want %s", at, a.body, err, want)
		}
	}

	in.database.Exec("ALTER TABLE readings ALTER n TYPE text")
	devstack.Eventually(t, readyWithin, func() error { return in.shows(path, `"n":"7",`) })
	run("rebuild", "reading", "--as-of", before, "--into", "earlier")
	check(t, in.shows("/v1/views/earlier/1:2025-12-31", `"n":1,`))
}
