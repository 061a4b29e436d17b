package cdc

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/backoff"
)

// When a server decodes a transaction, it caches for each table which publications have it. A transaction that was open
// when the table was added is decoded with the catalog as it was when the transaction began. Before the releases below,
// the cache stayed valid after such a transaction. The server then did not send the table's changes, nor those of later
// transactions, until the table's entry in the publication changed.
var rememberedTooLong = map[int]int{13: 21, 14: 18, 15: 13, 16: 9, 17: 5} // the first minor version without this fault, by major

// hasStaleCache reports whether the server has this fault, so that tables added to a publication have to be settled.
func hasStaleCache(version int) bool {
	minor, old := rememberedTooLong[version/10000]
	return old && version%10000 < minor || version < 130000
}

// settleWait is the interval between checks whether the awaited transactions have ended.
const settleWait = 100 * time.Millisecond

// SettlePublication makes sure that the source sends every change of newly published tables, for all transactions that
// begin after it returns. Newer releases of Postgres need no help. On older ones it first waits for the open
// transactions, for at most Config.CreateTimeout. Then it drops the tables from the publication and adds them again in
// one transaction. Every transaction that is open by then began while the tables were published. It returns a
// PublicationError if it may not change the publication, and the owner has not done so.
func SettlePublication(ctx context.Context, cfg Config, tables []string) error {
	cfg = cfg.withDefaults()
	names, err := parseTables(tables)
	if err != nil {
		return err
	}
	conn, err := Connect(ctx, cfg)
	if err != nil {
		return err
	}
	defer closeConn(conn.PgConn())
	version, err := serverVersion(conn.PgConn())
	if err != nil || !hasStaleCache(version) {
		return err
	}
	if err := settlePublication(ctx, conn, cfg, names); err != nil {
		return fmt.Errorf("add tables to publication %s again: %w", cfg.Publication, err)
	}
	return nil
}

func settlePublication(ctx context.Context, conn *pgx.Conn, cfg Config, names []tableName) error {
	p, err := readPublication(ctx, conn, cfg.Publication)
	if err != nil || p == nil {
		return err
	}
	relations, err := listRelations(ctx, conn)
	if err != nil {
		return err
	}
	entries, err := publicationEntries(ctx, conn, p, relations.present(names))
	if err != nil || len(entries) == 0 { // a publication of all tables, or of whole schemas, always had them
		return err
	}
	if err := awaitTransactions(ctx, conn, cfg); err != nil {
		return err
	}
	name, oids := quoteIdentifier(cfg.Publication), make([]uint32, len(entries))
	var taken, given []string
	for i, e := range entries {
		oids[i] = e.oid
		taken, given = append(taken, e.onlySQL()), append(given, e.onlySQL()+e.columns)
	}
	plan := &PublicationPlan{Publication: cfg.Publication, SQL: []string{
		fmt.Sprintf("ALTER PUBLICATION %s DROP TABLE %s", name, strings.Join(taken, ", ")),
		fmt.Sprintf("ALTER PUBLICATION %s ADD TABLE %s", name, strings.Join(given, ", ")),
	}}
	if plan.Refused, err = refusal(ctx, conn, cfg, p, oids); err != nil {
		return err
	}
	if plan.Refused != "" {
		if done, err := settledByOwner(ctx, conn, p, oids); err != nil || done {
			return err
		}
		// The last statement changes no setting, but writes the publication's catalog row, which settledByOwner checks.
		plan.SQL = append(plan.SQL, fmt.Sprintf("ALTER PUBLICATION %s SET (publish = 'insert, update, delete, truncate')", name))
	}
	return ApplyPublication(ctx, cfg, plan)
}

// publicationEntry is a table that a publication lists.
type publicationEntry struct {
	catalogRelation
	columns string // in parentheses, or "" for all
}

// publicationEntries returns the entries of the tables that the publication lists by name.
func publicationEntries(ctx context.Context, conn *pgx.Conn, p *publication, tables catalogRelations) (entries []publicationEntry, err error) {
	version, err := serverVersion(conn.PgConn())
	if err != nil {
		return nil, err
	}
	columns := `''`
	if version >= 150000 {
		columns = `coalesce((SELECT ' (' || string_agg(quote_ident(a.attname), ', ' ORDER BY a.attnum) || ')' FROM pg_attribute a
		                      WHERE a.attrelid = r.prrelid AND a.attnum = ANY(r.prattrs::int2[])), '')`
	}
	rows, _ := conn.Query(ctx, `SELECT r.prrelid, `+columns+` FROM pg_publication_rel r WHERE r.prpubid = $1 AND r.prrelid = ANY($2::oid[])`, p.oid, oidsOf(tables)) // ForEachRow returns the error
	var oid uint32
	var list string
	_, err = pgx.ForEachRow(rows, []any{&oid, &list}, func() error {
		i := slices.IndexFunc(tables, func(r catalogRelation) bool { return r.oid == oid })
		entries = append(entries, publicationEntry{tables[i], list})
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read publication: %w", err)
	}
	return entries, nil
}

// settledByOwner reports whether the publication's own catalog row was written after the tables were added.
func settledByOwner(ctx context.Context, conn *pgx.Conn, p *publication, tables []uint32) (done bool, err error) {
	err = conn.QueryRow(ctx, `SELECT coalesce(age(p.xmin) <= (SELECT min(age(r.xmin)) FROM pg_publication_rel r WHERE r.prpubid = p.oid AND r.prrelid = ANY($2::oid[])), true)
		FROM pg_publication p WHERE p.oid = $1`, p.oid, tables).Scan(&done)
	if err != nil {
		return false, fmt.Errorf("read publication: %w", err)
	}
	return done, nil
}

// awaitTransactions waits for the end of all transactions that are open now and have written something.
func awaitTransactions(ctx context.Context, conn *pgx.Conn, cfg Config) error {
	var until, oldest uint64
	// A new transaction ID is higher than all assigned ones. The xmax of a snapshot need not be.
	if err := conn.QueryRow(ctx, `SELECT pg_current_xact_id()::text::bigint`).Scan(&until); err != nil {
		return fmt.Errorf("read transactions: %w", err)
	}
	end := time.Now().Add(cfg.CreateTimeout)
	for {
		if err := conn.QueryRow(ctx, `SELECT pg_snapshot_xmin(pg_current_snapshot())::text::bigint`).Scan(&oldest); err != nil {
			return fmt.Errorf("read transactions: %w", err)
		}
		switch {
		case oldest >= until:
			return nil
		case time.Now().After(end):
			return fmt.Errorf("not done within %s: %w", cfg.CreateTimeout, openNow(ctx, conn))
		}
		if err := backoff.Sleep(ctx, settleWait); err != nil {
			return err
		}
	}
}

// openNow returns an error that names the open transactions that have written something.
func openNow(ctx context.Context, conn *pgx.Conn) error {
	var who string
	err := conn.QueryRow(ctx, `
		SELECT coalesce(string_agg('pid ' || pid || ' (' || concat_ws(', ', usename, nullif(application_name, ''), state,
		                           'transaction open for ' || date_trunc('second', now() - xact_start)) || ')', '; ' ORDER BY xact_start),
		                'a prepared transaction (see pg_prepared_xacts)')
		  FROM pg_stat_activity WHERE backend_xid IS NOT NULL AND pid <> pg_backend_pid()`).Scan(&who)
	if err != nil {
		return fmt.Errorf("it waits for open transactions, which cannot be named: %w", err)
	}
	return errors.New(waitReason([]string{who}))
}
