package dev

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestSavedFiles(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.save("lanternist.yaml", settings+"mirorr: {}\n")
	r := p.start("dev")
	r.prints(`lanternist.yaml:5: .*"mirror"`)
	p.save("lanternist.yaml", settings)
	r.ready().serves("item/1", `{"name":"lamp"}`)

	p.save("views/item.yaml", view("item", "name: , color: "))
	r.prints(`Not applied:\n.*item.yaml:3: .*color`)
	r.serves("item/1", `{"name":"lamp"}`)
	p.db.Exec("ALTER TABLE items ADD color text DEFAULT 'red'")
	r.serves("item/1", `{"name":"lamp","color":"red"}`)

	p.save("views/stock.yaml", view("stock", "qty: "))
	r.prints(`Applied .*add view stock`)
	r.serves("stock/1", `{"qty":"3"}`)
	p.must(os.Remove(filepath.Join(p.dir, "views/item.yaml")))
	r.serves("item/1", `"status":404`)

	p.save("lanternist.yaml", strings.Replace(settings, `:0"`, `:0", token: "${TMPDIR}"`, 1))
	r.serves("stock/1", `"status":401`)
	r.stop(os.Interrupt, 0)
	p.awaitLeftovers(0)
}

func TestResets(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.save("views/item.yaml", view("item", "qty: "))
	r := p.start("dev").ready()
	p.db.Exec("ALTER TABLE items ALTER qty TYPE int USING qty::int")
	r.serves("item/1", `{"qty":3}`)
	p.db.Exec("TRUNCATE items")
	r.serves("item/1", `"status":404`)

	p.db.Exec("DROP SCHEMA public CASCADE", "CREATE SCHEMA public")
	r.serves("item/1", "lanternist dev is not ready")
	p.db.Exec(itemsTable)
	p.must(r.answers("item/1", `{"qty":"3"}`))

	p.db.Exec("SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE database = current_database()", "UPDATE items SET qty = '4'")
	r.prints("Starting over: the replication connection was lost")
	r.serves("item/1", `{"qty":"4"}`)

	server, err := url.Parse(p.db.URL())
	p.must(err)
	server.Path = "/postgres"
	name := p.db.Name()
	p.save("url", strings.Replace(p.db.URL(), "127.0.0.1", "localhost", 1))
	p.save("localhost.yaml", strings.ReplaceAll(settings, "DATABASE_URL", "file:url"))
	p.expect(0, "DROP DATABASE", "dev", "-c", "localhost.yaml", "--pause", "--", "psql", server.String(), "-v", "ON_ERROR_STOP=1",
		"-c", "DROP DATABASE "+name, "-c", "CREATE DATABASE "+name, "-c", `\c `+name, "-c", itemsTable)
	r.serves("item/1", `{"qty":"3"}`)
	r.stop(syscall.SIGHUP, 0)
	p.awaitLeftovers(0)
}

func TestKilledRuns(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	t.Parallel()
	p, cache := newProject(t), redisstack.Keys(t)
	withRedis := settings + fmt.Sprintf("redis: {url: %q, prefix: %q}\n", cache.URL(), cache.Prefix())
	p.save("lanternist.yaml", withRedis)
	p.save("views/item.yaml", view("item", "name: ")+"search: {}\n")
	p.start("dev").ready().stop(syscall.SIGKILL, -1)
	p.awaitLeftovers(0)

	// This run is as on another machine, so only its advisory lock protects it.
	elsewhere := *p
	elsewhere.tmp = t.TempDir()
	living := elsewhere.start("dev").ready()

	// Without its configuration, nothing cleans up after this run.
	p.save("other.yaml", withRedis)
	killed := p.start("dev", "-c", "other.yaml").ready()
	p.must(os.Remove(filepath.Join(p.dir, "other.yaml")))
	killed.stop(syscall.SIGKILL, -1)
	p.awaitLeftovers(6) // two publications, two schemas, the slot of one and the folder of the other
	p.expect(0, "", "dev", "--", "true")
	p.awaitLeftovers(3)

	p.db.Exec("UPDATE items SET name = 'desk'")
	living.serves("item/1", "desk")
	living.stop(syscall.SIGTERM, 0)
	if strings.Contains(living.daemon.Log(), "Starting over") {
		t.Error("another run has disturbed a living one")
	}
	options, err := redis.ParseURL(cache.URL())
	p.must(err)
	client := redis.NewClient(options)
	defer client.Close()
	if keys, err := client.Keys(t.Context(), cache.Prefix()+"*").Result(); err != nil || len(keys) > 0 {
		t.Errorf("left in Redis: %q, %v", keys, err)
	}
}

func TestIndexesAreRemoved(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	p, search := newProject(t), devstack.Elasticsearch(t)
	p.save("lanternist.yaml", settings+fmt.Sprintf("elasticsearch: {url: %q, prefix: %q}\n", search.URL(), search.Prefix()))
	p.save("views/item.yaml", view("item", "name: ")+"search: {}\n")
	indexes := func() string {
		list, err := exec.CommandContext(t.Context(), "curl", "-fs", search.URL()+"/_cat/indices/"+search.Prefix()+"*?expand_wildcards=all").Output()
		p.must(err)
		return string(list)
	}
	r := p.start("dev").ready()
	r.serves("item/search?q=lamp", `"total":1`)
	during := indexes()
	r.stop(syscall.SIGKILL, -1)
	p.awaitLeftovers(0)
	if after := indexes(); !strings.Contains(during, "lanternist_dev_") || after != "" {
		t.Errorf("indexes during the run: %q; after it: %q", during, after)
	}
}

func TestBesideDaemon(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	t.Parallel()
	p := newProject(t)
	p.save("lanternist.yaml", strings.NewReplacer("127.0.0.1:0", harness.Address(t), "tables:", "slot: "+p.db.Name()+", tables:").Replace(settings))
	daemon := p.start("run").ready()
	daemon.serves("item/1", "lamp")
	p.save("views/item.yaml", view("item", "qty: "))
	r := p.start("dev").ready()
	r.serves("item/1", `{"qty":"3"}`)
	r.stop(os.Interrupt, 0)
	p.db.Exec("UPDATE items SET name = 'desk'")
	daemon.serves("item/1", `{"name":"desk"}`)
	p.expect(0, "/lanternist_dev_", "dev", "--", p.binary, "status", "--json")
	daemon.stop(os.Interrupt, 0)
	p.save("unset.yaml", strings.Replace(settings, "tables:", `slot: "${UNSET_SLOT}", tables:`, 1))
	p.expect(2, "Found 1 problem", "check", "-c", "unset.yaml")
	p.expect(2, "--before: the value is empty", "check", "--schema-only", "--before", "")

	p.start("dev").ready()
	p.expect(1, "another deployment", "status")
	p.must(os.RemoveAll(filepath.Join(p.dir, "data")))
	p.expect(0, "item.postgres", "status")
	p.expect(0, "is in use by `lanternist dev`", "check")
	p.expect(0, "no daemon has run yet", "check", "--json")
	p.db.Exec("CREATE SCHEMA " + newName())
	p.expect(0, "from a dump or from a killed run", "check")
}

func TestCommand(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.expect(7, "input\na,b --help\n"+`{"name":"lamp"}`,
		"dev", "--", "sh", "-c", `cat; echo "$@"; curl -s $LANTERNIST_URL/v1/views/item/1; exit 7`, "sh", "a,b", "--help")
	r := p.start("dev", "--", "sh", "-c", "echo $LANTERNIST_URL; exec sleep 600").ready()
	r.stop(os.Interrupt, 130)

	p.expect(0, "all that depend on them (mine)", "dev", "--", "sh", "-c", `psql "$DATABASE_URL" -c "CREATE VIEW mine AS TABLE $LANTERNIST_SCHEMA.item"`)

	open := p.db.Conn(t.Context())
	_, err := open.Exec(t.Context(), "BEGIN; INSERT INTO items VALUES (2)")
	p.must(err)
	r = p.start("dev", "--", "true")
	r.prints("slot is not created yet")
	p.must(open.Close(t.Context()))
	r.exits(0)

	p.expect(2, `"./absent" cannot be run`, "dev", "--", "./absent")
	p.expect(2, "--pause needs a command", "dev", "--pause")
	p.save("views/item.yaml", view("item", "nope: "))
	p.expect(2, "item.yaml:3:", "dev", "--", "true")
	if left := p.leftovers(); len(left) > 0 {
		t.Errorf("left: %q", left)
	}
}

func TestProcesses(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.save("lanternist.yaml", strings.Replace(settings, "public.*", "public.*, lanternist.events", 1)+
		`events: {store: {url: "${DATABASE_URL}"}, processes: [mark.yaml]}`+"\narchive: {url: file://data/archive}\n")
	const process = "process: mark\nstart: item.seen\nkey: data.id\nsteps:\n  - mark: {sql: {function: public.mark, with: {sign: key}}, undo: none}\n"
	p.save("mark.yaml", process)
	p.db.Exec("CREATE FUNCTION mark(sign text) RETURNS void LANGUAGE sql AS 'UPDATE public.items SET name = name || sign'")
	p.expect(0, "", "migrations", "apply")
	p.expect(0, "Off: processes", "dev", "--", "true")
	for i, want := range []string{`"lamp0"`, `"lamp01"`} { // the second run repeats no step of the first
		r := p.start("dev", "--processes").ready()
		p.db.Exec(fmt.Sprintf(`SELECT lanternist.append('item-%d', 0, '[{"type": "item.seen", "data": {"id": %[1]d}}]')`, i))
		r.serves("item/1", want)
		p.save("mark.yaml", process+fmt.Sprintf("completed: {emit: {item.marked%d: {id: key}}}\n", i))
		r.prints(`Applied .*process\.mark`)
		r.stop(os.Interrupt, 0)
	}
	if _, err := os.Stat(filepath.Join(p.dir, "data")); !os.IsNotExist(err) {
		t.Errorf("the configured folders were used: %v", err)
	}
}

// BenchmarkSave measures the time from saving a view to reading its new document.
func BenchmarkSave(b *testing.B) {
	r := newProject(b).start("dev").ready()
	for i := 0; b.Loop(); i++ {
		field := fmt.Sprint("name", i)
		r.save("views/item.yaml", view("item", field+": {column: name}")+"search: {}\n")
		r.serves("item/1", field)
	}
}

// BenchmarkStart measures the time until a command has the URL, for which the fixtures of the clients wait.
func BenchmarkStart(b *testing.B) {
	p := newProject(b)
	for b.Loop() {
		r := p.start("dev", "--", "sh", "-c", "echo $LANTERNIST_URL").ready()
		b.StopTimer()
		r.exits(0)
		b.StartTimer()
	}
}
