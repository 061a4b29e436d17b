package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/filescan"
	"github.com/lanternist/lanternist/test/jwttest"
	"github.com/lanternist/lanternist/test/testplan"
)

// withCredential returns a copy of the installation whose requests have a credential. Its commands get it as their key.
func (in *installation) withCredential(credential string) *installation {
	other := *in
	other.credential, other.environment = credential, append(slices.Clone(in.environment), "LANTERNIST_KEY="+credential)
	return &other
}

// answersWith returns an error unless a request with a credential, such as "GET /metrics", gets a status.
func (in *installation) answersWith(status int, credential, request string) error {
	method, path, _ := strings.Cut(request, " ")
	a, err := in.withCredential(credential).ask(method, path, nil)
	if err == nil && a.status != status {
		err = fmt.Errorf("%s: status %d, want %d: %s", request, a.status, status, a.body)
	}
	return err
}

func hashOfKey(key string) string { return access.HashOf(key).String() }

// TestKeys adds an access section to a daemon, uses and rotates its keys, and removes the section.
func TestKeys(t *testing.T) {
	t.Parallel()
	const pull, read = "POST /v1/queues/work/pull", "GET /v1/views/job/1"
	admin, metrics, worker, second, third := access.NewKey(), access.NewKey(), access.NewKey(), access.NewKey(), access.NewKey()
	secret := strings.Repeat("signing-secret-", 3)
	in, _ := installQueue(t, "{queue: {}}, other: {queue: {}}", "")
	in.put("job", jobView)
	in.write("secret", []byte(secret))
	in.database.Exec("INSERT INTO jobs VALUES (1, 7, '')")
	open := in.configuration()
	d := in.start()
	d.ready()

	in.write("lanternist.yaml", fmt.Appendf([]byte(open), `access:
  keys:
    admin: {sha256: [%s], scopes: [admin]}
    metrics: {sha256: [%s], scopes: [monitor]}
    worker: {sha256: [%s], scopes: ["queue:work"]}
  issuers:
    shop: {issuer: shop, audience: %s, secret: "${file:secret}", claims: {owner: jwt.owner}}
`, hashOfKey(admin), hashOfKey(metrics), hashOfKey(worker), jwttest.Audience))
	in.want(t, 2, "access: the daemon was started without this section", "apply")
	d.stop()
	operator := in.withCredential(admin)
	d = operator.start()
	d.ready()
	generations := operator.status().generations()

	check(t, errors.Join(
		in.answersWith(http.StatusUnauthorized, "", "GET /metrics"), in.answersWith(http.StatusOK, metrics, "GET /metrics"),
		in.answersWith(http.StatusForbidden, metrics, pull), in.answersWith(http.StatusForbidden, worker, "GET /metrics"),
		in.answersWith(http.StatusOK, worker, pull), in.answersWith(http.StatusForbidden, worker, "POST /v1/queues/other/pull"),
		in.answersWith(http.StatusForbidden, worker, read),
	))
	in.want(t, 1, "set $LANTERNIST_KEY", "status")
	in.withCredential(second).want(t, 1, "does not accept the key in $LANTERNIST_KEY", "status")
	in.withCredential(metrics).want(t, 0, "queue.work", "status")
	in.withCredential(metrics).want(t, 1, "admin", "apply")

	// The first rule of a view in Postgres causes one rebuild. The secret of an issuer changes without one.
	user := jwttest.Signed(t, secret, "shop", map[string]any{"owner": 7})
	check(t, in.answersWith(http.StatusNotFound, user, read))
	in.put("job", jobView+"access: [{rule: owner, rows: {owner: user.owner}, fields: all}]\n")
	operator.want(t, 0, "+ rules.job", "apply", "--wait")
	check(t, in.answersWith(http.StatusOK, user, read))
	in.write("secret", []byte(secret+"2"))
	operator.want(t, 0, "secret: a hidden part has changed", "apply")
	check(t, in.answersWith(http.StatusUnauthorized, user, read))
	if now := operator.status().generations(); now["job.postgres"] != generations["job.postgres"]+1 {
		t.Errorf("the generations are %v, and were %v", now, generations)
	}

	in.edit(hashOfKey(worker), hashOfKey(worker)+", "+hashOfKey(second))
	operator.want(t, 0, "~ key.worker", "apply", "--dry-run")
	check(t, in.answersWith(http.StatusUnauthorized, second, pull))
	d.signal(syscall.SIGHUP)
	if !d.AwaitLog(readyWithin, "msg=audit phase=end operation=SIGHUP accepted=true") {
		t.Error("the signal was not audited")
	}
	check(t, errors.Join(in.answersWith(http.StatusOK, worker, pull), in.answersWith(http.StatusOK, second, pull)))

	// The revocation does not wait for a table that cannot be added to the publication yet.
	in.database.Exec("CREATE TABLE slow (id int PRIMARY KEY)")
	_, exec := in.session()
	exec("BEGIN", "LOCK TABLE slow IN SHARE UPDATE EXCLUSIVE MODE")
	in.edit(hashOfKey(worker), hashOfKey(third), "[public.jobs]", "[public.jobs, public.slow]")
	operator.want(t, 0, "The daemon carries it out", "apply")
	check(t, errors.Join(
		in.answersWith(http.StatusUnauthorized, worker, pull), in.answersWith(http.StatusOK, third, pull), operator.shows("/v1/apply", `"state":"running"`),
	))
	exec("COMMIT")
	operator.want(t, 0, "Done", "apply", "--wait")
	in.edit("queue:work", "queue:works")
	operator.want(t, 0, `did you mean "queue:work"?`, "check")
	shown := operator.allTexts("/v1/deployment", "/v1/apply", "/v1/status")

	in.write("lanternist.yaml", []byte(open))
	operator.want(t, 2, "would restrict nobody", "apply")
	in.put("job", jobView)
	operator.want(t, 0, "the API refuses every caller until a restart", "apply")
	check(t, errors.Join(in.answersWith(http.StatusUnauthorized, "", read), in.answersWith(http.StatusUnauthorized, admin, read)))
	d.stop()
	for _, private := range []string{secret, user, admin, metrics, worker, second, third} {
		if strings.Contains(shown+d.Log(), private) {
			t.Errorf("an answer, the stored state or the log has %s", private)
		}
	}
}

const jobView = "view: job\nfrom: jobs\nfields: {id: , owner: }\npostgres:\n"

// TestRulesNeedACredential also restarts with such rules, which holds back only their view.
func TestRulesNeedACredential(t *testing.T) {
	const ruled = jobView + "access: [{rule: owner, rows: {owner: user.owner}, fields: all}]\n"
	in, _ := installQueue(t, "{queue: {}}", "")
	in.database.Exec("INSERT INTO jobs VALUES (1, 7, '')")
	in.put("job", ruled)
	in.want(t, 2, "would restrict nobody", "run")
	in.put("job", jobView)
	d := in.start()
	d.ready()
	in.put("job", ruled)
	in.edit("http: {", "http: {prefix: /api, ")
	in.want(t, 2, "would restrict nobody", "apply")
	in.want(t, 2, "everyone who reaches the proxy", "check")
	d.stop()
	in.start().ready()
	check(t, errors.Join(
		in.answersWith(http.StatusServiceUnavailable, "not.a.jwt", "GET /v1/views/job/1"),
		in.answersWith(http.StatusNotFound, "", "GET /api/v1/status"), in.answersWith(http.StatusOK, "", "GET /v1/status"),
	))
}

// allTexts returns the answers to some requests, and the files of the control store.
func (in *installation) allTexts(paths ...string) string {
	in.t.Helper()
	var all []byte
	for _, path := range paths {
		a, err := in.ask(http.MethodGet, path, nil)
		if err != nil || a.status != http.StatusOK {
			in.t.Fatalf("%s: status %d: %v", path, a.status, err)
		}
		all = append(all, a.body...)
	}
	filescan.Find(in.t, filepath.Join(in.dir, "data", "control"), func(text []byte) bool {
		all = append(all, text...)
		return false
	})
	return string(all)
}

// TestClusterKeys changes a rule and revokes a key while a follower has outdated files.
func TestClusterKeys(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	const token, first, second = "the-token-of-the-cluster", "GET /v1/views/shelf/1", "GET /v1/views/shelf/2"
	reader, rotated := access.NewKey(), access.NewKey()
	shelf := func(id string) string {
		return string(inAllSinks(shelfView)) + "access: [{rule: one, rows: {id: user." + id + "}, fields: all}]\n"
	}
	c := installBooks(t, clusterOptions{
		views: map[string][]byte{"shelf": []byte(shelf("first"))}, environment: []string{"TOKEN=" + token},
		more: fmt.Sprintf("access: {keys: {reader: {sha256: [%s], claims: {first: 1, second: 2}}}, limits: {rate: 0}}\n", hashOfKey(reader)),
	})
	for _, n := range c.nodes {
		n.credential = token
		n.edit("http: {", `http: {token: "${TOKEN}", `)
	}
	c.start()
	a, b := c.leader(), c.follower()
	eventually := func(status int, credential, request string) {
		t.Helper()
		devstack.Eventually(t, readyWithin, func() error { return b.answersWith(status, credential, request) })
	}
	eventually(http.StatusOK, reader, first)
	check(t, b.answersWith(http.StatusNotFound, reader, second))

	a.put("shelf", shelf("second"))
	a.want(t, 0, "~ rules.shelf", "apply")
	check(t, a.answersWith(http.StatusNotFound, reader, first))
	eventually(http.StatusNotFound, reader, first)
	eventually(http.StatusOK, reader, second)

	a.edit(hashOfKey(reader), hashOfKey(rotated))
	a.want(t, 0, "~ key.reader", "apply")
	check(t, a.answersWith(http.StatusUnauthorized, reader, second))
	eventually(http.StatusServiceUnavailable, reader, second)
	check(t, errors.Join(b.answersWith(http.StatusOK, token, second), b.answersWith(http.StatusServiceUnavailable, "", "GET /readyz?for=reads")))
	b.want(t, 2, "differ in access", "apply")

	b.edit(hashOfKey(reader), hashOfKey(rotated))
	eventually(http.StatusOK, rotated, second)
	c.stepDownTo(b) // its view file still has the first rule
	eventually(http.StatusOK, rotated, second+"?after="+c.position())
	check(t, errors.Join(b.answersWith(http.StatusUnauthorized, reader, second), b.answersWith(http.StatusNotFound, rotated, first)))
}
