package servers

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// ElasticsearchOptions select the Elasticsearch of a stack. If Data and Release are empty,
// LANTERNIST_ELASTICSEARCH_URL can name a cluster to use instead.
type ElasticsearchOptions struct {
	// Data is the path.data of a node that was stopped in order. Its version is this one, or an older one that this
	// one can upgrade from. The node starts with a copy of it. Default: it starts empty.
	Data string
	// Release selects another server than the default one: "elasticsearch-9", "opensearch-2" or "opensearch-3".
	// The last one has the kNN plugin, for `engine: lucene` only.
	Release string
	// Heap of the server in the JVM's notation. Default: 512m.
	Heap string
	// Fast makes the JVM compile the server's code for speed, which takes minutes and a processor. Set it for
	// measurements. Default: the server reaches its full speed soon, but is slower in the long run.
	Fast bool
	// Settings are additional settings of the node, such as "http.max_content_length=1mb". Default: none.
	Settings []string
}

// StartElasticsearch starts a node on a host, unless the environment gives one.
func StartElasticsearch(ctx context.Context, h *Host, opts ElasticsearchOptions) (Server, error) {
	if url := os.Getenv("LANTERNIST_ELASTICSEARCH_URL"); url != "" && opts.Data == "" && opts.Release == "" {
		return given(strings.TrimRight(url, "/")), nil
	}
	dist, err := findRelease(ctx, h, opts.Release)
	if err != nil {
		return nil, fmt.Errorf("elasticsearch: %w", err)
	}
	dir, err := h.Subdir("elasticsearch")
	if err != nil {
		return nil, err
	}
	n := node{distribution: dist, dir: dir, name: "lanternist-" + strings.ToLower(rand.Text()), opts: opts}
	n.opts.Heap = cmp.Or(n.opts.Heap, "512m")
	if err := n.layOut(h.Account); err != nil {
		return nil, fmt.Errorf("elasticsearch: %w", err)
	}
	return StartDaemon(ctx, h, Spec{
		Name:        "elasticsearch",
		Dir:         dir,
		Ports:       2,
		Command:     n.command,
		Ready:       n.ready,
		EndSignal:   syscall.SIGTERM, // the JVM removes its attach socket from /tmp
		DeathSignal: syscall.SIGKILL, // of the launcher; see command
		ReadyWithin: 10 * time.Minute,
		StopWithin:  time.Minute,
	})
}

// node is one Elasticsearch with its own configuration and data.
type node struct {
	distribution
	dir  string
	name string // of the cluster; distinguishes our node from another server on the same port
	opts ElasticsearchOptions
}

// layOut copies the configuration, which the server writes to, and creates the folders.
func (n node) layOut(acc *Account) error {
	if err := os.CopyFS(n.path("config"), os.DirFS(filepath.Join(n.home, "config"))); err != nil {
		return fmt.Errorf("copy configuration: %w", err)
	}
	if err := n.plainSettings(); err != nil {
		return fmt.Errorf("configure: %w", err)
	}
	for _, name := range []string{"data", "logs", "tmp"} {
		if err := os.Mkdir(n.path(name), 0o700); err != nil {
			return fmt.Errorf("make folder: %w", err)
		}
	}
	if n.opts.Data != "" {
		if err := os.CopyFS(n.path("data"), os.DirFS(n.opts.Data)); err != nil {
			return fmt.Errorf("copy data: %w", err)
		}
	}
	return acc.OwnAll(n.dir)
}

func (n node) path(name string) string { return filepath.Join(n.dir, name) }

// command returns the command of the launcher script. The server itself is a child of the launcher in the same process
// group. It ends when its standard input, which the launcher holds, is closed.
func (n node) command(ports []int) *exec.Cmd {
	settings := []string{
		"discovery.type=single-node",
		"cluster.name=" + n.name,
		"cluster.routing.allocation.disk.threshold_enabled=false",
		"network.host=127.0.0.1",
		"http.port=" + strconv.Itoa(ports[0]),
		"transport.port=" + strconv.Itoa(ports[1]),
		"path.data=" + n.path("data"),
		"path.logs=" + n.path("logs"),
	}
	if !n.isOpenSearch() {
		settings = append(settings, "xpack.security.enabled=false")
	}
	if n.has("ingest-geoip") && !n.isOpenSearch() {
		settings = append(settings, "ingest.geoip.downloader.enabled=false")
	}
	if n.has("x-pack-ml") {
		settings = append(settings, "xpack.ml.enabled=false")
	}
	var args []string
	for _, setting := range append(settings, n.opts.Settings...) {
		args = append(args, "-E"+setting)
	}
	cmd := exec.Command(n.program(), args...)
	cmd.Env = []string{
		n.variable("PATH_CONF") + "=" + n.path("config"),
		n.variable("TMPDIR") + "=" + n.path("tmp"),
		n.variable("JAVA_OPTS") + "=" + n.javaOptions(),
		"CLI_JAVA_OPTS=-XX:-UsePerfData -Djava.io.tmpdir=" + n.path("tmp") + " " + quickCompiler,
	}
	if n.java != "" {
		cmd.Env = append(cmd.Env, n.variable("JAVA_HOME")+"="+n.java)
	}
	return cmd
}

// quickCompiler halves the CPU time of a start, but the code is slower later.
const quickCompiler = "-XX:TieredStopAtLevel=1"

// JavaQuickStart returns the options of a JVM that runs only for minutes. It compiles fewer methods, has fewer page faults,
// and does not verify the bytecode of the server's classes.
func JavaQuickStart() []string {
	options := []string{
		quickCompiler, "-XX:Tier3InvocationThreshold=600", "-XX:Tier3MinInvocationThreshold=300", "-XX:Tier3CompileThreshold=4000",
		"-XX:ReservedCodeCacheSize=128m", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
	}
	if runtime.GOOS == "linux" {
		options = append(options, "-XX:+UseTransparentHugePages")
	}
	return options
}

// javaOptions returns options for the JVM. They turn off the performance data file, which would stay in /tmp after
// SIGKILL.
func (n node) javaOptions() string {
	options := []string{"-Xms" + n.opts.Heap, "-Xmx" + n.opts.Heap, "-XX:-UsePerfData"}
	if !n.opts.Fast {
		options = append(options, JavaQuickStart()...)
	}
	return strings.Join(options, " ")
}

// ready requests the cluster's health. This distribution answers that, but has no GET /.
func (n node) ready(ctx context.Context, ports []int, _ int) error {
	url := "http://" + Loopback(ports[0]) + "/_cluster/health?wait_for_status=yellow&timeout=1s"
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	resp, err := HTTPClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	var health struct {
		ClusterName string `json:"cluster_name"`
	}
	if err := json.NewDecoder(resp.Body).Decode(&health); err != nil {
		return fmt.Errorf("cluster health: %w", err)
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("cluster health: %s", resp.Status)
	}
	if health.ClusterName != n.name {
		return errors.New("another cluster answers on the port")
	}
	return nil
}

// HTTPClient keeps no connections open, and therefore no goroutines. It uses no proxy.
var HTTPClient = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
