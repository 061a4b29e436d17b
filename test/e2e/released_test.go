package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// releasedKey encrypts the personal data of the stored installation.
const releasedKey = "66726f7a656e2d6b65792d66726f7a656e2d6b65792d66726f7a656e2d6b6579"

// loadedAgain matches log lines that report that stored rows are loaded again.
var loadedAgain = regexp.MustCompile(`load started|table divided`)

// aboutGenerations matches the questions whose answers the upgrade's rebuild changes.
var aboutGenerations = regexp.MustCompile(`^/v1/(projectors|deadletters|views/\w+/generations)`)

// TestReleasedInstallation starts the daemon with the stored data of the released version, in its own folder and in all
// services. After the upgrade has rebuilt its views, every answer must be the same as from the released version. No table
// may be loaded again, and new changes must arrive. The installation then becomes a cluster.
func TestReleasedInstallation(t *testing.T) {
	testplan.Subject(t, "upgrades")
	t.Parallel()
	began := time.Now()
	in := installReleased(t)
	t.Logf("services are up after %s", time.Since(began))
	conn := in.database.Conn(t.Context())
	answers := readReleased(t)

	for _, was := range answers { // commands come first, to test them without the daemon
		if !strings.HasPrefix(was.Ask, "/") {
			was.compare(t, in.askReleased(conn, was.Ask))
		}
	}
	for view, field := range map[string]string{"products": "pieces: {sum: sold.qty}", "customers": "last_order: {max: orders.created_at}"} {
		file := filepath.Join(in.dir, "views", view+".yaml") // the live generations lack these fields
		text, err := os.ReadFile(file)
		check(t, errors.Join(err, os.WriteFile(file, bytes.Replace(text, []byte(field), nil, 1), 0o600)))
	}
	d := in.start()
	in.awaitUpgrade()
	d.reachAll()
	in.awaitAnswer("/v1/views/orders_before/search", http.StatusOK, "")
	var letters struct{ Letters []struct{} }
	if err := in.get("/v1/deadletters?view=addresses", &letters); err != nil || len(letters.Letters) != 4 {
		t.Errorf("the rebuild has left %d of 4 dead letters: %v", len(letters.Letters), err)
	}
	var asking errgroup.Group
	asking.SetLimit(4)
	for _, was := range answers {
		if strings.HasPrefix(was.Ask, "/") && !aboutGenerations.MatchString(was.Ask) {
			asking.Go(func() error {
				is, err := in.askPatiently(was.Ask)
				if err != nil {
					return err
				}
				was.compare(t, releasedAnswer{Status: is.status, Version: is.header.Get("Lanternist-Version"), Body: jsonOf(is.body)})
				return nil
			})
		}
	}
	if err := asking.Wait(); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(d.Log()) {
		if loadedAgain.MatchString(line) {
			t.Errorf("the daemon does not just continue: %s", line)
		}
	}
	in.continueReleased(conn)
	generations := in.status().generations()
	d.stop()
	t.Run("cluster", func(t *testing.T) { in.within(t).becomeCluster(generations) })
}

// askPatiently asks again if a request timed out.
func (in *installation) askPatiently(path string) (a answer, err error) {
	for end := time.Now().Add(reachWithin); ; {
		a, err = in.ask(http.MethodGet, path, nil)
		late := a.status == http.StatusGatewayTimeout || bytes.Contains(a.body, []byte(`"complete":false`))
		if err != nil || !late || time.Now().After(end) {
			return a, err
		}
	}
}

// reachAll waits until every projector has applied everything committed until now. It also works for views with only
// one sink.
func (d *daemon) reachAll() {
	d.in.t.Helper()
	want := parseLSN(d.in.t, d.in.position())
	devstack.Eventually(d.in.t, reachWithin, func() error {
		d.alive()
		for _, p := range d.in.status().Projectors {
			if p.State != "frozen" && parseLSN(d.in.t, p.LSN) < want {
				return fmt.Errorf("%s is at %s, want %s", p.Projector, p.LSN, want)
			}
		}
		return nil
	})
}

// continueReleased changes rows, and reads the changes in both sinks.
func (in *installation) continueReleased(conn *pgx.Conn) {
	in.t.Helper()
	for _, c := range []struct{ change, path, want string }{
		{"UPDATE orders SET status = 'paid', revision = revision + 1 WHERE id = 4", "/v1/views/orders/4", `"status":"paid"`},
		{"UPDATE orders SET total = 77.70 WHERE id = 2", "/v1/views/orders/search?filter=id:2", `"total":77.70`},
		{"UPDATE customers SET name = 'New name' WHERE id = 2", "/v1/views/customers?email=c2@frozen.example", `"name":"New name"`},
		{"SELECT lanternist.append('cart-1', 3, '[{\"type\": \"cart.item_added\", \"data\": {\"total\": 5}}]')", "/v1/views/carts/cart-1", `"items":2`},
	} {
		if _, err := conn.Exec(in.t.Context(), c.change); err != nil {
			in.t.Fatalf("%s: %v", c.change, err)
		}
		var token string
		if err := conn.QueryRow(in.t.Context(), "SELECT pg_current_wal_flush_lsn()::text").Scan(&token); err != nil {
			in.t.Fatal(err)
		}
		path, query, _ := strings.Cut(c.path, "?")
		values, err := url.ParseQuery(query)
		if err != nil {
			in.t.Fatal(err)
		}
		a, err := in.readAfter(path, token, values)
		if err != nil || a.status != http.StatusOK || !strings.Contains(string(a.body), c.want) {
			in.t.Errorf("%s after %s: status %d, %v, want %s in %s", c.path, c.change, a.status, err, c.want, a.body)
		}
	}
}

// installReleased starts services with the stored folders. The installation has the stored configuration.
func installReleased(t *testing.T) *installation {
	t.Helper()
	dir := t.TempDir()
	if err := servers.UnpackData("testdata/released/installation.tar.zst", dir); err != nil {
		t.Fatal(err)
	}
	services := filepath.Join(dir, "services")
	stack := devstack.PrivateStack(t, servers.Options{
		Postgres:      &servers.PostgresOptions{Data: filepath.Join(services, "postgres"), Settings: map[string]string{"fsync": "off"}},
		Elasticsearch: &servers.ElasticsearchOptions{Data: filepath.Join(services, "elasticsearch", "data")},
		Redis:         &servers.RedisOptions{Data: filepath.Join(services, "redis")},
	})
	address := harness.Address(t)
	in := &installation{
		t: t, dir: filepath.Join(dir, "lanternist"), base: "http://" + address, database: devstack.DatabaseOf(t, stack, "postgres"),
		environment: append(os.Environ(), "FROZEN_POSTGRES="+stack.Postgres(), "FROZEN_ELASTICSEARCH="+stack.Elasticsearch(),
			"FROZEN_REDIS="+stack.Redis(), "FROZEN_LISTEN="+address, "FROZEN_KEY="+releasedKey, "GORACE=halt_on_error=1"),
	}
	in.file = filepath.Join(in.dir, "lanternist.yaml")
	return in
}

// askReleased returns the answer to an SQL query, or the output of a command that prints JSON or JSON lines.
func (in *installation) askReleased(conn *pgx.Conn, question string) (is releasedAnswer) {
	in.t.Helper()
	if strings.HasPrefix(question, "SELECT ") {
		var text string
		if err := conn.QueryRow(in.t.Context(), question).Scan(&text); err != nil {
			in.t.Errorf("%s: %v", question, err)
		}
		is.Body, _ = json.Marshal(text) // a text always has a JSON form
		return is
	}
	code, stdout, stderr := in.run(strings.Fields(question)...)
	if code != 0 {
		in.t.Errorf("lanternist %s: exit code %d\n%s", question, code, stderr)
	}
	is.Body = []byte(strings.TrimSpace(stdout))
	if !json.Valid(is.Body) {
		is.Body = []byte("[" + strings.ReplaceAll(string(is.Body), "\n", ",") + "]")
	}
	return is
}
