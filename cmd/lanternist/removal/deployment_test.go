package removal_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
)

// deployment is a folder with a configuration, on which a test runs the program.
type deployment struct {
	t                    *testing.T
	binary, dir, address string
}

// deploy writes a configuration with further sections, and views of the table people.
func deploy(t *testing.T, binary string, source *devstack.Database, sections string, views ...string) *deployment {
	d := &deployment{t: t, binary: binary, dir: t.TempDir(), address: harness.Address(t)}
	write := func(name, text string) {
		must(t, os.WriteFile(filepath.Join(d.dir, name), []byte(text), 0o600))
	}
	config := fmt.Sprintf("source: {url: %q, slot: %s, tables: [public.people]}\nhttp: {listen: %q}\nviews: ['*.view.yaml']\n%s",
		secret(t, source.URL()), source.Name(), d.address, sections)
	write("lanternist.yaml", config)
	for _, view := range views {
		write(view+".view.yaml", "view: "+view+"\nfrom: public.people\nfields: {id: , name: }\ncache: {}\n")
	}
	return d
}

// section returns a section of the configuration that names a database.
func section(t *testing.T, name string, db *devstack.Database) string {
	return fmt.Sprintf("%s: {url: %q}\n", name, secret(t, db.URL()))
}

// secret returns a reference to a file with the text.
func secret(t *testing.T, text string) string {
	file := filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(file, []byte(text), 0o600))
	return "${file:" + file + "}"
}

// want runs a command, and checks its exit code and parts of its output.
func (d *deployment) want(command string, code int, parts ...string) {
	d.t.Helper()
	cmd := exec.CommandContext(d.t.Context(), d.binary, strings.Fields(command)...)
	cmd.Dir = d.dir
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		d.t.Fatalf("%s: %v, want exit code %d:\n%s", command, err, code, out)
	}
	for _, part := range parts {
		if !bytes.Contains(out, []byte(part)) {
			d.t.Fatalf("%s does not print %q:\n%s", command, part, out)
		}
	}
}

// start starts the daemon, and returns a function that stops it.
func (d *deployment) start() (stop func()) {
	d.t.Helper()
	daemon := harness.Start(d.t, harness.Command{Binary: d.binary, Dir: d.dir})
	stop = sync.OnceFunc(func() {
		if err := daemon.Stop(time.Minute); err != nil {
			d.t.Error(err)
		}
	})
	d.t.Cleanup(stop)
	return stop
}

// await waits until the answer for document 1 of a view contains a text. No other document may be served before.
func (d *deployment) await(view, text string) {
	d.t.Helper()
	devstack.Eventually(d.t, time.Minute, func() error {
		answer, err := http.Get("http://" + d.address + "/v1/views/" + view + "/1")
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		body, err := io.ReadAll(answer.Body)
		if err != nil || bytes.Contains(body, []byte(text)) {
			return err
		}
		if answer.StatusCode == http.StatusOK {
			d.t.Fatalf("%s serves %s, want %q", view, body, text)
		}
		return fmt.Errorf("%s answers %s, want %q", view, body, text)
	})
}

// serve runs the daemon until document 1 of each view contains a text.
func (d *deployment) serve(text string, views ...string) {
	d.t.Helper()
	defer d.start()()
	for _, view := range views {
		d.await(view, text)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
