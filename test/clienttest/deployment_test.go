package clienttest

import (
	"bytes"
	"context"
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// The longest times that a test waits. They allow for slow machines.
const (
	readyWithin   = 2 * time.Minute
	commandWithin = 5 * time.Minute
)

// deployment is a running daemon with the shop of testdata.
type deployment struct {
	binary string // the path of the program lanternist
	url    string
	dir    string   // has lanternist.yaml and views
	env    []string // the variables that the package comment lists, and those of the configuration
	secret string   // signs JWTs
	token  string   // the API token
	db     *devstack.Database
	daemon *harness.Daemon
}

// deploy starts a daemon and a backend, and returns when the views can be read. It skips the test with -short.
func deploy(t *testing.T) *deployment {
	t.Helper()
	testplan.DependsOn(t, repository+"/clients")
	testplan.DependsOn(t, "testdata")
	d := &deployment{db: devstack.Postgres(t), binary: harness.Binary(t), dir: t.TempDir(), secret: rand.Text() + rand.Text()}
	copyFolder(t, "testdata/views", filepath.Join(d.dir, "views"))
	config := filepath.Join(d.dir, "lanternist.yaml")
	writeFile(t, config, readFile(t, "testdata/lanternist.yaml"))
	d.db.Exec(readFile(t, "testdata/schema.sql"))
	address := harness.Address(t)
	d.url, d.token = "http://"+address, rand.Text()
	d.env = []string{
		"LANTERNIST_URL=" + d.url, "LANTERNIST_TOKEN=" + d.token, "LANTERNIST_CONFIG=" + config,
		"LANTERNIST_JWT_1=" + d.jwt(t, 1, time.Hour), "LANTERNIST_JWT_2=" + d.jwt(t, 2, time.Hour),
		"DATABASE_URL=" + d.db.URL(), "BACKEND_URL=" + d.startBackend(t),
		"SLOT=" + d.db.Name(), "LISTEN=" + address, "JWT_SECRET=" + d.secret,
	}
	d.daemon = harness.Start(t, harness.Command{Binary: d.binary, Dir: d.dir, Env: d.env})
	if err := d.daemon.API(d.url, d.token).Await(t.Context(), harness.Working, readyWithin); err != nil {
		t.Fatal(err)
	}
	return d
}

// run is the function run with the deployment's environment. With d.binary, it runs a command of lanternist.
func (d *deployment) run(t *testing.T, dir string, command ...string) string {
	t.Helper()
	return run(t, dir, d.env, command...)
}

// run runs a command in a folder with more variables, and returns its standard output. The test fails if the command does.
func run(t *testing.T, dir string, env []string, command ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), commandWithin)
	defer cancel()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir, cmd.WaitDelay = dir, time.Second
	cmd.Env = slices.Concat(cmd.Environ(), env)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := servers.RunChild(cmd, func() {}); err != nil {
		t.Fatalf("%q: %v\n%s%s", command, err, &stdout, &stderr)
	}
	return stdout.String()
}

func copyFolder(t *testing.T, from, to string) {
	t.Helper()
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
