package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/base/jsonrecord"
	"github.com/lanternist/lanternist/internal/base/tablename"
	"github.com/lanternist/lanternist/projectors"
)

// Ledger is a table with a checksum of each document of a view. It belongs to no generation, so its changes are those
// that readers of the view see. Triggers on the live generation write it, whichever process writes the documents.
// internal/documents/DESIGN.md has its columns and their use.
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
	Compared   uint32 `json:"compared,omitempty"` // the ledger's file, once all rows are right; TRUNCATE makes another
}

const (
	ledgerFormat = 1
	ledgerChunk  = 1000 // ids that one transaction compares; writes of the view wait meanwhile
)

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
	var comment []byte
	stored, equal := ledgerMark{}, ledgerMark{Format: ledgerFormat, Generation: live.identity}
	err = c.pool.QueryRow(ctx, `SELECT oid, relfilenode, obj_description(oid, 'pg_class') FROM pg_class WHERE oid = to_regclass($1)`,
		l.table).Scan(&oid, &equal.Compared, &comment)
	if comment != nil {
		err = jsonrecord.Decode(comment, ledgerFormat, &stored)
	}
	switch {
	case err != nil && !errors.Is(err, pgx.ErrNoRows):
	case stored == equal:
		l.comparing = ledgerMark{}
		return oid, nil
	case stored.Generation != live.identity:
		l.comparing, err = ledgerMark{}, l.attach(ctx, live)
	default:
		err = l.compareChunk(ctx, live, equal)
	}
	if err != nil {
		l.comparing = ledgerMark{} // a failover may have lost earlier chunks
		return 0, fmt.Errorf("write the ledger of %s: %w", l.store.view, classify(err))
	}
	return 0, nil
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
	return nil, fmt.Errorf("view %s is not built yet: %w", l.store.view, projectors.ErrNoGeneration)
}

// lockKeys returns the arguments of the advisory lock that triggers share, and that a comparison holds alone.
func (l *Ledger) lockKeys() string {
	return fmt.Sprintf("%d, %d", advisoryLock>>24, crc32.ChecksumIEEE([]byte(l.table))>>1)
}

// follows returns the condition that the ledger exists, and is marked with a generation.
func (l *Ledger) follows(identity string) string {
	return `obj_description(to_regclass(` + literal(l.table) + `), 'pg_class')::json ->> 'generation' = ` + identity
}

func (l *Ledger) markSQL(m ledgerMark) string {
	text, _ := json.Marshal(m) // numbers and texts are always encoded
	return `COMMENT ON TABLE ` + l.table + ` IS ` + literal(string(text)) + `;`
}

// recordSQL returns the statement that stores the checksums of documents. Equal ones are left out first, because a
// conflict locks the row, which writes WAL.
func (l *Ledger) recordSQL(documents string) string {
	return `INSERT INTO ` + l.table + ` AS l (document_id, checksum, bytes) SELECT * FROM (
  SELECT _id, left(encode(sha256(convert_to(_doc::text, getdatabaseencoding())), 'hex'), 32) AS checksum, octet_length(_doc::text)
  FROM ` + documents + ` AS d WHERE _deleted IS NULL OFFSET 0) AS d
WHERE checksum IS DISTINCT FROM (SELECT checksum FROM ` + l.table + ` WHERE document_id = d._id)
ON CONFLICT (document_id) DO UPDATE SET checksum = excluded.checksum, bytes = excluded.bytes, revision = l.revision + 1;`
}

// attach makes a generation write the ledger. Triggers of earlier ones stay and do nothing, because dropping them would
// wait for every reader, such as pg_dump.
func (l *Ledger) attach(ctx context.Context, r *record) error {
	sql := `CREATE TABLE IF NOT EXISTS ` + l.table + ` (document_id text COLLATE "C" PRIMARY KEY, checksum text NOT NULL, bytes integer NOT NULL,
  created bigint NOT NULL DEFAULT txid_current(), revision bigint NOT NULL DEFAULT 1) WITH (fillfactor = 85);
CREATE OR REPLACE FUNCTION ` + l.table + `() RETURNS trigger LANGUAGE plpgsql SET search_path = pg_catalog SET enable_seqscan = off AS ` + literal(`BEGIN
IF NOT EXISTS (SELECT FROM written) THEN RETURN NULL; END IF;
PERFORM pg_advisory_xact_lock_shared(`+l.lockKeys()+`);
IF `+l.follows(`TG_ARGV[0]`)+` THEN
  DELETE FROM `+l.table+` WHERE document_id = ANY (ARRAY(SELECT _id FROM written WHERE _deleted IS NOT NULL));
  `+l.recordSQL("written")+`
END IF;
RETURN NULL;
END`) + `;`
	for _, op := range []string{"insert", "update"} {
		sql += fmt.Sprintf(`CREATE OR REPLACE TRIGGER ledger_%[1]s AFTER %[1]s ON %s REFERENCING NEW TABLE AS written EXECUTE FUNCTION %s(%s);`,
			op, l.store.client.table(r.table), l.table, literal(r.identity))
	}
	return l.store.locking(ctx, dropWait, []string{r.table}, func(tx *pgx.Conn) error {
		_, err := tx.Exec(ctx, sql+l.markSQL(ledgerMark{Format: ledgerFormat, Generation: r.identity}))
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
	from := ` >= ` + literal(l.from)
	if next == nil {
		return l.correct(ctx, r, func(id string) string { return id + from }, l.markSQL(equal))
	}
	l.from = *next
	return l.correct(ctx, r, func(id string) string { return id + from + ` AND ` + id + ` < ` + literal(*next) }, "")
}

// correct makes the rows whose ids meet a condition equal to a generation, and then runs further statements. All is sent
// at once, so that a paused process does not hold the lock.
func (l *Ledger) correct(ctx context.Context, r *record, chosen func(idColumn string) string, then string) error {
	documents := `(SELECT * FROM ` + l.store.client.table(r.table) + ` WHERE ` + chosen("_id") + `)`
	_, err := l.store.client.pool.Exec(ctx, `DO `+literal(`BEGIN
PERFORM set_config('enable_seqscan', 'off', true), set_config('lock_timeout', '5s', true);
PERFORM pg_advisory_xact_lock(`+l.lockKeys()+`);
IF `+l.follows(literal(r.identity))+` THEN
  DELETE FROM `+l.table+` WHERE `+chosen("document_id")+` AND document_id NOT IN (SELECT _id FROM `+documents+` AS d WHERE _deleted IS NULL);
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
	list := make([]string, len(ids))
	for i, id := range ids {
		list[i] = literal(id)
	}
	return l.correct(ctx, live, func(id string) string { return id + ` IN (` + strings.Join(list, ", ") + `)` }, "")
}

// Live returns the generation that was last found to be live, or the zero value. It does no I/O.
func (l *Ledger) Live() (info projectors.Info) {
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
// earlier one.
func (l *Ledger) Read(ctx context.Context, ids []string) (found map[string][]byte, from projectors.Info, err error) {
	c, live := l.store.client, l.live.Load()
	ctx, cancel := c.bounded(ctx)
	defer cancel()
	if live == nil {
		if live, err = l.findLive(ctx); err != nil {
			return nil, from, err
		}
	}
	rows, err := c.pool.Query(ctx, `SELECT id, (SELECT _doc FROM `+c.table(live.table)+` WHERE _id = asked.id) FROM unnest($1::text[]) AS asked (id)`, ids)
	if err == nil {
		var id string
		var body []byte
		found = make(map[string][]byte, len(ids))
		_, err = pgx.ForEachRow(rows, []any{&id, &body}, func() error {
			if body != nil {
				found[id], body = body, nil
			}
			return nil
		})
	}
	if err != nil {
		l.live.CompareAndSwap(live, nil) // it may have been retired
		return nil, from, fmt.Errorf("read %d documents of %s: %w", len(ids), l.store.view, err)
	}
	return found, live.Info, nil
}

// DropLedger drops the ledger with a name, if it exists, and its triggers.
func (c *Client) DropLedger(ctx context.Context, name string) error {
	return c.Store(named("")).locking(ctx, dropWait, []string{name}, func(tx *pgx.Conn) error { return c.dropLedger(ctx, tx, name) })
}

func (c *Client) dropLedger(ctx context.Context, tx *pgx.Conn, name string) error {
	_, err := tx.Exec(ctx, `DROP FUNCTION IF EXISTS `+c.table(name)+`() CASCADE; DROP TABLE IF EXISTS `+c.table(name))
	return err
}
