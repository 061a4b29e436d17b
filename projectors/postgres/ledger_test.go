package postgres

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views"
)

// followedView is a view with a ledger. Its role is no superuser.
type followedView struct {
	*Ledger
	t          *testing.T
	db         *devstack.Database
	generation sink.Generation
	names      *strings.Replacer
	offset     event.Offset
}

func newFollowedView(t *testing.T, settings ...string) *followedView {
	v := &followedView{t: t, db: devstack.Postgres(t), offset: 1}
	if len(settings) > 0 {
		alterDatabase(v.db, settings...)
	}
	url := v.db.LoginWithRole()
	s := testClient(t, func(cfg *Config) { cfg.URL = url }).Store(indexedView(t, ""))
	v.Ledger, v.generation = s.client.Ledger(s.view), createdWith(t, s, 1, "1", `{}`)
	v.names = strings.NewReplacer("$ledger", v.table, "$live", s.client.table(tableName(s.view, 1)), "$role", v.db.Name()+"_owner")
	promote(t, s, 1)
	v.follow()
	return v
}

func (v *followedView) exec(sql string) { v.db.Exec(v.names.Replace(sql)) }

func (v *followedView) write(ids ...string) {
	v.t.Helper()
	v.offset++
	var docs []views.Document
	for _, id := range ids {
		docs = append(docs, views.Document{ID: id, Body: fmt.Appendf(nil, `{"x":%d}`, v.offset)})
	}
	if failed, err := v.generation.Write(v.t.Context(), v.offset, docs); err != nil || len(failed) > 0 {
		v.t.Fatalf("write: %v, %v", failed, err)
	}
}

func (v *followedView) follow() {
	v.t.Helper()
	for range 10 {
		oid, err := v.Follow(v.t.Context())
		if succeeds(v.t, err); oid != 0 {
			return
		}
	}
	v.t.Fatal("the comparison does not end")
}

func (v *followedView) wantEqual(when string) {
	v.t.Helper()
	if wrong := ask(v.t, v.store.client.pool, v.names.Replace(`SELECT coalesce(_id, document_id) FROM $live FULL JOIN $ledger ON _id = document_id
		WHERE checksum IS DISTINCT FROM left(encode(sha256(_doc::text::bytea), 'hex'), 32)`)); wrong != "" {
		v.t.Errorf("%s, the ledger is wrong for %q", when, wrong)
	}
}

func TestLedgerHealsAfterAdministration(t *testing.T) {
	v := newFollowedView(t)
	for _, c := range []struct{ before, after string }{
		{before: "ALTER TABLE $live DISABLE TRIGGER ALL"},
		{"ALTER TABLE $live DISABLE TRIGGER ALL", "ALTER TABLE $live ENABLE TRIGGER ALL"},
		{"ALTER TABLE $live DISABLE TRIGGER ledger_update", "ALTER TABLE $live ENABLE ALWAYS TRIGGER ledger_update"},
		{before: "ALTER TABLE $live ENABLE REPLICA TRIGGER ledger_update"},
		{before: "DROP TRIGGER ledger_update ON $live"},
		{before: "DROP FUNCTION $ledger CASCADE"},
		{before: "CREATE OR REPLACE FUNCTION $ledger() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'"},
		{before: "COMMENT ON TABLE $ledger IS 'Ask the platform team'"},
		{before: `COMMENT ON TABLE $ledger IS '{"owner": "platform"}'`},
		{before: "COMMENT ON TABLE $ledger IS NULL"},
		{before: "DROP TABLE $ledger"},
		{after: "TRUNCATE $ledger"},
		{after: "DELETE FROM $ledger"},
		{after: "UPDATE $ledger SET checksum = ''"},
		{after: "INSERT INTO $ledger VALUES ('none', '', 0)"},
	} {
		v.exec(c.before)
		v.write("1")
		v.exec(c.after)
		v.follow()
		v.wantEqual(fmt.Sprint("after ", c))
		v.write("1", "2")
		v.wantEqual(fmt.Sprint("with a write after ", c))
	}
}

func TestLedgerKeepsAWithdrawnDocument(t *testing.T) {
	v := newFollowedView(t)
	want := func(when, rows string) {
		t.Helper()
		if got := ask(t, v.store.client.pool, v.names.Replace(`SELECT concat_ws(' ', document_id, length(checksum), revision) FROM $ledger`)); got != rows {
			t.Errorf("%s, the ledger has %q, want %q", when, got, rows)
		}
	}
	withdraw := func(g sink.Generation) {
		t.Helper()
		if failed, err := g.(sink.Withdrawer).Withdraw(t.Context(), v.offset, []views.Document{{ID: "1"}, {ID: "new"}}); err != nil || len(failed) > 0 {
			t.Fatalf("withdraw: %v, %v", failed, err)
		}
	}
	// The stored function may be one that knows only deletions.
	v.exec(strings.ReplaceAll(v.functionSQL(), "_deleted < "+withdrawn, "_deleted IS NOT NULL"))
	for range 2 {
		withdraw(v.generation)
		v.follow()
		want("after a withdrawal", "1 0 2")
	}
	found, err := v.Documents(t.Context(), []string{"1", "2"})
	if body, exists := found["1"]; err != nil || !exists || body != nil || len(found) != 1 {
		t.Errorf("the documents are %q, %v", found, err)
	}
	v.write("1")
	want("after the next state", "1 32 3")

	v.generation = createdWith(t, v.store.client.Store(indexedView(t, "")), 2, "1", `{}`)
	withdraw(v.generation)
	promote(t, v.store, 2)
	v.follow()
	want("after a promotion", "1 0 4")
	_, err = v.generation.Write(t.Context(), v.offset+1, []views.Document{{ID: "1"}})
	succeeds(t, err)
	want("after the deletion", "")
}

func TestLedgerGetsItsReplicaIdentityBack(t *testing.T) {
	v := newFollowedView(t)
	v.exec("CREATE PUBLICATION changes FOR TABLE $ledger; ALTER TABLE $ledger REPLICA IDENTITY NOTHING")
	v.follow()
	v.write("1") // Postgres refuses to update a published table without an identity
	v.wantEqual("after a write")
}

func TestLedgerIsWrittenInTheRoleOfAReplica(t *testing.T) {
	v := newFollowedView(t, "session_replication_role = replica")
	v.write("1", "2")
	v.wantEqual("after a write")
}

func TestLedgerNamesMissingRights(t *testing.T) {
	v := newFollowedView(t)
	for _, sql := range []string{
		"ALTER TABLE $ledger OWNER TO CURRENT_USER", "ALTER FUNCTION $ledger OWNER TO CURRENT_USER", "REVOKE UPDATE ON $ledger FROM $role",
		"REVOKE ALL ON FUNCTION $ledger FROM PUBLIC, $role",
	} {
		v.exec(sql)
		_, err := v.Follow(t.Context())
		_, fix, found := strings.Cut(fmt.Sprint(err), "run as a superuser: ")
		if !found {
			t.Fatalf("after %s: %v", sql, err)
		}
		v.exec(fix)
		v.follow()
		v.write("1")
		v.wantEqual("after " + sql)
	}
}

// The ledger gets the mark and the triggers of version 0.5.0.
func TestEarlierLedgerOfAnotherOwner(t *testing.T) {
	v := newFollowedView(t)
	live := v.live.Load()
	facts, err := v.inspect(t.Context(), live)
	succeeds(t, err)
	v.exec(`DROP TRIGGER ledger_edited ON $ledger; ALTER TABLE $live ENABLE TRIGGER ALL; ALTER FUNCTION $ledger OWNER TO CURRENT_USER;
		ALTER TABLE $ledger OWNER TO CURRENT_USER; GRANT ALL ON $ledger TO $role;` +
		v.markSQL(ledgerMark{Format: ledgerFormat, Generation: live.identity, Compared: facts.file}))
	v.follow()
	v.write("1", "2")
	v.wantEqual("after a write")
	v.exec("ALTER TABLE $live DISABLE TRIGGER ledger_update")
	if _, err := v.Follow(t.Context()); !strings.Contains(fmt.Sprint(err), "OWNER TO") {
		t.Errorf("with a disabled trigger: %v", err)
	}
}

func TestWriteWithoutARightIsRepeated(t *testing.T) {
	v := newFollowedView(t)
	for _, sql := range []string{
		"REVOKE ALL ON $ledger FROM $role", "REVOKE UPDATE ON $live FROM $role", "ALTER TABLE $ledger ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY",
	} {
		v.exec(sql)
		failed, err := v.generation.Write(t.Context(), v.offset+1, []views.Document{{ID: "1", Body: []byte(`{}`)}})
		if code(err) != codeDenied || sink.Class(err) != sink.Transient || len(failed) > 0 {
			t.Errorf("after %s: %v, and the %s error %v", sql, failed, sink.Class(err), err)
		}
		problems, err := v.store.CheckObjects(t.Context())
		if err != nil || len(problems) != 1 {
			t.Fatalf("after %s: %q, %v", sql, problems, err)
		}
		_, fix, _ := strings.Cut(problems[0], "; run: ")
		v.exec(fix)
		v.write("1")
		v.wantEqual("after " + sql)
	}
}

// The transaction has the locks of pg_dump.
func TestLedgerDuringDump(t *testing.T) {
	v := newFollowedView(t)
	v.exec("ALTER TABLE $live DISABLE TRIGGER ALL")
	dump, c, name := connected(t, v.db), v.store.client, LedgerName(v.store.view)
	_, err := dump.Exec(t.Context(), v.names.Replace("BEGIN; LOCK $live, $ledger IN ACCESS SHARE MODE"))
	succeeds(t, err)
	v.follow()

	ended, reader := make(chan error), connected(t, v.db)
	go func() { ended <- c.DropLedger(t.Context(), name) }()
	for waiting := true; waiting; {
		select {
		case err = <-ended:
			waiting = false
		default:
			if got := ask(t, reader, v.names.Replace(`SELECT mode FROM pg_locks WHERE relation = '$live'::regclass AND NOT granted`)); got != "" {
				t.Errorf("readers wait behind a request for %s", got)
				err, waiting = <-ended, false
			}
		}
	}
	if !errors.Is(err, sink.ErrBlocked) {
		t.Errorf("got %v", err)
	}
	v.write("2")
	_, err = dump.Exec(t.Context(), "COMMIT")
	succeeds(t, err)
	devstack.Eventually(t, time.Minute, func() error { return c.DropLedger(t.Context(), name) })
	if left := ask(t, reader, `SELECT tgname::text FROM pg_trigger WHERE tgname LIKE 'ledger%'`); left != "" {
		t.Errorf("triggers are left: %s", left)
	}
}

// A trigger records the statements of the comparison. pg_stat_statements has an entry for each text of a DO.
func TestChunksOfALedgerShareTheirStatement(t *testing.T) {
	v := newFollowedView(t)
	ids := []string{`a"b`, `a\b`, "a'b", "{a,b}", "NULL", "", " "}
	for i := range 3 * ledgerChunk {
		ids = append(ids, fmt.Sprint(i))
	}
	v.write(ids...)
	v.exec(`TRUNCATE $ledger; CREATE TABLE public.seen (statement text); GRANT ALL ON public.seen TO PUBLIC;
		CREATE FUNCTION public.see() RETURNS trigger LANGUAGE plpgsql AS
			$$BEGIN INSERT INTO public.seen VALUES (substring(current_query() FROM 'DO E.*')); RETURN NULL; END$$;
		CREATE TRIGGER see AFTER INSERT ON $ledger EXECUTE FUNCTION public.see()`)
	v.follow()
	v.wantEqual("after the comparison")
	if got := ask(t, v.store.client.pool, `SELECT count(*)::text, count(DISTINCT statement)::text FROM public.seen`); got != "4|2" {
		t.Errorf("chunks and texts: %s; want 4, and another text only for the last", got)
	}
	v.exec(`SET enable_seqscan = off; UPDATE $ledger SET checksum = ''`)
	succeeds(t, v.Correct(t.Context(), ids))
	v.wantEqual("after the correction")
}
