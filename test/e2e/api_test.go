package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/test/devstack"
)

// client sends the requests of all tests to the APIs.
var client = &http.Client{Timeout: time.Minute, Transport: &http.Transport{MaxIdleConnsPerHost: 32}}

// reachWithin is how long a test waits for the views to reach a position.
const reachWithin = 2 * time.Minute

// answer is an answer of the API.
type answer struct {
	status int
	header http.Header
	body   []byte
}

// ask sends a request to the API. It returns an error only if there was no answer.
func (in *installation) ask(method, path string, query url.Values) (answer, error) {
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	req, err := http.NewRequestWithContext(in.t.Context(), method, in.base+path, nil)
	if err != nil {
		return answer{}, err
	}
	in.authorize(req)
	res, err := client.Do(req)
	if err != nil {
		return answer{}, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	return answer{res.StatusCode, res.Header, body}, err
}

// authorize adds the installation's credential to a request.
func (in *installation) authorize(req *http.Request) {
	if in.credential != "" {
		req.Header.Set("Authorization", "Bearer "+in.credential)
	}
}

// readAfter reads something that reflects a token. It asks again if a request timed out.
func (in *installation) readAfter(path, token string, query url.Values) (a answer, err error) {
	with := url.Values{"after": {token}, "wait": {"20s"}}
	maps.Copy(with, query)
	for end := time.Now().Add(reachWithin); ; {
		a, err = in.ask(http.MethodGet, path, with)
		if err != nil || a.status != http.StatusGatewayTimeout || time.Now().After(end) {
			return a, err
		}
	}
}

// get reads an answer with status 200 into v, which may be nil.
func (in *installation) get(path string, v any) error {
	a, err := in.ask(http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	if a.status != http.StatusOK {
		return fmt.Errorf("%s: status %d: %s", path, a.status, a.body)
	}
	if v == nil {
		return nil
	}
	return json.Unmarshal(a.body, v)
}

// status is the part of /v1/status that the tests read.
type status struct {
	Ready   bool `json:"ready"`
	Journal struct {
		LSN  string `json:"lsn"`
		Head uint64 `json:"head"`
	} `json:"journal"`
	Projectors []struct {
		Projector  string  `json:"projector"`
		Generation int     `json:"generation"`
		LSN        string  `json:"lsn"`
		State      string  `json:"state"`
		Parked     int     `json:"parked"`
		Documents  uint64  `json:"documents"`
		LagSeconds float64 `json:"lag_seconds"`
		Error      string  `json:"error"`
		Build      *struct {
			Step     string `json:"step"`
			HeldBack string `json:"held_back"`
		} `json:"build"`
	} `json:"projectors"`
}

func (in *installation) status() status {
	in.t.Helper()
	var s status
	if err := in.get("/v1/status", &s); err != nil {
		in.t.Fatal(err)
	}
	return s
}

// awaitState blocks until a view has projectors, and all of them are in a state and have reason in their error. A daemon
// that is starting lists no projectors.
func (in *installation) awaitState(view, state, reason string) {
	in.t.Helper()
	devstack.Eventually(in.t, readyWithin, func() error {
		var s status
		if err := in.get("/v1/status", &s); err != nil {
			return err
		}
		missing := fmt.Errorf("%s has no projector", view)
		for _, p := range s.Projectors {
			if !strings.HasPrefix(p.Projector, view+".") {
				continue
			}
			if missing = nil; p.State != state || !strings.Contains(p.Error, reason) {
				return fmt.Errorf("%s is %s: %s", p.Projector, p.State, p.Error)
			}
		}
		return missing
	})
}

// generations returns the number of the live generation of each projector.
func (s status) generations() map[string]int {
	all := map[string]int{}
	for _, p := range s.Projectors {
		all[p.Projector] = p.Generation
	}
	return all
}

// position returns a token for everything committed until now.
func (in *installation) position() string {
	in.t.Helper()
	var lsn string
	conn := in.database.Conn(in.t.Context())
	defer conn.Close(in.t.Context())
	if err := conn.QueryRow(in.t.Context(), "SELECT pg_current_wal_flush_lsn()::text").Scan(&lsn); err != nil {
		in.t.Fatal(err)
	}
	return lsn
}

// reach waits until every view in every sink shows everything committed until now.
func (d *daemon) reach() {
	d.in.t.Helper()
	token := d.in.position()
	for _, view := range d.in.views {
		d.reachIn("/v1/views/"+view+"/none", token)
		d.reachIn("/v1/views/"+view+"/search", token)
	}
}

// fromSink has the parameter that keeps the mirror from answering a read by id.
var fromSink = url.Values{"wait_for": {"sink"}}

// askSink sends a search or a read by id with a token. A successful answer proves that the sink has reached the token.
func (in *installation) askSink(path, token, wait string) (answer, error) {
	query := url.Values{"after": {token}, "wait": {wait}}
	if !strings.HasSuffix(path, "/search") {
		maps.Copy(query, fromSink)
	}
	return in.ask(http.MethodGet, path, query)
}

// reachIn waits until the sink that answers at a path reflects a token.
func (d *daemon) reachIn(path, token string) {
	d.in.t.Helper()
	devstack.Eventually(d.in.t, reachWithin, func() error {
		d.alive()
		a, err := d.in.askSink(path, token, "20s")
		if err != nil {
			return err
		}
		if a.status != http.StatusOK && a.status != http.StatusNotFound {
			return fmt.Errorf("%s after %s: status %d: %s", path, token, a.status, a.body)
		}
		if reached := a.lsn(d.in.t); reached < parseLSN(d.in.t, token) {
			d.in.t.Fatalf("%s answers %d for %s although it asked for %s", path, a.status, reached, token)
		}
		return nil
	})
}

// lsn returns the position that an answer from a view reflects.
func (a answer) lsn(t testing.TB) pglogrepl.LSN {
	t.Helper()
	text, _, _ := strings.Cut(a.header.Get("Lanternist-Position"), "@")
	return parseLSN(t, text)
}

func parseLSN(t testing.TB, text string) pglogrepl.LSN {
	t.Helper()
	lsn, err := pglogrepl.ParseLSN(text)
	if err != nil {
		t.Fatalf("position %q: %v", text, err)
	}
	return lsn
}

// percentile returns the duration that a share of the durations does not exceed.
func percentile(durations []time.Duration, share float64) time.Duration {
	if len(durations) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(durations))
	return sorted[min(len(sorted)-1, int(share*float64(len(sorted))))]
}

// field returns a string of the document in an answer, or "" if it is null or missing.
func (a answer) field(t testing.TB, path ...string) string {
	t.Helper()
	return textAt(t, a.body, path...)
}

// textAt returns a string of a JSON document, or "" if it is null or missing.
func textAt(t testing.TB, document []byte, path ...string) string {
	t.Helper()
	var v any
	if err := json.Unmarshal(document, &v); err != nil {
		t.Fatalf("%v: %s", err, document)
	}
	for _, name := range path {
		object, _ := v.(map[string]any)
		v = object[name]
	}
	text, _ := v.(string)
	return text
}
