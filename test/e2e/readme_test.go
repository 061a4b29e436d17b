package e2e

import (
	"context"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
)

// shellBlock matches a block of shell commands in Markdown that TestExamples in package docs does not run.
var shellBlock = regexp.MustCompile("(?ms)^```sh\n(.*?)^```")

// TestReadme starts the demo as README.md does, and runs the commands that the README shows for it. They must succeed,
// and those that read must find something. It tests the binary that users get, without fault points.
func TestReadme(t *testing.T) {
	if testing.Short() {
		t.Skip("needs real services; run without -short")
	}
	path := buildBinary(t) // while no other test runs
	t.Parallel()
	text, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	r := newReadmeRun(t, path)
	var commands []string
	for _, block := range shellBlock.FindAllStringSubmatch(string(text), -1) {
		for line := range strings.Lines(block[1]) {
			r.do(strings.TrimSpace(line))
			commands = append(commands, line)
		}
	}
	for _, must := range []string{"make demo", "order_summary/43", "search?q="} {
		if !slices.ContainsFunc(commands, func(line string) bool { return strings.Contains(line, must) }) {
			t.Fatalf("README.md has no command with %q", must)
		}
	}
	r.terminals["demo"].end()
}

// readmeRun runs the commands of the README in a folder.
type readmeRun struct {
	t           *testing.T
	dir         string
	environment []string
	demo        string // address of the API
	terminals   map[string]*terminal
}

func newReadmeRun(t *testing.T, path string) *readmeRun {
	t.Helper()
	for _, tool := range []string{"sh", "curl"} {
		if _, err := exec.LookPath(tool); err != nil {
			devstack.Missing(t, tool, err)
		}
	}
	r := &readmeRun{t: t, dir: t.TempDir(), demo: harness.Address(t), terminals: map[string]*terminal{}}
	cluster := devstack.Elasticsearch(t).URL()
	t.Cleanup(func() { deleteDemoIndices(t, cluster) })
	home := t.TempDir() // curl reads its options there; with them, an error answer is a failure
	if err := os.WriteFile(filepath.Join(home, ".curlrc"), []byte("fail\nsilent\nshow-error\nmax-time = 120\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r.environment = []string{
		"PATH=" + filepath.Dir(path) + ":" + os.Getenv("PATH"), "HOME=" + home, "TMPDIR=" + os.TempDir(),
		"LANTERNIST_ELASTICSEARCH_URL=" + cluster, // starting another one would take longer than the rest of the test
	}
	return r
}

// deleteDemoIndices removes the indices of the demo from the shared cluster. Their names begin with those of its views,
// without a prefix.
func deleteDemoIndices(t *testing.T, cluster string) {
	t.Helper()
	call := func(method, path string) string {
		req, err := http.NewRequestWithContext(context.WithoutCancel(t.Context()), method, cluster+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		res, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		if err != nil || res.StatusCode != http.StatusOK {
			t.Errorf("%s %s: %s, %v\n%s", method, path, res.Status, err, body)
		}
		return string(body)
	}
	for _, view := range shop.Views() {
		for index := range strings.FieldsSeq(call(http.MethodGet, "/_cat/indices/"+view+"-*?h=index")) {
			call(http.MethodDelete, "/"+index)
		}
	}
}

// do runs a line of the README.
func (r *readmeRun) do(line string) {
	r.t.Helper()
	line = strings.ReplaceAll(line, "localhost:8090", r.demo)
	switch {
	case strings.HasPrefix(line, "make test"): // the tests are running
	case strings.HasPrefix(line, "make demo"): // the binary exists
		demo := r.open("demo", "lanternist demo --customers 200 --products 100 --orders 1000 --rate 5 --listen "+r.demo)
		demo.await("Traffic is on")
		demo.await("Example page, with the live orders of two customers: http://127.0.0.1:")
	case strings.HasPrefix(line, "curl -N "): // it never ends
		stream := r.open("stream", line)
		stream.await("data:")
		stream.Kill()
	default:
		out := r.run(line)
		isRead := strings.HasPrefix(line, "curl ")
		if isRead && (!strings.Contains(out, `"id":`) || strings.Contains(out, `"documents":[]`) || strings.Contains(out, `"total":0,`)) {
			r.t.Errorf("%s finds nothing:\n%s", line, out)
		}
	}
}

// shell returns a command that runs in the folder.
func (r *readmeRun) shell(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sh", "-c", line)
	cmd.Dir, cmd.Env, cmd.SysProcAttr = r.dir, r.environment, child()
	return cmd
}

// run runs a command, which must succeed, and returns its output.
func (r *readmeRun) run(line string) string {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), reachWithin)
	defer cancel()
	out, err := r.shell(ctx, line).CombinedOutput()
	if err != nil {
		r.t.Fatalf("%s: %v\n%s", line, err, out)
	}
	r.t.Logf("%s\n%.600s", line, out)
	return string(out)
}

// terminal is a command that keeps running.
type terminal struct {
	*harness.Daemon
	t    *testing.T
	line string
}

// open starts a command in its own terminal.
func (r *readmeRun) open(name, line string) *terminal {
	r.t.Helper()
	d, err := harness.LaunchCmd(r.shell(context.WithoutCancel(r.t.Context()), "exec "+line), nil)
	check(r.t, err)
	w := &terminal{d, r.t, line}
	r.terminals[name] = w
	r.t.Cleanup(func() {
		w.Kill()
		if r.t.Failed() {
			r.t.Logf("%s ends with:\n%s", line, w.Tail(30))
		}
	})
	return w
}

// await waits until the command has printed a text.
func (w *terminal) await(text string) {
	w.t.Helper()
	if !w.AwaitLog(readyWithin, text) {
		w.t.Fatalf("%s does not print %q:\n%s", w.line, text, w.Tail(30))
	}
}

// end sends the signal of Ctrl-C. The command must exit with 0.
func (w *terminal) end() {
	w.t.Helper()
	if err := w.Signal(os.Interrupt); err != nil {
		w.t.Fatalf("%s: %v", w.line, err)
	}
	if code, err := w.Wait(stopWithin); err != nil || code != 0 {
		w.t.Errorf("%s: exit code %d after Ctrl-C: %v", w.line, code, err)
	}
}
