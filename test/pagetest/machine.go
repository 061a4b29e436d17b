package pagetest

import (
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
)

// Pages show these names.
const (
	shownHome = "/home/me"
	project   = "shop" // the working directory and the database
)

// postgresVersion is fixed, because the notes of lanternist check depend on it.
const postgresVersion = "15"

// machine is what the reader of a page has: a home directory, servers and free ports.
type machine struct {
	home    string
	dir     string // where the shell begins
	env     []string
	ports   portMap // from those of the page to the real ones
	unports portMap // from the real ones, also of the servers, to those of the page
}

// newMachine prepares a machine that ends with the test. It has its own servers, because replication slots, roles and
// the keys of Redis belong to a whole server. So pages can use the default names and still run at the same time.
func newMachine(t testing.TB, binary string, services []string) *machine {
	t.Helper()
	for _, program := range []string{"bash", "psql", "curl", "jq", "python3", "node"} {
		if _, err := exec.LookPath(program); err != nil {
			devstack.Missing(t, program, err)
		}
	}
	home, err := filepath.EvalSymlinks(t.TempDir())
	must(t, err)
	ports, err := newPortMap()
	must(t, err)
	m := &machine{home: home, dir: filepath.Join(home, project), ports: ports, unports: ports.inverse()}
	bin := filepath.Join(home, "bin")
	must(t, os.Mkdir(m.dir, 0o700))
	must(t, os.Mkdir(bin, 0o700))
	must(t, os.Symlink(binary, filepath.Join(bin, "lanternist")))
	// In a terminal, curl shows no progress and Python does not buffer its output.
	must(t, os.WriteFile(filepath.Join(home, ".curlrc"), []byte("silent\nshow-error\n"), 0o600))
	m.env = []string{
		"PATH=" + bin + string(os.PathListSeparator) + os.Getenv("PATH"),
		"HOME=" + home, "TZ=UTC", "LC_ALL=C.UTF-8", "PYTHONUNBUFFERED=1",
	}
	m.env = append(m.env, harness.CoverageEnv()...)
	m.startServers(t, services)
	return m
}

func (m *machine) startServers(t testing.TB, services []string) {
	t.Helper()
	opts := servers.Options{
		Postgres: &servers.PostgresOptions{Version: postgresVersion, Settings: map[string]string{"fsync": "off"}},
	}
	if slices.Contains(services, "meilisearch") {
		opts.Others = map[string]servers.Starter{"meilisearch": devstack.StartMeilisearch}
	}
	if slices.Contains(services, "redis") {
		opts.Redis = &servers.RedisOptions{Program: "redis-server"}
	}
	if slices.Contains(services, "elasticsearch") {
		if os.Getenv("LANTERNIST_ELASTICSEARCH_URL") != "" {
			t.Skip("the page would leave indices in the cluster of LANTERNIST_ELASTICSEARCH_URL")
		}
		opts.Elasticsearch = &servers.ElasticsearchOptions{}
	}
	if slices.Contains(services, "embedder") {
		opts.Postgres.Version, opts.Postgres.Vectors = "", true
		m.env = append(m.env, "EMBEDDER_URL="+devstack.Model(t).URL())
	}
	stack := devstack.PrivateStack(t, opts)
	devstack.DatabaseOf(t, stack, "postgres").Exec("CREATE DATABASE " + project)
	for _, server := range []struct{ variable, url, usualPort string }{
		{"DATABASE_URL", devstack.DatabaseOf(t, stack, project).URL(), "5432"},
		{"REDIS_URL", stack.Redis(), "6379"},
		{"ELASTICSEARCH_URL", stack.Elasticsearch(), "9200"},
		{"MEILISEARCH_URL", stack.URL("meilisearch"), "7700"},
	} {
		if server.url == "" {
			continue
		}
		parsed, err := url.Parse(server.url)
		must(t, err)
		m.unports[parsed.Port()] = server.usualPort
		m.env = append(m.env, server.variable+"="+server.url)
	}
}

// write writes or extends the file of a block. dir is the shell's directory.
func (m *machine) write(dir string, b Block) error {
	path, text := filepath.Join(dir, b.Title), m.ports.replace(b.Text)
	if b.Append {
		before, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		text = addedListen.ReplaceAllString(string(before), "") + text
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(text), 0o600)
}

// copyFiles writes files into the directory where the shell begins, as blocks would.
func (m *machine) copyFiles(files fs.FS) error {
	return fs.WalkDir(files, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := fs.ReadFile(files, path)
		if err != nil {
			return err
		}
		return m.write(m.dir, Block{Title: path, Text: string(text)})
	})
}

// moveDaemon makes every configuration use the replacement of its port.
func (m *machine) moveDaemon() error {
	return editConfigurations(m.dir, func(config string) string { return m.ports.replace(withListen(config)) })
}

// shown returns the lines of an output as the reader would see them.
func (m *machine) shown(output string) []string {
	output = portInUse.ReplaceAllString(output, "")
	output = addedListen.ReplaceAllString(output, "")
	output = strings.ReplaceAll(m.unports.replace(output), m.home, shownHome)
	return trimLines(strings.Split(output, "\n"))
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
