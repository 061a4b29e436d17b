package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/harness"
)

// options configure an installation. Zero values select the services of the shared stack.
type options struct {
	database *devstack.Database
	source   string            // URL for the daemon, if it is not the database's own
	search   string            // URL of the cluster
	cache    string            // URL of the Redis
	toSearch string            // URL of the cluster for the daemon, if it is another one
	toCache  string            // URL of the Redis for the daemon, if it is another one
	tables   []string          //
	views    map[string][]byte // file name without its ending → YAML
	extra    map[string]string // tables besides the shop's → YAML of a view with the table's name
	journal  string            // YAML of the section; default: the embedded journal
	nats     string            // URL of a server for the journal, instead of a folder
	state    string            // URL of a Postgres database for the journal, instead of a folder
	workers  int               // of the first load; 0: the default
	batch    string            // source.batch_bytes; default 1MiB
	more     string            // YAML of further sections; default: snapshot: {workers: …}
}

// installation is what a user of Lanternist has: a folder with a configuration file, and the services that it names.
type installation struct {
	t           *testing.T
	dir         string
	file        string
	base        string // of the API
	credential  string // that ask sends; default: none
	environment []string

	database     *devstack.Database
	search       string
	searchPrefix string
	cache        string
	cachePrefix  string
	slot         string // also the publication
	nats         string // URL of the server for the journal; "": it is in a folder
	state        string // URL of the backend that stores journal, control store and duties; "": it has none
	views        []string
}

// install writes the configuration. It does not change the database: the daemon creates slot and publication.
func install(t *testing.T, o options) *installation {
	t.Helper()
	if o.database == nil {
		o.database = devstack.Postgres(t)
	}
	name := o.database.Name()
	in := &installation{
		t: t, dir: t.TempDir(), database: o.database, slot: name,
		search: o.search, searchPrefix: name + "-", cache: o.cache, cachePrefix: name + ":", nats: o.nats, state: o.state,
	}
	if in.search == "" {
		cluster := devstack.Elasticsearch(t)
		in.search, in.searchPrefix = cluster.URL(), cluster.Prefix()
	}
	if in.cache == "" {
		space := redisstack.Keys(t)
		in.cache, in.cachePrefix = space.URL(), space.Prefix()
	}
	for daemons, own := range map[*string]string{&o.source: o.database.URL(), &o.toSearch: in.search, &o.toCache: in.cache} {
		if *daemons == "" {
			*daemons = own
		}
	}
	if o.nats != "" {
		o.journal = fmt.Sprintf("{url: %q, stream: %s}", o.nats, natsStream)
	}
	if o.state != "" {
		o.journal = `{url: "${STATE_URL}"}`
	}
	if o.journal == "" {
		o.journal = "{dir: data/journal}"
	}
	if o.batch == "" {
		o.batch = "1MiB"
	}
	if o.more == "" {
		o.more = fmt.Sprintf("snapshot: {workers: %d}\n", o.workers)
	}
	address := harness.Address(t)
	in.base = "http://" + address
	in.environment = append(os.Environ(), "DATABASE_URL="+o.source, "REDIS_URL="+o.toCache, "STATE_URL="+o.state, "GORACE=halt_on_error=1")
	in.file = filepath.Join(in.dir, "lanternist.yaml")
	in.write("lanternist.yaml", fmt.Appendf(nil, `source:
  url: ${DATABASE_URL}
  slot: %[1]s
  publication: %[1]s
  tables: [%[2]s]
  batch_bytes: %[9]s
journal: %[3]s
elasticsearch: {url: %[4]q, prefix: %[5]q}
redis: {url: "${REDIS_URL}", prefix: %[6]q}
http: {listen: %[7]q, read_timeout: 60s} # a machine that is overloaded is no wrong answer
projectors: {backoff_max: 1s}
%[8]sviews: [views/*.yaml]
`, in.slot, strings.Join(o.tables, ", "), o.journal, o.toSearch, in.searchPrefix, in.cachePrefix, address, o.more, o.batch))
	for name, text := range o.views {
		in.write("views/"+name+".yaml", text)
		in.views = append(in.views, name)
	}
	return in
}

// natsStream is the name of a journal's stream.
const natsStream = "shop"

// configuration returns the text of the configuration.
func (in *installation) configuration() string {
	in.t.Helper()
	text, err := os.ReadFile(in.file)
	check(in.t, err)
	return string(text)
}

// Settings that are not the defaults.
const (
	evolve    = "schema_change: evolve"
	exitAtGap = "on_gap: exit"
)

// withSpool makes the daemon receive a large transaction before its commit.
const withSpool = "spool: 4GiB"

// setInSource adds settings to the section source, as install and installCluster write it.
func (in *installation) setInSource(settings ...string) {
	in.t.Helper()
	in.edit("source:\n", strings.Join(append([]string{"source:"}, settings...), "\n  ")+"\n")
}

func (in *installation) write(name string, text []byte) {
	in.t.Helper()
	file := filepath.Join(in.dir, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		in.t.Fatal(err)
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		in.t.Fatal(err)
	}
}

// run runs a command of the binary. It returns its exit code and output.
func (in *installation) run(args ...string) (code int, stdout, stderr string) {
	in.t.Helper()
	return in.runWithin(readyWithin+reachWithin, args...) // some wait for a view to be built
}

// runWithin is run with another time limit.
func (in *installation) runWithin(limit time.Duration, args ...string) (code int, stdout, stderr string) {
	in.t.Helper()
	path := harness.Binary(in.t)
	ctx, cancel := context.WithTimeout(in.t.Context(), limit)
	defer cancel()
	var out, errs strings.Builder
	cmd := exec.CommandContext(ctx, path, append(args, "--config", in.file)...)
	cmd.Env, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = in.environment, &out, &errs, child()
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) || ctx.Err() != nil {
		in.t.Fatalf("lanternist %s: %v, %v\n%s", strings.Join(args, " "), err, ctx.Err(), errs.String())
	}
	return cmd.ProcessState.ExitCode(), out.String(), errs.String()
}
