package e2e

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	checkcommand "github.com/lanternist/lanternist/cmd/lanternist/check"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestEstimates compares the sizes that check estimates with those after a load. LANTERNIST_SCALE multiplies the rows.
func TestEstimates(t *testing.T) {
	testplan.Subject(t, "source/estimates")
	t.Parallel()
	compareEstimates(t, cmp.Or(os.Getenv("LANTERNIST_SCALE"), "1"), "postgres+cache", "search")
}

// TestEstimatesOfUsedColumns compares mirror and journal with source.columns: used.
func TestEstimatesOfUsedColumns(t *testing.T) {
	testplan.Subject(t, "source/estimates")
	t.Parallel()
	db := devstack.Postgres(t)
	db.Exec(`CREATE TABLE notes (id int PRIMARY KEY, title text, unused text);
		INSERT INTO notes SELECT n, sha256(int4send(n)), sha512(int4send(n)) FROM generate_series(1, 10000) n`)
	in := &installation{t: t, dir: t.TempDir(), database: db, slot: db.Name(), base: "http://" + harness.Address(t), views: []string{"notes"}}
	in.installForSizes("  tables: [public.notes]\n  columns: used\n", map[string]string{"notes": "{view: notes, from: notes, fields: [title], search: {}}"}, []string{"postgres"})
	countedAfter := func(journalBytes int64) (c *checkcommand.Cost) { // Postgres counts changes with a delay
		devstack.Eventually(t, readyWithin, func() error {
			if c = in.estimate().Used; c.JournalBytes <= journalBytes {
				return errors.New("the changes are not counted")
			}
			return nil
		})
		return c
	}
	before := countedAfter(0)
	d := in.start()
	d.ready()
	mirrored := in.storeBytes("mirror")
	db.Exec("UPDATE notes SET title = reverse(title)")
	d.reach()
	d.stop()
	journal := len(strings.ReplaceAll(filesIn(t, filepath.Join(in.dir, "data/journal")), strings.Repeat("\x00", 64), "")) // without preallocated space
	wantEstimate(t, "mirror", before.MirrorBytes, mirrored)
	wantEstimate(t, "journal", countedAfter(before.JournalBytes*3/2).JournalBytes-before.JournalBytes, int64(journal))
}

func wantEstimate(t *testing.T, what string, estimated, measured int64) {
	t.Helper()
	const empty = 256 << 10 // a table and its indexes without rows are smaller
	ratio := float64(estimated) / float64(measured)
	t.Logf("%s has %d bytes; the estimate is %.2f of that", what, measured, ratio)
	if max(ratio, 1/ratio) > 1.5 && max(estimated, measured) > empty {
		t.Errorf("%s: estimated %d bytes, measured %d", what, estimated, measured)
	}
}

// compareEstimates loads each schema once for each list of sinks.
func compareEstimates(t *testing.T, scale string, loads ...string) {
	for _, schema := range []string{"orders", "forum", "oscar"} {
		t.Run(schema, func(t *testing.T) {
			read := func(path ...string) string {
				text, err := os.ReadFile(filepath.Join(path...))
				check(t, err)
				return string(text)
			}
			var db *devstack.Database
			views, tables := map[string]string{}, "  tables: [public.*]\n"
			if schema == "oscar" { // with the tables, exclusions and views of init
				shop := newOscarShop(t)
				shop.initialize()
				db, tables = shop.database, strings.Join(regexp.MustCompile(`(?m)^  (tables|exclude_columns):.*\n(    .*\n)*`).FindAllString(shop.configuration(), -1), "")
				for _, name := range shop.views {
					views[name] = read(shop.dir, "views", name+".yaml")
				}
			} else {
				db, views[schema] = devstack.Postgres(t), read("testdata/sizing", schema+".yaml")
			}
			db.Exec("CREATE FUNCTION scaled(n int) RETURNS int LANGUAGE sql AS 'SELECT n * "+scale+"'",
				read("testdata/sizing/functions.sql")+read("testdata/sizing", schema+".sql"))
			for i, sinks := range loads {
				t.Run(sinks, func(t *testing.T) {
					in := &installation{t: t, dir: t.TempDir(), database: db, slot: fmt.Sprint(db.Name(), "_", i), base: "http://" + harness.Address(t)}
					sizeIn := in.installForSizes(tables, views, strings.Split(sinks, "+"))
					in.compareSizes(sizeIn)
				})
			}
		})
	}
}

// installForSizes writes the files. For each sink, it returns the function that measures a view.
func (in *installation) installForSizes(tables string, views map[string]string, sinks []string) map[string]func(view string) int64 {
	sizeIn := map[string]func(string) int64{}
	text := fmt.Sprintf("source:\n  url: ${DATABASE_URL}\n  slot: %s\n  publication: %[1]s\n%shttp: {listen: %q}\nviews: [views/*.yaml]\n",
		in.slot, tables, strings.TrimPrefix(in.base, "http://"))
	in.environment = append(os.Environ(), "DATABASE_URL="+in.database.URL())
	for _, sink := range sinks {
		var section string
		section, sizeIn[sink] = map[string]measuredSink{"postgres": measuredPostgres, "cache": measuredRedis, "search": measuredSearch}[sink](in)
		text += section
	}
	in.file = filepath.Join(in.dir, "lanternist.yaml")
	in.write("lanternist.yaml", []byte(text))
	for name, view := range views {
		for _, section := range []string{"search", "cache"} {
			if !slices.Contains(sinks, section) && !slices.Contains(sinks, "postgres") {
				view = strings.Replace(view, "\n"+section+":", "\n#", 1)
			}
		}
		in.write("views/"+name+".yaml", []byte(view))
	}
	return sizeIn
}

func (in *installation) estimate() *checkcommand.Estimate {
	code, out, stderr := in.run("check", "--json")
	var report struct{ Estimate checkcommand.Estimate }
	e := &report.Estimate
	if err := json.Unmarshal([]byte(out), &report); err != nil || code != 0 || e.Used == nil || len(e.Views) == 0 {
		in.t.Fatalf("check: %v, exit code %d\n%s%s", err, code, out, stderr)
	}
	return e
}

// storeBytes returns the size of the files in a folder of data.
func (in *installation) storeBytes(name string) (size int64) {
	files, err := filepath.Glob(filepath.Join(in.dir, "data", name, "*"))
	check(in.t, err)
	for _, file := range files {
		info, err := os.Stat(file)
		check(in.t, err)
		size += info.Size()
	}
	return size
}

func (in *installation) compareSizes(sizeIn map[string]func(view string) int64) {
	t, began := in.t, time.Now()
	e := in.estimate()
	t.Logf("check took %v; mirror of used columns: %d\n%s", time.Since(began), e.Used.MirrorBytes, e.Text())
	began = time.Now()
	d := in.start()
	d.ready()
	t.Logf("first load: %v, estimated %d s", time.Since(began), e.All.LoadSeconds)
	d.nothingParked()
	d.stop()
	wantEstimate(t, "mirror", e.All.MirrorBytes, in.storeBytes("mirror"))
	for _, v := range e.Views {
		for sink, size := range sizeIn {
			wantEstimate(t, v.Name+"."+sink, v.Bytes[sink], size(v.Name))
		}
	}
}

// measuredSink returns the section of a new sink, and a function that asks its server for the bytes of a view.
type measuredSink func(*installation) (section string, size func(view string) int64)

func measuredPostgres(in *installation) (string, func(string) int64) {
	t, db := in.t, devstack.Postgres(in.t)
	in.environment = append(in.environment, "SINK_URL="+db.URL())
	return "postgres: {url: '${SINK_URL}'}\n", func(view string) (size int64) {
		check(t, db.Conn(t.Context()).QueryRow(t.Context(),
			"SELECT sum(pg_total_relation_size(oid)) FROM pg_class WHERE relkind = 'r' AND starts_with(relname, $1)", "_"+view+"_1").Scan(&size))
		return size
	}
}

func measuredRedis(in *installation) (string, func(string) int64) {
	t, space := in.t, redisstack.Keys(in.t)
	in.environment = append(in.environment, "REDIS_URL="+space.URL())
	return fmt.Sprintf("redis: {url: '${REDIS_URL}', prefix: %q}\n", space.Prefix()), func(view string) (size int64) {
		opts, err := redis.ParseURL(space.URL())
		check(t, err)
		db := redis.NewClient(opts)
		defer db.Close()
		keys := db.Scan(t.Context(), 0, space.Prefix()+"{"+view+"}:*", 1000).Iterator()
		for key := range keys.Vals(t.Context()) {
			n, err := db.MemoryUsage(t.Context(), key).Result()
			check(t, err)
			size += n
		}
		check(t, keys.Err())
		return size
	}
}

func measuredSearch(in *installation) (string, func(string) int64) {
	t, cluster := in.t, devstack.Elasticsearch(in.t)
	return fmt.Sprintf("elasticsearch: {url: %q, prefix: %q}\n", cluster.URL(), cluster.Prefix()), func(view string) (size int64) {
		index := &installation{t: t, base: cluster.URL() + "/"}
		_, err := index.ask(http.MethodPost, cluster.Prefix()+view+"/_refresh", nil)
		check(t, err)
		var segments []struct {
			Size       int64 `json:",string"`
			Searchable bool  `json:",string"`
		}
		a, err := index.ask(http.MethodGet, "_cat/segments/"+cluster.Prefix()+view, url.Values{"format": {"json"}, "bytes": {"b"}})
		check(t, errors.Join(err, json.Unmarshal(a.body, &segments)))
		for _, s := range segments {
			if s.Searchable { // the others were merged
				size += s.Size
			}
		}
		return size
	}
}
