package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/migrationgen"
)

// migrationRun is a daemon with its source and the receiver of its relay.
type migrationRun struct {
	t        *testing.T
	sequence migrationgen.Sequence
	counts   *migrationCounts
	mode     string // source.schema_change
	patience time.Duration
	in, user *installation // with the credentials of an operator and of an end user
	sections string        // of the configuration, except source
	source   *pgx.Conn
	server   *devstack.Server // nil unless the sequence restores or restarts it
	blocks   bool             // the sequence fills the journal with rows of the table ballast
	backup   devstack.DataCopy
	receiver *migrationReceiver

	daemon  *daemon // the latest
	logs    string  // of all daemons with the notes, up to the last note
	noted   int     // bytes of the latest daemon's log that are in logs
	commits int
	token   string              // of the last commit
	ids     map[string][]string // of past and present documents, by view
}

// migrationRegion is the claim of the end user.
const migrationRegion = "v1"

func newMigrationRun(t *testing.T, s migrationgen.Sequence, counts *migrationCounts) *migrationRun {
	var server *devstack.Server
	var db *devstack.Database
	script := s.Script()
	if script.Has(migrationgen.Restore) || script.Has(migrationgen.Restart) {
		server = devstack.PostgresServer(t, servers.PostgresOptions{})
		db = server.Database()
	} else {
		db = devstack.Postgres(t)
	}
	cache, address := redisstack.Keys(t), harness.Address(t)
	in := &installation{t: t, dir: t.TempDir(), database: db, base: "http://" + address, credential: access.NewKey()}
	in.file = filepath.Join(in.dir, "lanternist.yaml")
	in.environment = append(os.Environ(), "DATABASE_URL="+db.URL(), "REDIS_URL="+cache.URL(), "TOKEN="+in.credential)
	r := &migrationRun{
		t: t, sequence: s, counts: counts, patience: migrationDuration(t, "PATIENCE", "2m"), in: in, user: in.of(t),
		source: db.Conn(t.Context()), receiver: &migrationReceiver{}, ids: map[string][]string{}, mode: "follow", server: server,
	}
	r.user.credential = access.NewKey()
	hook := httptest.NewServer(r.receiver)
	t.Cleanup(hook.Close)
	rate := 0
	if s.Has(migrationgen.Throttled) {
		rate = 100
	}
	r.sections = fmt.Sprintf(`%s
redis: {url: "${REDIS_URL}", prefix: %q}
http: {listen: %q, token: "${TOKEN}", read_timeout: 60s}
access: {keys: {user: {sha256: [%q], claims: {region: %s}}}}
events: {consumers: {copy: {from: existing, recovered: true, to: {webhook: %q, mode: structured}}}}
snapshot: {workers: 1, rate: %d}
projectors: {backoff_max: 1s, rebuild_rate: %[7]d}
views: [views/*.yaml]
`, migrationEngine(t), cache.Prefix(), address, hashOfKey(r.user.credential), migrationRegion, hook.URL, rate)
	if s.Has(migrationgen.Used) {
		r.sections = strings.NewReplacer("events:", "# events:", "projectors: {", "projectors: {keep_generations: 0, ").Replace("  columns: used\n" + r.sections)
	}
	if r.blocks = script.Has(migrationgen.Block); r.blocks {
		r.sections += "journal: {retention: {size: 1MiB}}\n"
		db.Exec("CREATE TABLE ballast (id uuid PRIMARY KEY, body text)")
	}
	return r
}

// migrationEngine returns the section of the engine for searches.
func migrationEngine(t *testing.T) string {
	engine := migrationSetting("SEARCH", "postgres")
	if engine == "elasticsearch" {
		cluster := devstack.Elasticsearch(t)
		return fmt.Sprintf("elasticsearch: {url: %q, prefix: %q}", cluster.URL(), cluster.Prefix())
	}
	if engine != "postgres" {
		t.Fatalf("SEARCH is %q; write postgres or elasticsearch", engine)
	}
	return `postgres: {url: "${DATABASE_URL}", connections: 4}`
}

func (r *migrationRun) writeFiles(f migrationgen.Files) {
	interval := "250ms"
	if r.sequence.Has(migrationgen.Unwatched) {
		interval = "3s"
	}
	spool := ifElse(r.sequence.Has(migrationgen.Listed), withSpool, "") // any option that only some sequences have
	if r.blocks {
		f.Tables = append([]string{"public.ballast"}, f.Tables...)
	}
	r.in.write("lanternist.yaml", fmt.Appendf(nil, `source:
  url: ${DATABASE_URL}
  slot: %s
  tables: [%s]
  exclude_columns: [%s]
  schema_change: %s
  schema_check: %s
  %s
%s`, r.in.database.Name(), strings.Join(f.Tables, ", "), strings.Join(f.Excluded, ", "), r.mode, interval, spool, r.sections))
	for name, text := range f.Views {
		r.in.put(name, text)
	}
}

// run returns the first failure, which wraps a migrationFault.
func (r *migrationRun) run() error {
	script := r.sequence.Script()
	check(r.t, r.commit(script.Create))
	r.writeFiles(script.Files)
	for i, a := range script.Actions {
		if r.daemon != nil {
			r.notef("-- %s action %d: %s\n%s", time.Now().UTC().Format("15:04:05.000"), i, a.Verb,
				strings.ReplaceAll(a.SQL, migrationgen.Secret, "…"))
		}
		if err := r.perform(a); err != nil {
			return fmt.Errorf("action %d (%s): %w", i, a.Verb, err)
		}
	}
	r.daemon.Close()
	_, bodies := r.receiver.received()
	for place, text := range map[string]string{"an event": bodies, "the log": r.log(), "a file": filesIn(r.t, r.in.dir)} {
		if strings.Contains(text, migrationgen.Secret) {
			return fmt.Errorf("%w in %s", faultLeak, place)
		}
	}
	return nil
}

func (r *migrationRun) perform(a migrationgen.Action) error {
	switch a.Verb {
	case migrationgen.Commit:
		return r.commit(a.SQL)
	case migrationgen.Read:
		return r.read(a.Views)
	case migrationgen.Settle:
		r.receiver.refuses.Store(false)
		return r.settle(a)
	case migrationgen.Block:
		return r.fillJournal()
	case migrationgen.Apply:
		return r.apply(a.Files)
	case migrationgen.Interrupt:
		return r.interruptApply(a.Files)
	case migrationgen.Start:
		return r.start()
	case migrationgen.Rebuild:
		return r.rebuild(a.Views)
	case migrationgen.Edit:
		r.writeFiles(a.Files)
		return nil
	case migrationgen.DropSlot:
		return until(r.t.Context(), time.Now().Add(r.patience), func() error {
			_, err := r.source.Exec(r.t.Context(), "SELECT pg_drop_replication_slot($1)", r.in.database.Name())
			return err
		})
	case migrationgen.Backup:
		r.backup = r.server.Copy()
		r.source = r.in.database.Conn(r.t.Context())
		return nil
	case migrationgen.Restart:
		check(r.t, errors.Join(r.server.Stop(r.t.Context()), r.server.Start(r.t.Context())))
		r.source = r.in.database.Conn(r.t.Context())
		return nil
	case migrationgen.Restore:
		r.server.Restore(r.backup, true)
		r.source = r.in.database.Conn(r.t.Context())
		return nil
	}
	err := r.alive()
	if err == nil && a.Verb == migrationgen.Stop {
		r.daemon.stop()
	}
	r.daemon.Kill()
	return err
}

// fillJournal stops the relay, and writes until appends wait.
func (r *migrationRun) fillJournal() error {
	r.receiver.refuses.Store(true)
	from := len(r.daemon.Log())
	return r.await(faultStuckView, func() error {
		if strings.Contains(r.daemon.Log()[from:], "journal is full") {
			return nil
		}
		return errors.Join(errors.New("the journal is not full"),
			r.commit("INSERT INTO ballast SELECT gen_random_uuid(), string_agg(md5(random()::text), '') FROM generate_series(1, 2000)"))
	})
}

// commit runs a transaction, and keeps its token. It alternates between the two forms of a token.
func (r *migrationRun) commit(sql string) error {
	ctx := r.t.Context()
	r.counts.commits.Add(1)
	err := pgx.BeginFunc(ctx, r.source, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, sql); err != nil {
			return err
		}
		return tx.QueryRow(ctx, "SELECT 'xid:' || pg_current_xact_id()").Scan(&r.token)
	})
	if err != nil {
		return fmt.Errorf("%w: %w", faultFailedSQL, err)
	}
	if r.commits++; r.commits%2 == 0 {
		check(r.t, r.source.QueryRow(ctx, "SELECT pg_current_wal_flush_lsn()::text").Scan(&r.token))
	}
	return nil
}

// start starts the daemon, and waits until it has compiled the views. It may still be loading.
func (r *migrationRun) start() error {
	if r.daemon != nil {
		r.logs, r.noted = r.log(), 0
	}
	var err error
	r.daemon, err = r.in.launch(harness.Binary(r.t))
	check(r.t, err)
	r.t.Cleanup(r.daemon.Close)
	return r.await(faultNoDaemon, func() error {
		_, err := r.in.projectorsOf(r.in.views[0])
		return err
	})
}

func (r *migrationRun) log() string { return r.logs + r.daemon.Log()[r.noted:] }

// notef adds a text at the present end of the log.
func (r *migrationRun) notef(format string, args ...any) {
	text := r.daemon.Log()
	r.logs, r.noted = r.logs+text[r.noted:]+fmt.Sprintf(format, args...), len(text)
}

func (r *migrationRun) alive() error {
	select {
	case <-r.daemon.Ended():
		return fmt.Errorf("%w: it exited with %d:\n%s", faultNoDaemon, r.daemon.State().ExitCode(), tail(r.log(), 4))
	default:
		return nil
	}
}

// await polls until try returns nil or a migrationFault. Another error becomes the given fault when the patience ends.
func (r *migrationRun) await(fault migrationFault, try func() error) (final error) {
	err := until(r.t.Context(), time.Now().Add(r.patience), func() error {
		err := r.alive()
		if err == nil {
			err = try()
		}
		if _, isFinal := errors.AsType[migrationFault](err); isFinal {
			final, err = err, nil
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("%w: %w", fault, err)
	}
	return final
}

func (r *migrationRun) apply(f migrationgen.Files) error {
	r.writeFiles(f)
	if code, stdout, stderr := r.in.run("apply", "--wait"); code != 0 || strings.Contains(stdout, "Waiting for a migration") {
		return fmt.Errorf("%w: apply exited with %d:\n%s%s", faultFailedFix, code, stdout, stderr)
	}
	return nil
}

func (r *migrationRun) interruptApply(f migrationgen.Files) error {
	r.writeFiles(f)
	if code, stdout, stderr := r.in.run("apply"); code != 0 {
		return fmt.Errorf("%w: apply exited with %d:\n%s%s", faultFailedFix, code, stdout, stderr)
	}
	r.daemon.Kill()
	if err := r.start(); err != nil {
		return err
	}
	return r.apply(f)
}

// rebuild asks for rebuilds. The daemon may refuse them, because a view is paused or is being built.
func (r *migrationRun) rebuild(views []migrationgen.View) error {
	for _, v := range views {
		a, err := r.in.ask(http.MethodPost, "/v1/views/"+v.Name+"/rebuild", nil)
		if err != nil {
			return fmt.Errorf("%w: %w", faultNoDaemon, err)
		}
		if a.status != http.StatusAccepted && a.status != http.StatusConflict && a.status != http.StatusServiceUnavailable {
			return fmt.Errorf("%w: rebuild of %s: status %d: %s", faultStuckView, v.Name, a.status, a.body)
		}
	}
	return nil
}

// migrationReceiver stores the events of a webhook.
type migrationReceiver struct {
	refuses atomic.Bool

	mu     sync.Mutex
	events []migrationgen.Event
	bodies strings.Builder
}

func (m *migrationReceiver) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if m.refuses.Load() {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	var e migrationgen.Event
	body, err := io.ReadAll(r.Body)
	if err = errors.Join(err, json.Unmarshal(body, &e)); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.events = append(m.events, e)
	fmt.Fprintf(&m.bodies, "%s\n", body)
}

func (m *migrationReceiver) received() (events []migrationgen.Event, bodies string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.events, m.bodies.String()
}
