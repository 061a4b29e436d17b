package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// startIdle starts a daemon with default settings and no views on a server of its own, and waits until it has loaded
// all tables. Each tenant has ten tables of ten columns. more is YAML of further sections.
func startIdle(t *testing.T, tables int, more string) (*daemon, *pgx.Conn) {
	db := devstack.PostgresServer(t, servers.PostgresOptions{Settings: map[string]string{"fsync": "off"}}).Database()
	for tenant := range tables / 10 {
		sql := "CREATE SCHEMA @; CREATE TYPE @.state AS ENUM ('open', 'closed');"
		for n := range 10 {
			sql += fmt.Sprintf(`CREATE TABLE @.t%d (id bigint PRIMARY KEY, parent bigint, name text, note text, state @.state,
				price numeric, amount int, active bool, data jsonb, created timestamptz);`, n)
		}
		db.Exec(strings.ReplaceAll(sql, "@", fmt.Sprint("t_", tenant)))
	}
	address := harness.Address(t)
	in := &installation{t: t, dir: t.TempDir(), database: db, base: "http://" + address, environment: append(os.Environ(), "DATABASE_URL="+db.URL())}
	in.file = filepath.Join(in.dir, "lanternist.yaml")
	in.write("lanternist.yaml", fmt.Appendf(nil, "source: {url: \"${DATABASE_URL}\", tables: [\"t_*.*\"]}\nhttp: {listen: %q}\nevents: {consumers: {}}\n%s", address, more))
	d := in.start()
	if !d.AwaitLog(readyWithin+time.Duration(tables)*100*time.Millisecond, "load finished") {
		t.Fatal("the tables were not loaded")
	}
	d.ready()
	return d, db.Conn(t.Context())
}

func TestIdleDaemonHoldsNothing(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	t.Parallel()
	d, conn := startIdle(t, 20, "")
	const mostSessions = 5
	last, lastXID := time.Time{}, ""
	devstack.Eventually(t, reachWithin, func() error {
		var sessions, snapshots, locks, slots int
		var checked time.Time
		var xid string
		check(t, conn.QueryRow(t.Context(), `WITH own AS (SELECT * FROM pg_stat_activity WHERE application_name LIKE 'lanternist%')
			SELECT count(*), count(backend_xmin), (SELECT count(*) FROM pg_locks JOIN own USING (pid) WHERE locktype = 'relation'),
			       (SELECT count(*) FROM pg_replication_slots), pg_snapshot_xmax(pg_current_snapshot())::text,
			       CASE WHEN count(*) FILTER (WHERE query LIKE '%FROM pg_current_snapshot() s') = 2
			            THEN min(query_start) FILTER (WHERE query LIKE '%FROM pg_current_snapshot() s') ELSE 'epoch' END
			  FROM own`).Scan(&sessions, &snapshots, &locks, &slots, &xid, &checked))
		switch {
		case sessions > mostSessions || snapshots+locks > 0 || slots != 1:
			return fmt.Errorf("%d sessions, %d snapshots, %d locks, %d slots", sessions, snapshots, locks, slots)
		case checked.Unix() == 0:
			return errors.New("the checks still read the catalog")
		case xid != lastXID || checked.Equal(last):
			last, lastXID = checked, xid
			return errors.New("no check has passed without a transaction that writes")
		}
		return nil
	})
	d.stop()
}

// TestIdleCost prints the CPU time of all processes of Postgres beside an idle daemon. It needs Linux.
func TestIdleCost(t *testing.T) {
	testplan.Manual(t, "LANTERNIST_IDLE_TABLES", "make idle-cost")
	counts := strings.Fields(os.Getenv("LANTERNIST_IDLE_TABLES"))
	state := cmp.Or(os.Getenv("LANTERNIST_IDLE_STATE"), "folders")
	more, known := map[string]string{"folders": "", "source": "journal: {url: \"${DATABASE_URL}\"}\n"}[state]
	if !known {
		t.Fatalf("the state is %q; use folders or source", state)
	}
	for _, count := range counts {
		t.Run(count, func(t *testing.T) {
			tables, err := strconv.Atoi(count)
			check(t, err)
			d, conn := startIdle(t, tables, more)
			d.in.database.Exec("VACUUM ANALYZE", "CHECKPOINT") // otherwise the server does this during the measurement
			measureServer(t, conn, 15, "SELECT")               // the checks after the start read the whole catalog
			t.Logf("%d tables, state in %s, no traffic: %s", tables, state, measureServer(t, conn, 30, "SELECT"))
			t.Logf("%d tables, state in %s, a commit each second: %s", tables, state, measureServer(t, conn, 30, "SELECT pg_current_xact_id()"))
			d.stop()
		})
	}
}

// measureServer runs a statement once a second, and describes what the server has used in that time.
func measureServer(t *testing.T, conn *pgx.Conn, seconds int, sql string) string {
	wal := func() (bytes float64) {
		check(t, conn.QueryRow(t.Context(), `SELECT (pg_current_wal_insert_lsn() - '0/0')::float8`).Scan(&bytes))
		return bytes
	}
	began, ticks, written := time.Now(), serverTicks(t, conn), wal()
	for range seconds {
		_, err := conn.Exec(t.Context(), sql)
		check(t, errors.Join(err, backoff.Sleep(t.Context(), time.Second)))
	}
	took := time.Since(began).Seconds()
	return fmt.Sprintf("%.2f%% of a processor, %.0f bytes of WAL a second", float64(serverTicks(t, conn)-ticks)/took, (wal()-written)/took)
}

// serverTicks returns the CPU time of the postmaster and its children, also of those that have ended, in 1/100 s.
func serverTicks(t *testing.T, conn *pgx.Conn) (ticks int) {
	const parent, firstTime, lastTime = 1, 11, 14 // fields 4 and 14 to 17 of proc_pid_stat(5)
	files, err := filepath.Glob("/proc/[0-9]*/stat")
	check(t, err)
	processes := map[string][]string{}
	for _, file := range files {
		if stat, err := os.ReadFile(file); err == nil && len(stat) > 0 { // else it has ended
			processes[filepath.Base(filepath.Dir(file))] = strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
		}
	}
	backend := processes[fmt.Sprint(conn.PgConn().PID())]
	if backend == nil {
		t.Fatal("the server's processes are not in /proc")
	}
	for pid, fields := range processes {
		if pid == backend[parent] || fields[parent] == backend[parent] {
			for _, field := range fields[firstTime : lastTime+1] {
				n, err := strconv.Atoi(field)
				check(t, err)
				ticks += n
			}
		}
	}
	return ticks
}
