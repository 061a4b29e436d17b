package dev

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
)

const (
	within     = time.Minute
	itemsTable = "CREATE TABLE items (id int PRIMARY KEY, name text, qty text); INSERT INTO items VALUES (1, 'lamp', '3')"
	settings   = `source: {url: "${DATABASE_URL}", tables: [public.*]}
postgres: {url: "${DATABASE_URL}"}
http: {listen: "127.0.0.1:0"}
views: [views/*.yaml]
`
)

func view(name, fields string) string {
	return fmt.Sprintf("view: %s\nfrom: public.items\nfields: {%s}\ncache: {}\n", name, fields)
}

// project is a folder with a configuration, and its database.
type project struct {
	testing.TB
	db               *devstack.Database
	binary, dir, tmp string
}

func newProject(t testing.TB) *project {
	p := &project{TB: t, db: devstack.Postgres(t), binary: harness.Binary(t), dir: t.TempDir(), tmp: t.TempDir()}
	p.must(os.Mkdir(filepath.Join(p.dir, "views"), 0o700))
	p.save("lanternist.yaml", settings)
	p.save("views/item.yaml", view("item", "name: "))
	p.db.Exec(itemsTable)
	return p
}

func (p *project) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

// save replaces a file as an editor does.
func (p *project) save(name, text string) {
	file := filepath.Join(p.dir, name)
	p.must(os.WriteFile(file+"~", []byte(text), 0o600))
	p.must(os.Rename(file+"~", file))
}

func (p *project) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(p.Context(), p.binary, args...)
	cmd.Dir, cmd.Env = p.dir, append(os.Environ(), "DATABASE_URL="+p.db.URL(), "TMPDIR="+p.tmp)
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, within
	return cmd
}

// expect runs the program to its end, and checks its exit code and a part of its output.
func (p *project) expect(code int, text string, args ...string) {
	p.Helper()
	cmd := p.command(args...)
	cmd.Stdin = strings.NewReader("input\n")
	if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), text) {
		p.Fatalf("%q: %v, want code %d and %q in:\n%s", args, err, code, text, out)
	}
}

// leftovers returns the slots, publications, schemas and folders that exist.
func (p *project) leftovers() (names []string) {
	conn := p.db.Conn(p.Context())
	defer conn.Close(p.Context())
	p.must(conn.QueryRow(p.Context(), `SELECT ARRAY(
		SELECT 'slot ' || slot_name FROM pg_replication_slots WHERE database = current_database()
		UNION SELECT 'publication ' || pubname FROM pg_publication
		UNION SELECT 'schema ' || nspname FROM pg_namespace WHERE nspname LIKE 'lanternist%')`).Scan(&names))
	dirs, err := filepath.Glob(filepath.Join(p.tmp, "*", "*"))
	p.must(err)
	return append(names, dirs...)
}

func (p *project) awaitLeftovers(count int) {
	p.Helper()
	devstack.Eventually(p, within, func() error {
		if left := p.leftovers(); len(left) != count {
			return fmt.Errorf("left: %q, want %d", left, count)
		}
		return nil
	})
}

// program is the program in the background.
type program struct {
	*project
	daemon *harness.Daemon
	url    string
	read   int // bytes of the output up to the last match
}

func (p *project) start(args ...string) *program {
	daemon, err := harness.LaunchCmd(p.command(args...), nil)
	p.must(err)
	p.Cleanup(func() {
		<-daemon.Ended() // the end of the test's context sends SIGTERM
		p.Logf("%q has printed:\n%s", args, daemon.Log())
	})
	return &program{project: p, daemon: daemon}
}

// prints waits for the next match of a pattern in the output, and returns it.
func (r *program) prints(pattern string) (match string) {
	r.Helper()
	devstack.Eventually(r, within, func() error {
		rest := r.daemon.Log()[r.read:]
		at := regexp.MustCompile(pattern).FindStringIndex(rest)
		if at == nil {
			return fmt.Errorf("%q was not printed", pattern)
		}
		match, r.read = rest[at[0]:at[1]], r.read+at[1]
		return nil
	})
	return match
}

func (r *program) ready() *program {
	r.Helper()
	r.url = r.prints(`http://127\.0\.0\.1:\d+`)
	return r
}

// serves waits until the answer for a document contains a text.
func (r *program) serves(document, want string) {
	r.Helper()
	devstack.Eventually(r, within, func() error { return r.answers(document, want) })
}

// answers returns an error unless the answer for a document contains a text.
func (r *program) answers(document, want string) error {
	answer, err := http.Get(r.url + "/v1/views/" + document)
	r.must(err) // the port is never closed
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err == nil && !strings.Contains(string(body), want) {
		return fmt.Errorf("%s is %s, want %s", document, body, want)
	}
	return err
}

func (r *program) stop(s os.Signal, code int) {
	r.Helper()
	r.must(r.daemon.Signal(s))
	r.exits(code)
}

func (r *program) exits(want int) {
	r.Helper()
	if code, err := r.daemon.Wait(within); err != nil || code != want {
		r.Fatalf("exit code %d, %v; want %d", code, err, want)
	}
}
