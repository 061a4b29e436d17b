package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/tablename"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Ledger is a table with a checksum of each document of a view. It belongs to no generation, so its changes are those
// that readers of the view see. Triggers on the live generation write it, whichever process writes the documents.
// delivery/consumers/DESIGN.md has its columns and their use.
type Ledger struct {
	store *Store
	table string // as SQL; its trigger function has the same name
	live  atomic.Pointer[record]

	comparing ledgerMark // what the mark becomes when the present comparison ends
	from      string     // the next id to compare
}

// ledgerMark is the comment of a ledger. So a failover or a restore keeps it in step with the rows.
type ledgerMark struct {
	Format     int    `json:"format"`
	Generation string `json:"generation"`         // the identity of the one whose triggers write
	Compared   uint32 `json:"compared,omitempty"` // ledgerFacts.version, once all rows are right
}

const (
	ledgerFormat = 1
	ledgerChunk  = 1000 // ids that one transaction compares; writes of the view wait meanwhile
	// ledgerIDs is the setting that gives a comparison its ids. So its text is constant, for pg_stat_statements.
	ledgerIDs = `'lanternist.ledger_ids'`
)

// releaseWait is short, because the readers of a view wait behind a request to drop a trigger.
var releaseWait = lockWait{timeout: 5 * time.Millisecond, attempts: 3}

// LedgerName returns the name of a view's ledger.
func LedgerName(view string) string { return sideTable("_"+view, tablename.LedgerSuffix) }

// Ledger returns the ledger of a view. It does no I/O.
func (c *Client) Ledger(view string) *Ledger {
	return &Ledger{store: c.Store(named(view)), table: c.table(LedgerName(view))}
}

// Follow does one short step toward a ledger that equals the live generation, and creates it if necessary. It returns
// the table's OID when it is equal, and else 0. Calls must not overlap.
func (l *Ledger) Follow(ctx context.Context) (oid uint32, err error) {
	c := l.store.client
	ctx, cancel := c.bounded(ctx)
	defer cancel()
	live, err := l.findLive(ctx)
	if err != nil {
		return 0, err
	}
	facts, err := l.inspect(ctx, live)
	equal := ledgerMark{Format: ledgerFormat, Generation: live.identity, Compared: facts.version}
	switch {
	case err != nil:
	case !facts.permitted && facts.fired && !facts.keyless &&
		facts.mark == ledgerMark{Format: ledgerFormat, Generation: live.identity, Compared: facts.file}:
		return facts.oid, nil // as version 0.5.0 has left it; its triggers work, and only the owner could replace them
	case !facts.permitted:
		err = errors.New("the role in postgres.url does not own the ledger and its function, or may not write it")
	case !facts.attached || facts.mark.Generation != live.identity:
		l.comparing, err = ledgerMark{}, l.attach(ctx, live)
	case facts.keyless:
		err = l.restoreIdentity(ctx)
	case facts.mark == equal:
		l.comparing = ledgerMark{}
		return facts.oid, nil
	default:
		err = l.compareChunk(ctx, live, equal)
	}
	if err == nil {
		return 0, nil
	}
	l.comparing = ledgerMark{} // a failover may have lost earlier chunks
	if facts.role != "" && !facts.permitted {
		err = fmt.Errorf("%w; run as a superuser: ALTER TABLE %[2]s OWNER TO %[3]s; GRANT ALL ON %[2]s TO %[3]s; "+
			"ALTER FUNCTION %[2]s OWNER TO %[3]s; GRANT ALL ON FUNCTION %[2]s TO %[3]s;", err, l.table, quote(facts.role))
	}
	return 0, fmt.Errorf("write the ledger of %s: %w", l.store.view, classify(err))
}

// ledgerFacts is what the catalog has about a ledger, which a person or a tool may have changed.
type ledgerFacts struct {
	oid       uint32 // 0 if there is no ledger
	mark      ledgerMark
	attached  bool   // the function and all triggers are as attach has left them
	version   uint32 // changes with TRUNCATE, and with any change of the function or a trigger, even if it was undone
	file      uint32 // changes with TRUNCATE; version 0.5.0 has it in the mark
	fired     bool   // this session's writes of the generation fire its two triggers
	keyless   bool   // it has REPLICA IDENTITY NOTHING
	role      string
	permitted bool // the role has all rights to what exists
}

// inspect reads only the catalog, so it waits for no lock on a table.
func (l *Ledger) inspect(ctx context.Context, r *record) (f ledgerFacts, err error) {
	var comment, version []byte
	err = l.store.client.pool.QueryRow(ctx, `SELECT coalesce(c.oid, 0), obj_description(c.oid, 'pg_class'),
  t.enabled = 3 AND p.prosrc IS NOT DISTINCT FROM $3, concat_ws(' ', c.relfilenode, p.xmin, t.versions), current_user::text,
  (pg_has_role(c.relowner, 'USAGE') AND pg_has_role(p.proowner, 'USAGE') AND has_function_privilege(p.oid, 'EXECUTE') AND
    (SELECT bool_and(has_table_privilege(c.oid, name)) FROM unnest('{SELECT,INSERT,UPDATE,DELETE,TRIGGER}'::text[]) AS name)) IS NOT FALSE,
  coalesce(c.relfilenode, 0), t.fired = 2, c.relreplident IS NOT DISTINCT FROM 'n'
FROM (SELECT) AS one LEFT JOIN pg_class c ON c.oid = to_regclass($1) LEFT JOIN pg_proc p ON p.oid = to_regprocedure($1 || '()'),
  LATERAL (SELECT count(*) FILTER (WHERE tgenabled = 'A') AS enabled, string_agg(xmin::text, ' ' ORDER BY oid) AS versions,
    count(*) FILTER (WHERE tgrelid <> c.oid AND (tgenabled = 'A' OR tgenabled = 'O' AND current_setting('session_replication_role') <> 'replica')) AS fired
    FROM pg_trigger WHERE tgrelid IN (c.oid, to_regclass($2)) AND tgfoid = p.oid AND tgname LIKE 'ledger%') AS t`,
		l.table, l.store.client.table(r.table), l.functionBody()).
		Scan(&f.oid, &comment, &f.attached, &version, &f.role, &f.permitted, &f.file, &f.fired, &f.keyless)
	f.version = max(crc32.ChecksumIEEE(version), 1)
	if unread := jsonrecord.Decode(comment, ledgerFormat, &f.mark); errors.Is(unread, jsonrecord.ErrNewer) {
		return f, unread
	} else if unread != nil || !strings.Contains(string(comment), markOf(r.identity)) { // attach replaces a person's comment
		f.mark = ledgerMark{}
	}
	return f, err
}

func (l *Ledger) findLive(ctx context.Context) (*record, error) {
	records, err := l.store.records(ctx, l.store.client.pool)
	if err != nil {
		return nil, fmt.Errorf("find the live generation of %s: %w", l.store.view, err)
	}
	for _, r := range records {
		if r.Live {
			l.live.Store(r)
			return r, nil
		}
	}
	return nil, fmt.Errorf("view %s is not built yet: %w", l.store.view, sink.ErrNoGeneration)
}

// lockKeys returns the arguments of the advisory lock that triggers share, and that a comparison holds alone.
func (l *Ledger) lockKeys() string {
	return fmt.Sprintf("%d, %d", advisoryLock>>24, crc32.ChecksumIEEE([]byte(l.table))>>1)
}

// markOf returns the text by which a mark names a generation.
func markOf(identity string) string { return `"generation":"` + identity + `"` }

// follows returns the condition that the ledger exists, and is marked with a generation. It does not parse the comment,
// because a person's text must not make the writes of the view fail.
func (l *Ledger) follows(identity string) string {
	return `strpos(obj_description(to_regclass(` + literal(l.table) + `), 'pg_class'), format(` + literal(markOf("%s")) + `, ` + identity + `)) > 0`
}

// unmarkSQL ends all writes of the triggers, until the ledger is attached and compared again.
func (l *Ledger) unmarkSQL() string { return `COMMENT ON TABLE ` + l.table + ` IS NULL;` }

func (l *Ledger) markSQL(m ledgerMark) string {
	text, _ := json.Marshal(m) // numbers and texts are always encoded
	return `COMMENT ON TABLE ` + l.table + ` IS ` + literal(string(text)) + `;`
}

// recordSQL returns the statements that store the checksums of documents. Equal ones are left out first, because a
// conflict locks the row, which writes WAL. A withdrawn document keeps its row, with an empty checksum.
func (l *Ledger) recordSQL(documents string) string {
	return `INSERT INTO ` + l.table + ` AS l (document_id, checksum, bytes) SELECT * FROM (
  SELECT _id, left(encode(sha256(convert_to(_doc::text, getdatabaseencoding())), 'hex'), 32) AS checksum, octet_length(_doc::text)
  FROM ` + documents + ` AS d WHERE _deleted IS NULL OFFSET 0) AS d
WHERE checksum IS DISTINCT FROM (SELECT checksum FROM ` + l.table + ` WHERE document_id = d._id)
ON CONFLICT (document_id) DO UPDATE SET checksum = excluded.checksum, bytes = excluded.bytes, revision = l.revision + 1;
UPDATE ` + l.table + ` SET checksum = '', bytes = 0, revision = revision + 1
WHERE document_id = ANY (ARRAY(SELECT _id FROM ` + documents + ` AS d WHERE _deleted = ` + withdrawn + `)) AND checksum <> '';`
}

// functionBody returns the code of the triggers. That on the ledger itself has no argument.
func (l *Ledger) functionBody() string {
	return `BEGIN
IF TG_NARGS = 0 THEN ` + l.unmarkSQL() + ` RETURN NULL; END IF;
IF NOT EXISTS (SELECT FROM written) THEN RETURN NULL; END IF;
PERFORM pg_advisory_xact_lock_shared(` + l.lockKeys() + `);
IF ` + l.follows(`TG_ARGV[0]`) + ` THEN
  DELETE FROM ` + l.table + ` WHERE document_id = ANY (ARRAY(SELECT _id FROM written WHERE _deleted < ` + withdrawn + `));
  ` + l.recordSQL("written") + `
END IF;
RETURN NULL;
END`
}

func (l *Ledger) functionSQL() string {
	return `CREATE OR REPLACE FUNCTION ` + l.table + `() RETURNS trigger LANGUAGE plpgsql SET search_path = pg_catalog SET enable_seqscan = off AS ` +
		literal(l.functionBody()) + `;`
}

// updateFunction replaces a stored function with other code, which may record a withdrawal as a deletion. The first
// withdrawals after an upgrade can precede Follow.
func (l *Ledger) updateFunction(ctx context.Context) error {
	c := l.store.client
	ctx, cancel := c.bounded(ctx)
	defer cancel()
	var differs bool
	err := c.pool.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_proc WHERE oid = to_regprocedure($1 || '()') AND prosrc <> $2 AND pg_has_role(proowner, 'USAGE'))`,
		l.table, l.functionBody()).Scan(&differs)
	if err == nil && differs {
		err = l.store.client.locking(ctx, dropWait, []string{LedgerName(l.store.view)}, func(tx *pgx.Conn) error {
			_, err := tx.Exec(ctx, l.functionSQL())
			return err
		})
	}
	if err != nil {
		return fmt.Errorf("update the function of the ledger of %s: %w", l.store.view, classify(err))
	}
	return nil
}

// attach makes a generation write the ledger, whatever session_replication_role is. It takes no lock that readers wait
// for. Triggers of earlier generations stay and do nothing, because dropping them would wait for every reader.
func (l *Ledger) attach(ctx context.Context, r *record) error {
	sql := `CREATE TABLE IF NOT EXISTS ` + l.table + ` (document_id text COLLATE "C" PRIMARY KEY, checksum text NOT NULL, bytes integer NOT NULL,
  created bigint NOT NULL DEFAULT txid_current(), revision bigint NOT NULL DEFAULT 1) WITH (fillfactor = 85);` + l.functionSQL()
	for _, op := range []string{"insert", "update"} {
		sql += fmt.Sprintf(`CREATE OR REPLACE TRIGGER ledger_%[1]s AFTER %[1]s ON %[2]s REFERENCING NEW TABLE AS written EXECUTE FUNCTION %[3]s(%[4]s);
ALTER TABLE %[2]s ENABLE ALWAYS TRIGGER ledger_%[1]s;`, op, l.store.client.table(r.table), l.table, literal(r.identity))
	}
	// All our writes disable sequential scans, also those of a leader with an earlier version.
	sql += fmt.Sprintf(`CREATE OR REPLACE TRIGGER ledger_edited AFTER INSERT OR UPDATE OR DELETE ON %[1]s
WHEN (current_setting('enable_seqscan')::boolean) EXECUTE FUNCTION %[1]s();
ALTER TABLE %[1]s ENABLE ALWAYS TRIGGER ledger_edited;`, l.table)
	return l.store.client.locking(ctx, dropWait, []string{r.table, LedgerName(l.store.view)}, func(tx *pgx.Conn) error {
		_, err := tx.Exec(ctx, sql+l.markSQL(ledgerMark{Format: ledgerFormat, Generation: r.identity}))
		return err
	})
}

// restoreIdentity makes the ledger fit for the publication again. Only writers of the view wait for its lock.
func (l *Ledger) restoreIdentity(ctx context.Context) error {
	return l.store.client.locking(ctx, dropWait, []string{LedgerName(l.store.view)}, func(tx *pgx.Conn) error {
		_, err := tx.Exec(ctx, `ALTER TABLE `+l.table+` REPLICA IDENTITY DEFAULT`)
		return err
	})
}

// compareChunk corrects the next rows. After the last one, it stores the mark.
func (l *Ledger) compareChunk(ctx context.Context, r *record, equal ledgerMark) error {
	c := l.store.client
	if l.comparing != equal {
		l.comparing, l.from = equal, ""
	}
	var next *string
	if err := c.pool.QueryRow(ctx, `SELECT least((SELECT _id FROM `+c.table(r.table)+` WHERE _id >= $1 ORDER BY 1 OFFSET $2 LIMIT 1),
		(SELECT document_id FROM `+l.table+` WHERE document_id >= $1 ORDER BY 1 OFFSET $2 LIMIT 1))`, l.from, ledgerChunk).Scan(&next); err != nil {
		return err
	}
	if next == nil {
		return l.correct(ctx, r, `%s >= ids[1]`, []string{l.from}, l.markSQL(equal))
	}
	bounds := []string{l.from, *next}
	l.from = *next
	return l.correct(ctx, r, `%[1]s >= ids[1] AND %[1]s < ids[2]`, bounds, "")
}

// correct makes some rows equal to a generation, and then runs further statements. chosen is the format of their
// condition, which gets the column of the id, and can read ids. All is sent at once, so that a paused process does not
// hold the lock.
func (l *Ledger) correct(ctx context.Context, r *record, chosen string, ids []string, then string) error {
	list, _ := pgtype.NewMap().Encode(pgtype.TextArrayOID, pgtype.TextFormatCode, ids, nil) // texts are always encoded
	documents := `(SELECT * FROM ` + l.store.client.table(r.table) + ` WHERE ` + fmt.Sprintf(chosen, "_id") + `)`
	_, err := l.store.client.pool.Exec(ctx, `SELECT set_config(`+ledgerIDs+`, `+literal(string(list))+`, true); DO `+literal(`#variable_conflict use_variable
DECLARE ids text[] := current_setting(`+ledgerIDs+`);
BEGIN
PERFORM set_config('enable_seqscan', 'off', true), set_config('lock_timeout', '5s', true);
PERFORM pg_advisory_xact_lock(`+l.lockKeys()+`);
IF `+l.follows(literal(r.identity))+` THEN
  DELETE FROM `+l.table+` WHERE `+fmt.Sprintf(chosen, "document_id")+` AND document_id NOT IN (SELECT _id FROM `+documents+` AS d WHERE _deleted IS NULL OR _deleted = `+withdrawn+`);
  `+l.recordSQL(documents)+then+`
END IF;
END`))
	return err
}

// Correct compares some documents now. It finds what the triggers have missed, such as a row that a person has deleted.
func (l *Ledger) Correct(ctx context.Context, ids []string) error {
	ctx, cancel := l.store.client.bounded(ctx)
	defer cancel()
	live, err := l.findLive(ctx)
	if err != nil {
		return err
	}
	return l.correct(ctx, live, `%s = ANY (ids)`, ids, "")
}

// Live returns the generation that was last found to be live, or the zero value. It does no I/O.
func (l *Ledger) Live() (info sink.Info) {
	if live := l.live.Load(); live != nil {
		info = live.Info
	}
	return info
}

// Documents is Read without the generation.
func (l *Ledger) Documents(ctx context.Context, ids []string) (found map[string][]byte, err error) {
	found, _, err = l.Read(ctx, ids)
	return found, err
}

// Read returns those of some documents that exist, by id, and their generation. Just after a promotion, that may be the
// earlier one. A withdrawn document is nil.
func (l *Ledger) Read(ctx context.Context, ids []string) (found map[string][]byte, from sink.Info, err error) {
	c, live := l.store.client, l.live.Load()
	ctx, cancel := c.bounded(ctx)
	defer cancel()
	if live == nil {
		if live, err = l.findLive(ctx); err != nil {
			return nil, from, err
		}
	}
	rows, err := c.pool.Query(ctx, `SELECT id, _doc FROM unnest($1::text[]) AS asked (id),
  LATERAL (SELECT _doc FROM `+c.table(live.table)+` WHERE _id = asked.id AND (_deleted IS NULL OR _deleted = `+withdrawn+`) LIMIT 1) AS d`, ids)
	if err == nil {
		var id string
		var body []byte
		found = make(map[string][]byte, len(ids))
		_, err = pgx.ForEachRow(rows, []any{&id, &body}, func() error {
			found[id], body = body, nil
			return nil
		})
	}
	if err != nil {
		l.live.CompareAndSwap(live, nil) // it may have been retired
		return nil, from, fmt.Errorf("read %d documents of %s: %w", len(ids), l.store.view, err)
	}
	return found, live.Info, nil
}

// DropLedger drops the ledger with a name, if it exists, and its triggers. It returns sink.ErrBlocked at once if
// another session, such as pg_dump, uses their tables. The triggers then do nothing.
func (c *Client) DropLedger(ctx context.Context, name string) error {
	l := &Ledger{store: c.Store(named("")), table: c.table(name)}
	for _, step := range []struct {
		wait lockWait
		sql  string
	}{
		{dropWait, `DO ` + literal(`BEGIN PERFORM pg_advisory_xact_lock(`+l.lockKeys()+`);
IF to_regclass(`+literal(l.table)+`) IS NOT NULL THEN `+l.unmarkSQL()+` END IF; END`)},
		{releaseWait, `DROP TABLE IF EXISTS ` + l.table},
		{releaseWait, `DROP FUNCTION IF EXISTS ` + l.table + `() CASCADE`},
	} {
		if err := l.store.client.locking(ctx, step.wait, []string{name}, func(tx *pgx.Conn) error {
			_, err := tx.Exec(ctx, step.sql)
			return err
		}); err != nil {
			return fmt.Errorf("drop %s: %w", l.table, err)
		}
	}
	return nil
}

func (c *Client) dropLedger(ctx context.Context, tx *pgx.Conn, name string) error {
	_, err := tx.Exec(ctx, `DROP FUNCTION IF EXISTS `+c.table(name)+`() CASCADE; DROP TABLE IF EXISTS `+c.table(name))
	return err
}
