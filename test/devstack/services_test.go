package devstack_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	_ "github.com/lanternist/lanternist/test/devstack/imitation"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestPostgresIsFreshLogicalAndDropped(t *testing.T) {
	var name string
	t.Run("use", func(t *testing.T) {
		db := devstack.Postgres(t)
		name = db.Name()
		db.Exec("CREATE TABLE a (id int PRIMARY KEY)", "INSERT INTO a VALUES (1), (2); INSERT INTO a VALUES (3)")
		conn := db.Conn(t.Context())
		var rows int
		var level, database string
		err := conn.QueryRow(t.Context(), "SELECT count(*), current_setting('wal_level'), current_database() FROM a").
			Scan(&rows, &level, &database)
		if err != nil || rows != 3 || level != "logical" || database != name {
			t.Fatalf("rows %d, wal_level %s, database %s, error %v", rows, level, database, err)
		}
		if _, err := conn.Exec(t.Context(), "SELECT pg_create_logical_replication_slot($1, 'pgoutput')", name); err != nil {
			t.Fatal(err)
		}
	})
	conn := devstack.Postgres(t).Conn(t.Context())
	var left int
	err := conn.QueryRow(t.Context(), `SELECT (SELECT count(*) FROM pg_database WHERE datname = $1)
		+ (SELECT count(*) FROM pg_replication_slots WHERE slot_name = $1)`, name).Scan(&left)
	if err != nil || left != 0 {
		t.Fatalf("database or slot %s is left: %d, error %v", name, left, err)
	}
}

func TestPostgresVersions(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"14", "17"} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			conn := devstack.Postgres(t, devstack.Version(version)).Conn(t.Context())
			var number string
			if err := conn.QueryRow(t.Context(), "SHOW server_version_num").Scan(&number); err != nil {
				t.Fatal(err)
			}
			if !strings.HasPrefix(number, version) {
				t.Errorf("server_version_num is %s", number)
			}
		})
	}
}

func TestPostgresWithVectors(t *testing.T) {
	t.Setenv("LANTERNIST_POSTGRES_URL", "postgres://ignored.invalid")
	db := devstack.Postgres(t, devstack.WithVectors())
	db.Exec("CREATE EXTENSION vector", "SELECT pg_create_logical_replication_slot('"+db.Name()+"', 'pgoutput')")
	var version string
	var distance float64
	err := db.Conn(t.Context()).QueryRow(t.Context(),
		"SELECT extversion, '[0,3]'::vector <-> '[4,0]' FROM pg_extension WHERE extname = 'vector'").Scan(&version, &distance)
	if err != nil || !strings.HasPrefix(version, "0.8.") || distance != 5 {
		t.Errorf("pgvector has version %q and computes the distance %v (error %v), want 0.8 and 5", version, distance, err)
	}
}

func TestPostgresWithVectorsNamesMicromamba(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	_, err := servers.Start(t.Context(), servers.Options{Postgres: &servers.PostgresOptions{Vectors: true}})
	if !errors.Is(err, servers.ErrUnavailable) || !strings.Contains(err.Error(), "install micromamba") {
		t.Errorf("got %v, want ErrUnavailable with the advice to install micromamba", err)
	}
}

func TestPostgresServerHasItsOwnSettingsAndSurvivesAKill(t *testing.T) {
	t.Parallel()
	server := devstack.PostgresServer(t, servers.PostgresOptions{Settings: map[string]string{"wal_level": "replica"}})
	db := server.Database()
	db.Exec("CREATE TABLE a (id int)", "INSERT INTO a VALUES (1)")
	before := server.URL()
	for _, fault := range []func() error{
		func() error { return server.Stop(t.Context()) },
		server.Kill,
	} {
		if err := fault(); err != nil {
			t.Fatal(err)
		}
		if err := server.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		var level string
		var rows int
		err := db.Conn(t.Context()).QueryRow(t.Context(), "SELECT current_setting('wal_level'), count(*) FROM a").Scan(&level, &rows)
		if err != nil || level != "replica" || rows != 1 || server.URL() != before {
			t.Fatalf("wal_level %s, rows %d, URL %s then %s, error %v", level, rows, before, server.URL(), err)
		}
	}
}

func TestPostgresServersHaveDifferentIdentifiers(t *testing.T) {
	t.Parallel()
	var identifiers [2]int64
	for i := range identifiers {
		conn := devstack.PostgresServer(t, servers.PostgresOptions{}).Database().Conn(t.Context())
		if err := conn.QueryRow(t.Context(), "SELECT system_identifier FROM pg_control_system()").Scan(&identifiers[i]); err != nil {
			t.Fatal(err)
		}
	}
	if identifiers[0] == identifiers[1] {
		t.Errorf("both servers have the identifier %d", identifiers[0])
	}
}

func TestFreePortsNeverRepeat(t *testing.T) {
	seen := map[int]bool{}
	for range 500 {
		ports, err := servers.FreePorts(1)
		if err != nil || seen[ports[0]] {
			t.Fatalf("after %d ports: %v, error %v", len(seen), ports, err)
		}
		seen[ports[0]] = true
	}
}

// A child has copies of all sockets of its parent until it has executed its program.
func TestFreePortsAreFreeWhileProgramsStart(t *testing.T) {
	var starting sync.WaitGroup
	t.Cleanup(starting.Wait)
	for range 4 {
		starting.Go(func() {
			for t.Context().Err() == nil {
				if err := exec.CommandContext(context.Background(), "true").Run(); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	for range 500 {
		ports, err := servers.FreePorts(1)
		if err != nil {
			t.Fatal(err)
		}
		listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp4", fmt.Sprint("127.0.0.1:", ports[0]))
		if err != nil {
			t.Fatal(err)
		}
		if err := listener.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestRedisKeysAreDeleted(t *testing.T) {
	var prefix, url string
	t.Run("use", func(t *testing.T) {
		r := redisstack.Keys(t)
		prefix, url = r.Prefix(), r.URL()
		client := redisClient(t, url)
		for i := range 3000 {
			if err := client.Set(t.Context(), fmt.Sprint(prefix, i), i, 0).Err(); err != nil {
				t.Fatal(err)
			}
		}
	})
	keys, err := redisClient(t, redisstack.Keys(t).URL()).Keys(t.Context(), prefix+"*").Result()
	if err != nil || len(keys) != 0 {
		t.Fatalf("%d keys are left, error %v", len(keys), err)
	}
}

func TestElasticsearchHasKNN(t *testing.T) {
	if !devstack.HasKNN(t, devstack.Elasticsearch(t).URL()) {
		t.Error("the default release is reported to lack kNN")
	}
}

func TestElasticsearchIndicesAreDeleted(t *testing.T) {
	t.Parallel()
	var index, base string
	t.Run("use", func(t *testing.T) {
		es := devstack.Elasticsearch(t)
		base, index = es.URL(), es.Prefix()+"orders"
		call(t, http.MethodPut, base+"/"+index+"/_doc/1?refresh=true", `{"total": 3}`)
		var found struct {
			Hits struct{ Total struct{ Value int } }
		}
		if err := json.Unmarshal(call(t, http.MethodGet, base+"/"+index+"/_search", ""), &found); err != nil {
			t.Fatal(err)
		}
		if found.Hits.Total.Value != 1 {
			t.Fatalf("found %d documents", found.Hits.Total.Value)
		}
	})
	if got := devstack.Elasticsearch(t).URL(); got != base {
		t.Errorf("the cluster is not shared: %s and %s", base, got)
	}
	if left := call(t, http.MethodGet, base+"/_cat/indices/"+index+"*?h=index", ""); len(left) != 0 {
		t.Errorf("left: %s", left)
	}
}

func TestElasticsearchKeepsPortAndDataOverAKill(t *testing.T) {
	testplan.Subject(t, "tools/support")
	t.Parallel()
	stack := devstack.PrivateStack(t, servers.Options{Elasticsearch: &servers.ElasticsearchOptions{Heap: "256m"}})
	url := stack.Elasticsearch()
	call(t, http.MethodPut, url+"/a/_doc/1?refresh=true", `{"total": 3}`)
	stopped := func() {
		t.Helper()
		if resp, err := http.Get(url + "/a/_doc/1"); err == nil {
			resp.Body.Close()
			t.Fatal("a stopped node answers")
		}
	}
	if err := stack.KillElasticsearch(); err != nil {
		t.Fatal(err)
	}
	stopped()
	if err := stack.StartElasticsearch(t.Context()); err != nil {
		t.Fatal(err)
	}
	if stack.Elasticsearch() != url {
		t.Fatalf("URL was %s and is %s", url, stack.Elasticsearch())
	}
	call(t, http.MethodGet, url+"/a/_doc/1", "")
	if err := stack.StopElasticsearch(t.Context()); err != nil {
		t.Fatal(err)
	}
	stopped()
}

func TestRedisComesBackEmptyOnTheSamePort(t *testing.T) {
	t.Parallel()
	stack := devstack.PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{}})
	client := redisClient(t, stack.Redis())
	for _, fault := range []func() error{
		func() error { return stack.StopRedis(t.Context()) },
		stack.KillRedis,
	} {
		if err := client.Set(t.Context(), "a", 1, 0).Err(); err != nil {
			t.Fatal(err)
		}
		if err := fault(); err != nil {
			t.Fatal(err)
		}
		if err := client.Ping(t.Context()).Err(); err == nil {
			t.Fatal("a stopped server answers")
		}
		if err := stack.StartRedis(t.Context()); err != nil {
			t.Fatal(err)
		}
		if n, err := client.Exists(t.Context(), "a").Result(); err != nil || n != 0 {
			t.Fatalf("%d keys, error %v", n, err)
		}
	}
}

func redisClient(t *testing.T, url string) *redis.Client {
	t.Helper()
	opts, err := redis.ParseURL(url)
	if err != nil {
		t.Fatal(err)
	}
	client := redis.NewClient(opts)
	t.Cleanup(func() { client.Close() })
	return client
}

// call sends one request and returns the body of a 2xx answer.
func call(t *testing.T, method, url, body string) []byte {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, url, bytes.NewBufferString(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode >= 300 {
		t.Fatalf("%s %s: %s: %s, error %v", method, url, resp.Status, text, err)
	}
	return text
}

func TestRedisKeepsAndLosesItsData(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("redis-server"); err != nil {
		t.Skip("the stand-in keeps nothing on disk")
	}
	stack := devstack.PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{Persist: true}})
	client := redisClient(t, stack.Redis())
	if err := client.Set(t.Context(), "k", "v", 0).Err(); err != nil {
		t.Fatal(err)
	}
	for _, want := range []int64{1, 0} {
		if err := stack.KillRedis(); err != nil {
			t.Fatal(err)
		}
		if want == 0 {
			if err := stack.EraseRedis(); err != nil {
				t.Fatal(err)
			}
		}
		if err := stack.StartRedis(t.Context()); err != nil {
			t.Fatal(err)
		}
		if n, err := client.DBSize(t.Context()).Result(); err != nil || n != want {
			t.Errorf("after a kill it has %d keys, %v; want %d", n, err, want)
		}
	}
}

func TestPausedServerDoesNotAnswer(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("redis-server"); err != nil {
		t.Skip("the stand-in is no process of its own")
	}
	stack := devstack.PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{}})
	client := redisClient(t, stack.Redis())
	if err := client.Ping(t.Context()).Err(); err != nil {
		t.Fatal(err)
	}
	if err := stack.PauseRedis(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if err := client.Ping(ctx).Err(); err == nil {
		t.Error("a paused server has answered")
	}
	if err := stack.ResumeRedis(); err != nil {
		t.Fatal(err)
	}
	if err := client.Ping(t.Context()).Err(); err != nil {
		t.Error(err)
	}
}

func TestRedisGroups(t *testing.T) {
	testplan.Subject(t, "tools/support")
	t.Parallel()
	for name, start := range map[string]func(testing.TB) *redisstack.Group{"sentinel": redisstack.Sentinel, "cluster": redisstack.Cluster} {
		t.Run(name, func(t *testing.T) {
			ctx, g := t.Context(), start(t)
			options := &redis.UniversalOptions{Addrs: g.Addrs()}
			if name == "sentinel" {
				options.MasterName = redisstack.MasterName
			}
			client := redis.NewUniversalClient(options)
			defer client.Close()
			keys := []string{"a", "b", "c"} // one in each shard
			set := func(value string) (err error) {
				for _, key := range keys {
					err = errors.Join(err, client.Set(ctx, key, value, 0).Err())
				}
				return err
			}
			for round := range 3 {
				kept := fmt.Sprint("kept ", round)
				if err := errors.Join(set(kept), g.Failover(ctx, func() error { return set("lost") })); err != nil {
					t.Fatal(err)
				}
				for _, key := range keys {
					devstack.Eventually(t, time.Minute, func() error { return client.Get(ctx, key).Err() })
					if got := client.Get(ctx, key).Val(); got != kept {
						t.Fatalf("%s is %q, want %q", key, got, kept)
					}
				}
			}
		})
	}
}
