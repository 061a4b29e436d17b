package e2e

import (
	"bytes"
	"net/http"
	"net/url"
	"testing"
)

// A rewrite does not end the past of a document. Moments between it and its differences are refused.
func TestPastAcrossARewrite(t *testing.T) {
	t.Parallel()
	const path = "/v1/views/reading/1:2025-12-31"
	in := installReadings(t, 3)
	d := in.start()
	d.ready()
	d.reachReadings()
	before := in.position()
	in.database.Exec("ALTER TABLE readings ADD note text") // the token then waits for a check of the table
	d.reachReadings()
	d.stop()
	in.database.Exec("ALTER TABLE readings ALTER n TYPE int USING n + 6")
	inside := in.position()
	d = in.start()
	d.reachReadings()
	for at, want := range map[string]string{before: `"n":1,`, inside: "changed without events", in.position(): `"n":7,`} {
		if a, err := in.ask(http.MethodGet, path, url.Values{"as_of": {at}}); err != nil || !bytes.Contains(a.body, []byte(want)) {
			t.Errorf("as of %s: got %s, %v; want %s", at, a.body, err, want)
		}
	}
}
