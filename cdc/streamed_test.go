package cdc_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// recorder follows a slot like a daemon. It stores each change as a line, acknowledges it, and continues after a crash.
type recorder struct {
	t   testing.TB
	cfg cdc.Config

	mu      sync.Mutex
	reader  *cdc.Reader
	crash   context.CancelCauseFunc
	crashIn int // unless 0, the number of parts of transactions after which it crashes
	start   cdc.Start
	lines   []string
	log     bytes.Buffer
	failed  error
}

var errCrash = errors.New("crash")

func record(t testing.TB, cfg cdc.Config) *recorder {
	r := &recorder{t: t, cfg: cfg}
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		err := errCrash
		for errors.Is(err, errCrash) {
			err = r.run(ctx)
		}
		r.locked(func() { r.failed = err })
	})
	t.Cleanup(func() { stop(); running.Wait() })
	return r
}

func (r *recorder) locked(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *recorder) Write(p []byte) (int, error) {
	r.locked(func() { r.log.Write(p) })
	return testWriter{r.t}.Write(p)
}

func (r *recorder) logged() (text string) {
	r.locked(func() { text = r.log.String() })
	return text
}

func (r *recorder) run(ctx context.Context) error {
	reader, err := cdc.NewReader(r.cfg, &registrar{}, slog.New(slog.NewTextHandler(r, nil)))
	if err != nil {
		return err
	}
	ctx, crash := context.WithCancelCause(ctx)
	defer crash(nil)
	r.locked(func() { r.reader, r.crash = reader, crash })
	return reader.Run(ctx, r.start, r.deliver)
}

func (r *recorder) deliver(_ context.Context, d *cdc.Delivery) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, tx := range d.Transactions {
		if tx.CommitLSN < r.start.EndLSN {
			return fmt.Errorf("transaction at %s comes after position %s", tx.CommitLSN, r.start.EndLSN)
		}
		r.store(tx)
		if r.crashIn--; r.crashIn == 0 {
			return errCrash
		}
	}
	r.start.EndLSN = max(r.start.EndLSN, d.WALEnd)
	r.reader.Acknowledge(r.start.EndLSN)
	return nil
}

func (r *recorder) store(tx cdc.Transaction) {
	for i, c := range tx.Changes {
		line := fmt.Sprintf("%d %s #%d %v %c %q %q %q %q", tx.XID, tx.CommitLSN, int(tx.First)+i, c.Place, c.Op, c.Before, c.After, c.Prefix, c.Content)
		if c.Schema != nil {
			line += " " + c.Schema.QualifiedName()
			for _, column := range c.Schema.Columns {
				line += fmt.Sprintf(" %s:%d", column.Name, column.Type.OID)
			}
		}
		r.lines, r.start.Through = append(r.lines, line), c.Place
	}
	if tx.Last && tx.XID != 0 {
		r.lines = append(r.lines, fmt.Sprint("commit ", tx.XID, tx.CommitLSN, tx.EndLSN, tx.CommitTime))
	}
	r.start.CommitLSN, r.start.XID, r.start.CommitTime = tx.CommitLSN, tx.XID, tx.CommitTime
	r.start.Ordinal, r.start.Complete, r.start.EndLSN = tx.First+uint32(len(tx.Changes)), tx.Last, max(r.start.EndLSN, tx.EndLSN)
}

// reach waits until everything committed before lsn was stored, and returns the lines.
func (r *recorder) reach(lsn pglogrepl.LSN) (lines []string) {
	r.t.Helper()
	var failed error
	devstack.Eventually(r.t, patience, func() error {
		r.mu.Lock()
		defer r.mu.Unlock()
		if lines, failed = r.lines, r.failed; failed != nil || r.start.EndLSN >= lsn {
			return nil
		}
		if r.reader != nil {
			r.reader.RequestPosition(lsn)
		}
		return fmt.Errorf("at %s, want %s", r.start.EndLSN, lsn)
	})
	if failed != nil {
		r.t.Fatalf("the reader has ended: %v", failed)
	}
	return lines
}

// spooling is a source whose server streams all but the smallest transactions. It has a second slot for protocol 1.
type spooling struct {
	*source
	plain cdc.Config
}

func newSpooling(t *testing.T, db *devstack.Database, schema ...string) *spooling {
	s := &spooling{source: newSource(t, db, schema...)}
	s.Exec("CREATE SCHEMA other; CREATE TABLE other.ticks (n int)", "ALTER DATABASE "+db.Name()+" SET logical_decoding_work_mem = '64kB'")
	s.cfg.BatchChanges = 200
	s.setup()
	s.plain = s.cfg
	s.plain.Slot += "_plain"
	s.Exec(fmt.Sprintf("SELECT pg_copy_logical_replication_slot('%s', '%s')", s.cfg.Slot, s.plain.Slot))
	s.cfg.SpoolBytes, s.cfg.SpoolDir = 1<<30, t.TempDir()
	return s
}

// flush makes the server write the log of open transactions, and returns its end.
func (s *spooling) flush() pglogrepl.LSN {
	s.exec(s.conn, "SET synchronous_commit = on; INSERT INTO other.ticks VALUES (1)")
	return s.flushLSN()
}

func (s *spooling) exec(conn *pgx.Conn, sql string) {
	s.t.Helper()
	if _, err := conn.Exec(s.t.Context(), sql); err != nil {
		s.t.Fatalf("%s: %v", sql, err)
	}
}

func (s *spooling) disconnect() {
	s.exec(s.conn, fmt.Sprintf("SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name = '%s' AND active", s.cfg.Slot))
}

// compare checks that r has stored what protocol 1 delivers.
func (s *spooling) compare(r *recorder) {
	s.t.Helper()
	end := s.flush()
	got, want := r.reach(end), record(s.t, s.plain).reach(end)
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			s.t.Fatalf("line %d is\n%.500s\nwith protocol 1\n%.500s", i, got[i], want[i])
		}
	}
	if len(got) != len(want) || len(got) == 0 {
		s.t.Fatalf("%d lines, with protocol 1 %d", len(got), len(want))
	}
}

// writer is a session that makes random changes. It alone uses its table and its keys, so it never waits for a lock.
type writer struct {
	conn   *pgx.Conn
	table  string
	low    int // its keys in shared tables are low to next
	next   int
	open   bool
	points int // open savepoints
}

// step returns the next statement.
func (w *writer) step(random *rand.Rand, messages bool) string {
	table := []string{w.table, w.table, "shared", "parted", "other.unpublished"}[random.IntN(5)]
	from, rows := w.next, []int{1, 3, 100, 700}[random.IntN(4)]
	w.next += rows
	insert := fmt.Sprintf("INSERT INTO %s (id, v) SELECT n, md5(n::text) FROM generate_series(%d, %d) n", table, from, w.next-1)
	some := fmt.Sprintf(" WHERE id BETWEEN %d AND %d AND id %% 5 = %d", w.low, w.next, random.IntN(5))
	switch n := random.IntN(40); {
	case !w.open && n < 14:
		w.open = true
		return "BEGIN; " + insert
	case w.open && n < 4:
		w.open, w.points = false, 0
		return []string{"COMMIT", "COMMIT", "COMMIT", "ROLLBACK"}[n]
	case w.open && n < 9:
		w.points++
		return "SAVEPOINT s"
	case w.points > 0 && n < 13:
		return "ROLLBACK TO s"
	case w.points > 0 && n < 15:
		w.points--
		return "RELEASE s"
	case n == 15:
		return fmt.Sprintf("ALTER TABLE %s ADD c%d mood DEFAULT 'good'", w.table, from)
	case n == 16:
		return fmt.Sprintf("ALTER TABLE %s DROP IF EXISTS extra, ADD extra %s", w.table, []string{"int", "text", "mood[]"}[random.IntN(3)])
	case n == 17:
		return "TRUNCATE " + w.table
	case n == 18:
		return fmt.Sprintf("SELECT pg_logical_emit_message(%t, 'p', '%d')", messages && random.IntN(3) > 0, from)
	case n == 19: // stored out of line
		return fmt.Sprintf("INSERT INTO %s (id, v) SELECT %d, string_agg(md5(n::text), '') FROM generate_series(1, 3000) n", table, from)
	case n == 20: // several rows in one record of the log
		return fmt.Sprintf("COPY %s (id) FROM PROGRAM 'seq %d %d'", table, from, w.next-1)
	case n == 21:
		return insert + " ON CONFLICT DO NOTHING"
	case n == 22:
		return fmt.Sprintf(`DO $$ BEGIN FOR n IN %d .. %d LOOP BEGIN INSERT INTO %s (id) VALUES (n); PERFORM 1 / (n %% 3);
			EXCEPTION WHEN division_by_zero THEN END; END LOOP; END $$`, from, w.next-1, table)
	case n < 28:
		return "UPDATE " + table + " SET id = id" + some
	case n < 30:
		return "DELETE FROM " + table + some
	}
	return insert
}

const writersSchema = `
	CREATE TYPE mood AS ENUM ('good', 'bad');
	CREATE TABLE shared (id int PRIMARY KEY, v text, m mood DEFAULT 'bad');
	CREATE TABLE own0 (LIKE shared INCLUDING ALL); CREATE TABLE own1 (LIKE shared INCLUDING ALL); CREATE TABLE own2 (LIKE shared INCLUDING ALL);
	ALTER TABLE own1 REPLICA IDENTITY FULL;
	CREATE TABLE parted (LIKE shared INCLUDING ALL) PARTITION BY HASH (id);
	CREATE TABLE parted0 PARTITION OF parted FOR VALUES WITH (MODULUS 2, REMAINDER 0);
	CREATE TABLE parted1 PARTITION OF parted FOR VALUES WITH (MODULUS 2, REMAINDER 1)`

// Interleaved transactions with rollbacks, migrations and messages are delivered as with protocol 1, also across lost
// connections and crashes of the reader. LANTERNIST_SPOOL_RUNS makes more runs, on each of
// LANTERNIST_POSTGRES_VERSIONS.
func TestSpoolDeliversWhatProtocol1Does(t *testing.T) {
	first := testplan.Seed(t)
	runs, err := strconv.ParseUint(cmp.Or(os.Getenv("LANTERNIST_SPOOL_RUNS"), testplan.Size("2", "20")), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	for version := range strings.SplitSeq(os.Getenv("LANTERNIST_POSTGRES_VERSIONS"), ",") {
		for seed := first; seed < first+runs; seed++ {
			t.Run(fmt.Sprintf("seed %d %s", seed, version), func(t *testing.T) {
				compareRandomWrites(t, devstack.Postgres(t, devstack.Version(version)), seed)
			})
		}
	}
}

func compareRandomWrites(t *testing.T, db *devstack.Database, seed uint64) {
	random, messages := rand.New(rand.NewPCG(seed, 0)), seed%2 == 0
	s := newSpooling(t, db, writersSchema)
	s.Exec("CREATE TABLE other.unpublished (LIKE shared INCLUDING ALL)")
	r := record(t, s.cfg)
	r.reach(s.flush())
	var writers []*writer
	for i := range 3 {
		writers = append(writers, &writer{conn: s.Conn(t.Context()), table: fmt.Sprint("own", i), low: i << 24, next: i << 24})
	}
	for range 150 {
		w := writers[random.IntN(len(writers))]
		s.exec(w.conn, w.step(random, messages))
		switch n, parts := random.IntN(60), 1+random.IntN(5); {
		case n == 0:
			s.disconnect()
		case n == 1:
			r.locked(func() { r.crash(errCrash) })
		case n == 2:
			r.locked(func() { r.crashIn = parts })
		case n < 10:
			r.reach(s.flush())
		}
	}
	for _, w := range writers {
		s.exec(w.conn, "COMMIT")
	}
	s.compare(r)
	// A server that streams open migrations sometimes fails to read its own catalog, and reports an internal error. The
	// reader must fall back then.
	needs := []string{"not reported a rollback", "(SQLSTATE XX000)"}
	if messages {
		needs = append(needs, "logical message")
	}
	for line := range strings.Lines(r.logged()) {
		if strings.Contains(line, "spool suspended") && !slices.ContainsFunc(needs, func(need string) bool { return strings.Contains(line, need) }) {
			t.Errorf("fell back without need: %s", line)
		}
	}
	devstack.Eventually(t, patience, func() error {
		return s.conn.QueryRow(t.Context(), "SELECT FROM pg_stat_replication_slots WHERE slot_name = $1 AND stream_txns > 0", s.cfg.Slot).Scan()
	})
}

func insertRows(from, n int) string {
	return fmt.Sprintf("INSERT INTO t SELECT n, repeat('secret', 20) FROM generate_series(%d, %d) n", from, from+n-1)
}

func TestSpoolFallsBackWithoutLoss(t *testing.T) {
	const wait = "wait"
	for _, c := range []struct {
		name, reason string
		change       func(*cdc.Config)
		steps        []string
	}{
		{name: "limit", reason: "need more than", change: func(c *cdc.Config) { c.SpoolBytes = 300 << 10 }, steps: []string{insertRows(1, 5000)}},
		{name: "no file", reason: "create a spool", change: func(c *cdc.Config) { c.SpoolDir += "/missing" }, steps: []string{insertRows(1, 5000)}},
		{name: "message that is rolled back", reason: "logical message", steps: []string{
			insertRows(1, 1), "SAVEPOINT s", "SELECT pg_logical_emit_message(true, 'p', 'c')", insertRows(2, 1000), wait, "ROLLBACK TO s",
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newSpooling(t, devstack.Postgres(t), plainTable)
			if c.change != nil {
				c.change(&s.cfg)
			}
			r, conn := record(t, s.cfg), s.Conn(t.Context())
			for _, step := range slices.Concat([]string{"BEGIN"}, c.steps, []string{"COMMIT"}) {
				if step == wait {
					r.reach(s.flush())
				} else {
					s.exec(conn, step)
				}
			}
			s.compare(r)
			if !strings.Contains(r.logged(), c.reason) {
				t.Errorf("the log lacks %q", c.reason)
			}
		})
	}
}

func TestSpoolIsUsedAgainAfterAFallback(t *testing.T) {
	cdc.EndFallbacksEarly(t)
	s := newSpooling(t, devstack.PostgresServer(t, servers.PostgresOptions{}).Database(), plainTable) // no other transaction holds the slot
	r := record(t, s.cfg)
	for i := range 2 {
		s.exec(s.conn, "SELECT pg_logical_emit_message(true, 'p', 'c'); "+insertRows(i*1000, 1000))
		r.reach(s.flush())
		if n := strings.Count(r.logged(), "spool suspended"); n != i+1 {
			t.Fatalf("%d fallbacks after %d transactions", n, i+1)
		}
		devstack.Eventually(t, patience, func() error {
			if strings.Contains(r.logged(), "spool resumed") {
				return nil
			}
			s.exec(s.conn, "CHECKPOINT") // the slot releases log only up to such records
			r.reach(s.flush())
			return errors.New("the spool is still suspended")
		})
	}
	s.compare(r)
}

// After a new connection, the server writes the earlier changes of an open transaction to its own files, and streams them
// from there. It then does not report the rollback of a subtransaction of more than 4,096 changes.
func TestSpoolNoticesRollbackThatIsNotReported(t *testing.T) {
	s := newSpooling(t, devstack.Postgres(t), plainTable)
	r, conn := record(t, s.cfg), s.Conn(t.Context())
	s.exec(conn, "BEGIN; "+insertRows(1, 1)+"; SAVEPOINT outer_one; SAVEPOINT s; "+insertRows(2, 6000)+"; RELEASE s")
	s.exec(s.conn, insertRows(-1, 1))
	r.reach(s.flush())
	s.disconnect()
	s.exec(conn, insertRows(10000, 1000))
	r.reach(s.flush())
	s.exec(conn, "ROLLBACK TO outer_one; COMMIT")
	s.compare(r)
}

// Positions advance beside an open transaction. After a crash, the server sends a prepared one again, although the slot
// has confirmed positions after its changes.
func TestSpoolOutlastsCrashOfServer(t *testing.T) {
	server := devstack.PostgresServer(t, servers.PostgresOptions{Settings: map[string]string{"max_prepared_transactions": "1"}})
	s := newSpooling(t, server.Database(), plainTable)
	r := record(t, s.cfg)
	s.exec(s.Conn(t.Context()), "BEGIN; "+insertRows(1, 3000)+"; PREPARE TRANSACTION 'kept'")
	s.exec(s.Conn(t.Context()), "BEGIN; "+insertRows(5000, 3000))
	end := s.flush()
	if lines := r.reach(end); len(lines) > 0 {
		t.Fatalf("delivered before the commit: %s", lines[0])
	}
	s.eventuallySlot(func(slot *cdc.Slot) error {
		if slot.ConfirmedFlush < end {
			return fmt.Errorf("confirmed %s, want %s", slot.ConfirmedFlush, end)
		}
		return nil
	})
	s.Exec("CHECKPOINT")
	if err := errors.Join(server.Abort(), server.Start(t.Context())); err != nil {
		t.Fatal(err)
	}
	s.conn = s.Conn(t.Context())
	s.Exec("COMMIT PREPARED 'kept'", insertRows(5000, 1))
	s.compare(r)
}

// A spool has no name in its folder and no readable value, and is gone after the transaction.
func TestSpoolIsUnreadableOnDisk(t *testing.T) {
	if _, err := os.Stat("/proc/self/fd"); err != nil {
		devstack.Missing(t, "/proc", err)
	}
	s := newSpooling(t, devstack.Postgres(t), plainTable)
	spools := func() (content []byte) {
		files, _ := filepath.Glob("/proc/self/fd/*")
		for _, file := range files {
			if target, _ := os.Readlink(file); strings.HasPrefix(target, s.cfg.SpoolDir) {
				some, _ := os.ReadFile(file)
				content = append(content, some...)
			}
		}
		return content
	}
	r, conn := record(t, s.cfg), s.Conn(t.Context())
	for i, end := range []string{"ROLLBACK", "COMMIT"} {
		s.exec(conn, "BEGIN; "+insertRows(i*5000, 5000))
		r.reach(s.flush())
		if content := spools(); len(content) < 500_000 || bytes.Contains(content, []byte("secret")) {
			t.Errorf("the spool has %d bytes; readable: %t", len(content), bytes.Contains(content, []byte("secret")))
		}
		if names, err := os.ReadDir(s.cfg.SpoolDir); len(names) > 0 || err != nil {
			t.Errorf("the folder has %v, %v", names, err)
		}
		s.exec(conn, end)
		r.reach(s.flush())
		if n := len(spools()); n > 0 {
			t.Errorf("%d bytes are left after %s", n, end)
		}
	}
	s.compare(r)
}
