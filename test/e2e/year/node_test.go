package year

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/test/harness"
)

// The credentials of a caller that may do everything, and of customer 1.
const (
	operator = "the-token-of-the-operator"
	customer = "lnt_0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
)

// node is a daemon with its folder.
type node struct {
	*run
	name, home, url, binary string
	env                     []string
	log                     *os.File
	client                  *http.Client
	// down lasts from the test's signal until the next process is ready for reads.
	down outages

	process  *harness.Daemon
	exited   chan struct{}
	stopping atomic.Bool
}

func newNode(y *world, name string) *node {
	listen := harness.Address(y.t)
	n := &node{run: y.run, name: name, home: y.t.TempDir(), url: "http://" + listen, binary: harness.Binary(y.t)}
	n.client = &http.Client{Timeout: time.Minute, Transport: &http.Transport{MaxIdleConnsPerHost: 8}}
	n.env = append(os.Environ(), "YEAR_LISTEN="+listen, "YEAR_TOKEN="+operator, "YEAR_REDIS="+y.redis.URL(),
		"YEAR_SEARCH="+y.search.URL(), "YEAR_PREFIX="+y.search.Prefix(), "YEAR_PARTNER="+y.consumers.partner.URL,
		fmt.Sprintf("YEAR_KEY_SHA256=%x", sha256.Sum256([]byte(customer))), faultpoint.VariableHold+"="+y.holds)
	y.must(os.CopyFS(n.home, os.DirFS("testdata")))
	config, err := os.ReadFile("testdata/lanternist.yaml")
	y.must(err)
	if y.report.Seed/2%2 == 1 { // the lowest bit chooses the Redis
		config = bytes.Replace(config, []byte("source:\n"), []byte("source:\n  spool: 4GiB\n"), 1)
	}
	if y.report.State == "source" {
		config = fmt.Appendln(config, `journal: {url: "${file:database-url}"}`)
	}
	if y.report.Nodes > 1 {
		config = fmt.Appendf(config, "cluster: {node: %s}\n", name)
	}
	y.must(n.write("lanternist.yaml", string(config)))
	n.log, err = os.Create(filepath.Join(y.dir, name+".log"))
	y.must(err)
	y.t.Cleanup(n.close)
	return n
}

func (n *node) close() {
	if text, err := os.ReadFile(n.log.Name()); err == nil && n.t.Failed() && setting("DIR") == "" {
		n.logf("the log of node %s ends with:\n%s", n.name, text[max(0, len(text)-30_000):])
	}
	if n.process != nil {
		if n.stopping.Store(true); !n.t.Failed() && setting("DIR") == "" {
			n.process.Close()
		}
		n.end(syscall.SIGQUIT) // the log gets all goroutines
	}
	n.client.CloseIdleConnections()
	n.log.Close()
}

// write replaces a file in one step.
func (n *node) write(name, text string) error {
	file := filepath.Join(n.home, name)
	return errors.Join(os.WriteFile(file+".new", []byte(text), 0o600), os.Rename(file+".new", file))
}

func (n *node) command(args ...string) *exec.Cmd {
	cmd := exec.Command(n.binary, args...)
	cmd.Dir, cmd.Env = n.home, n.env
	return cmd
}

// start returns when the node can take over.
func (n *node) start() error {
	process, err := harness.LaunchCmd(n.command("run"), n.log)
	if err != nil {
		return fmt.Errorf("node %s: %w", n.name, err)
	}
	exited := make(chan struct{})
	n.process, n.exited = process, exited
	n.stopping.Store(false)
	go func() {
		defer close(exited)
		if <-process.Ended(); !n.stopping.Load() {
			n.violated("node %s has ended by itself: %v", n.name, process.State())
		}
	}()
	if err := n.awaitStage(harness.Readable); err != nil {
		return err
	}
	n.down.observe(time.Now(), true)
	return n.awaitStage(harness.CanTakeOver)
}

func (n *node) hasExited() bool {
	select {
	case <-n.exited:
		return true
	default:
		return false
	}
}

// revive starts a node unless it runs. So the run can continue after a node has ended by itself.
func (n *node) revive() error {
	if !n.hasExited() {
		return nil
	}
	return n.start()
}

func (n *node) end(signal syscall.Signal) error {
	n.stopping.Store(true)
	n.down.observe(time.Now(), true)
	n.down.observe(time.Now(), false)
	if err := n.process.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	select {
	case <-n.exited:
		return nil
	case <-time.After(patience):
		return fmt.Errorf("node %s still runs after the signal %q", n.name, signal)
	}
}

func (n *node) acceptGap() error {
	out, err := n.command("source", "accept-gap").CombinedOutput()
	n.logf("accept-gap: %s", bytes.TrimSpace(out))
	return err
}

// awaitStage waits until the node's daemon has reached a stage.
func (n *node) awaitStage(stage harness.Stage) error {
	if err := n.process.API(n.url, operator).Await(n.ctx, stage, patience); err != nil {
		return fmt.Errorf("node %s: %w", n.name, err)
	}
	return nil
}

// hasOutage returns an error unless the status names a reason why the source is not read.
func (n *node) hasOutage(reason string) error {
	var status struct {
		Source struct{ Outage struct{ Reasons []string } }
	}
	if err := n.get(operator, "/v1/status", &status); err != nil || slices.Contains(status.Source.Outage.Reasons, reason) {
		return err
	}
	return fmt.Errorf("the status has the reasons %q, want %s", status.Source.Outage.Reasons, reason)
}

// statusError is an answer other than 200.
type statusError struct {
	status int
	text   string
}

func (e *statusError) Error() string { return e.text }

func hasStatus(err error, status int) bool {
	e, ok := errors.AsType[*statusError](err)
	return ok && e.status == status
}

func (n *node) get(caller, path string, into any) error {
	return n.request(caller, http.MethodGet, path, nil, into)
}

// request decodes the answer as JSON, unless into is a *[]byte.
func (n *node) request(caller, method, path string, body []byte, into any) error {
	req, err := http.NewRequestWithContext(n.ctx, method, n.url+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header = http.Header{"Authorization": {"Bearer " + caller}, "Content-Type": {"application/json"}}
	res, err := n.client.Do(req)
	if err != nil {
		return fmt.Errorf("node %s: %w", n.name, err)
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil {
		return fmt.Errorf("node %s: %s: %w", n.name, path, err)
	}
	n.judgeSecret(path, text)
	if res.StatusCode != http.StatusOK {
		return &statusError{res.StatusCode, fmt.Sprintf("node %s: %s: %s", n.name, path, bytes.TrimSpace(text))}
	}
	if raw, ok := into.(*[]byte); ok {
		*raw = text
		return nil
	}
	return json.Unmarshal(text, into)
}
