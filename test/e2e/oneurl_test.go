package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestOneURL gives every setting of a cluster the same URL. It has a standby as its first host, parameters of libpq,
// and a user with a default role. Then the password changes, first on the server and later in the file.
func TestOneURL(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	t.Parallel()
	primary := devstack.PostgresServer(t, servers.PostgresOptions{})
	db := primary.Database()
	login := db.LoginWithRole()
	db.Exec("CREATE TABLE notes (id int PRIMARY KEY)", "ALTER TABLE notes OWNER TO "+db.Name()+"_owner")
	standby, err := url.Parse(primary.Standby(t).URL())
	check(t, err)
	file := filepath.Join(t.TempDir(), "url")
	store := func(password string) {
		text := strings.Replace(login, ":first@", ":"+password+"@"+standby.Host+",", 1)
		check(t, os.WriteFile(file, []byte(text+"&keepalives=1&keepalives_idle=30&tcp_user_timeout=60000\n"), 0o600))
	}
	store("first")
	c := installCluster(t, clusterOptions{
		database: db, tables: []string{"public.notes", "lanternist.events"},
		views: map[string][]byte{"notes": []byte("view: notes\nfrom: public.notes\nfields: {id: }\npostgres: {}\n")},
		more:  "events: {store: {url: \"${DATABASE_URL}\"}}\n",
	})
	same := strings.NewReplacer("DATABASE_URL", "file:"+file, "VIEWS_URL", "file:"+file, "STATE_URL", "file:"+file)
	for _, n := range c.nodes {
		n.write("lanternist.yaml", []byte(same.Replace(string(c.configurationFile()))))
	}
	c.want(t, 0, "applied", "migrations", "apply")
	c.want(t, 0, "", "check")
	c.start()
	c.leader().useEveryConnection(1)

	db.Exec("ALTER ROLE "+db.Name()+" PASSWORD 'second'", "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = current_database()")
	for _, n := range c.nodes {
		if !n.last.AwaitLog(reachWithin, "password authentication failed") {
			t.Fatalf("node %s does not report the refused login", n.name)
		}
	}
	store("second")
	c.steady()
	c.leader().useEveryConnection(2)
	if code, stdout, stderr := c.leader().run("apply"); code != 0 || strings.Contains(stdout, "restart") {
		t.Errorf("apply exited with %d:\n%s%s", code, stdout, stderr)
	}

	old := c.leader()
	old.pause() // its sessions stay, so the other node must end them
	c.leader(old).useEveryConnection(3)
}

// useEveryConnection reads a new row from the sink, with a token that only the source can explain. It also appends to
// the event store.
func (n *node) useEveryConnection(id int) {
	t := n.t
	t.Helper()
	n.database.Exec(fmt.Sprintf("INSERT INTO notes VALUES (%d)", id))
	var token string
	check(t, n.database.Conn(t.Context()).QueryRow(t.Context(), "SELECT 'xid:' || pg_current_xact_id()").Scan(&token))
	devstack.Eventually(t, reachWithin, func() error {
		n.last.alive()
		a, err := n.askSink(fmt.Sprint("/v1/views/notes/", id), token, "5s")
		if err != nil || a.status != http.StatusOK {
			return fmt.Errorf("read: %d %s: %w", a.status, a.body, err)
		}
		res, err := client.Post(n.base+"/v1/streams/note", "application/json", strings.NewReader(`{"expected_version": -1, "events": [{"type": "noted", "data": {}}]}`))
		if err != nil {
			return err
		}
		if res.Body.Close(); res.StatusCode >= 300 {
			return fmt.Errorf("append: %s", res.Status)
		}
		return nil
	})
}
