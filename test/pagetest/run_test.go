package pagetest

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/testplan"
)

// runText runs a page that does not call lanternist. It returns the page's text afterwards.
func runText(t *testing.T, text string, opts Options) (string, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "page.md")
	must(t, os.WriteFile(path, []byte(markdown("<!-- example -->\n"+text)), 0o600))
	opts.Binary = "/bin/false"
	runErr := Run(t, path, opts)
	after, err := os.ReadFile(path)
	must(t, err)
	return strings.TrimPrefix(string(after), "<!-- example -->\n"), runErr
}

func TestRun(t *testing.T) {
	t.Setenv("LANTERNIST_TOKEN", "inherited")
	_, err := runText(t, `
´app/server.js´:
~~~js title="app/server.js"
require("http").createServer((request, response) => { console.log(request.url); response.end(process.env.WORD) })
~~~
´app/server.js´:
~~~js title="app/server.js" append
  .listen(new URL("http://localhost:8081").port, "127.0.0.1", () => console.log("listening"))
process.on("SIGINT", () => { console.log("stopped"); process.exit(3) })
~~~
~~~console exit=1
$ cd app; export WORD=hello; echo "$PWD [$LANTERNIST_TOKEN]" >&2
/home/me/shop/app []
$ psql "$DATABASE_URL" -Atc 'SELECT current_database()'
shop
$ false
~~~
~~~console
$ echo $?
1
~~~
~~~console background=server
$ node server.js
listening
~~~
~~~console
$ curl 127.0.0.1:8081/a; echo " from 127.0.0.1:8081"
hello from 127.0.0.1:8081
~~~
~~~console background=server exit=3
/a
^C
stopped
~~~
~~~console background=server
$ node server.js
listening
~~~
~~~console retry
$ echo >>attempts; grep -c '' attempts
3
~~~
`, Options{})
	must(t, err)
}

func TestFailuresNameTheirPlace(t *testing.T) {
	testplan.Subject(t, "tools/support")
	const before = "~~~console background=other\n$ echo first; echo last; exec tail -f /dev/null\nlast\n~~~\n"
	for name, c := range map[string]struct{ block, want string }{
		"output": {
			"~~~console\n$ seq 2\n1\n3\n~~~",
			"page.md:7: $ seq 2\nthe output differs at line 9 of the page\n--- the page shows:\n  1\n> 3\n" +
				"--- the real output:\n  1\n  2\n--- the end of other (running):\n  first\n  last",
		},
		"status":      {"~~~console\n$ false\n~~~", "exit status 1, want 0"},
		"passed line": {"~~~console background=other\nfirst\n~~~", "> first"},
		"shell ends":  {"~~~console\n$ exit\n~~~", "the shell has ended"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := runText(t, before+c.block, Options{Patience: 3 * time.Second})
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v\nwant %s", err, c.want)
			}
		})
	}
}

func TestUpdateChangesOnlyWhatDiffers(t *testing.T) {
	const page = `
  ~~~console
  $ seq 3
  ...
  $ printf 'a\n\nb\n'
NEW  $ echo one two; echo three
  one …
  OLD
  ~~~
`
	got, err := runText(t, strings.Replace(page, "NEW", "", 1), Options{Update: true})
	must(t, err)
	if want := markdown(strings.NewReplacer("NEW", "  a\n\n  b\n", "OLD", "three").Replace(page)); got != want {
		t.Errorf("got%s\nwant%s", got, want)
	}
}

// A child that outlived its shell would keep the pipe open.
func TestChildrenEndWithTheTest(t *testing.T) {
	for name, end := range map[string]func(*process) error{
		"in order": (*process).kill,
		"killed":   func(p *process) error { return p.lifeline.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			r, w, err := os.Pipe()
			must(t, err)
			defer r.Close()
			p, err := start(bash("tail -f /dev/null &"), w)
			must(t, err)
			must(t, w.Close())
			<-p.done
			must(t, end(p))
			must(t, r.SetReadDeadline(time.Now().Add(time.Minute)))
			if _, err := r.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
				t.Errorf("the child still runs: %v", err)
			}
		})
	}
}
