package cdc

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/backoff"
)

// PublicationPlan is what a publication needs so that tables can be added to the capture or removed from it.
type PublicationPlan struct {
	Publication string
	Add         []string // qualified names of tables that it does not publish yet
	Drop        []string // qualified names of tables that it need not publish any more
	SQL         []string // statements, without a semicolon, in order; empty if the publication is correct

	// Refused is the reason why ApplyPublication does not execute the plan, or empty if it does. Either
	// Config.CreatePublication is false, the role does not own the publication or a table, or a table has no usable
	// replica identity.
	Refused string

	adding []uint32
}

// PublicationComment is the comment of every publication that was created by this package.
const PublicationComment = "created by Lanternist"

// PublicationError means that the publication has to be changed, and that its owner must do it.
type PublicationError struct {
	Publication string
	Why         string
	SQL         []string
}

// Error names the statements to be run.
func (e *PublicationError) Error() string {
	return fmt.Sprintf("publication %s must be changed, but %s; let its owner run: %s;", e.Publication, e.Why, strings.Join(e.SQL, "; "))
}

// PlanPublication returns the changes that the publication of cfg needs so that it has the tables in add, and no longer
// lists those in remove. Tables that cfg.Tables or add include are not removed. A publication of all tables, or of
// whole schemas, is not changed for tables that it has anyway. Tables that remove does not name are left alone. Names
// have the form of Config.Tables. A table in add must exist; one in remove may have been dropped. PlanPublication
// changes nothing.
func PlanPublication(ctx context.Context, cfg Config, add, remove []string) (*PublicationPlan, error) {
	cfg = cfg.withDefaults()
	conn, err := Connect(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer closeConn(conn.PgConn())
	return planPublication(ctx, conn, cfg, add, remove)
}

func planPublication(ctx context.Context, conn *pgx.Conn, cfg Config, add, remove []string) (*PublicationPlan, error) {
	adding, err := parseTables(add)
	if err != nil {
		return nil, err
	}
	removing, err := parseTables(remove)
	if err != nil {
		return nil, err
	}
	keeping, err := parseTables(slices.Concat(cfg.Tables, add))
	if err != nil {
		return nil, err
	}
	relations, err := listRelations(ctx, conn)
	if err != nil {
		return nil, err
	}
	wanted, err := relations.selectTables(ctx, conn, cfg, adding)
	if err != nil {
		return nil, err
	}
	p, err := readPublication(ctx, conn, cfg.Publication)
	if err != nil {
		return nil, err
	}
	if wanted, err = withColumnLists(ctx, conn, cfg, wanted); err != nil {
		return nil, err
	}
	plan := &PublicationPlan{Publication: cfg.Publication}
	var missing, leaving catalogRelations
	for _, r := range wanted {
		if p == nil || !slices.Contains(p.tables, r.oid) {
			missing = append(missing, r)
			plan.Add = append(plan.Add, r.name.String())
		}
	}
	if p != nil {
		if leaving, err = namedTables(ctx, conn, p, relations.present(removing), relations.present(keeping)); err != nil {
			return nil, err
		}
	}
	for _, r := range leaving {
		plan.Drop = append(plan.Drop, r.name.String())
	}
	if len(missing) > 0 {
		plan.SQL = append(plan.SQL, publicationSQL(cfg.Publication, p, missing))
	}
	if len(leaving) > 0 {
		plan.SQL = append(plan.SQL, fmt.Sprintf("ALTER PUBLICATION %s DROP TABLE %s", quoteIdentifier(cfg.Publication), tableList(leaving)))
	}
	if len(plan.SQL) == 0 {
		return plan, nil
	}
	plan.adding = oidsOf(missing)
	if plan.Refused, err = refusal(ctx, conn, cfg, p, plan.adding); err != nil {
		return plan, err
	}
	return plan, plan.keepWritable(ctx, conn)
}

// keepWritable refuses a plan that would keep an application from updating or deleting rows.
func (plan *PublicationPlan) keepWritable(ctx context.Context, conn *pgx.Conn) error {
	problems, err := identityProblems(ctx, conn, plan.Publication, plan.adding)
	if err != nil {
		return err
	}
	var reasons, fixes []string
	if plan.Refused != "" {
		reasons = append(reasons, plan.Refused)
	}
	for _, oid := range plan.adding {
		if p := problems[oid]; p != nil && p.refused {
			reasons, fixes = append(reasons, p.what), append(fixes, strings.TrimSuffix(p.fix, ";"))
		}
	}
	plan.Refused, plan.SQL = strings.Join(reasons, ", "), append(fixes, plan.SQL...)
	return nil
}

// present returns the existing relations that names refer to.
func (all catalogRelations) present(names []tableName) (found catalogRelations) {
	for _, name := range names {
		these, err := all.find([]tableName{name})
		if err != nil {
			continue // Postgres removes a dropped table from every publication
		}
		for _, r := range these {
			if !slices.Contains(found, r) {
				found = append(found, r)
			}
		}
	}
	return found
}

// namedTables returns the tables of remove, but not of keep, that the publication lists by name.
func namedTables(ctx context.Context, conn *pgx.Conn, p *publication, remove, keep catalogRelations) (named catalogRelations, err error) {
	rows, _ := conn.Query(ctx, `SELECT prrelid FROM pg_publication_rel WHERE prpubid = $1`, p.oid) // CollectRows returns the error
	listed, err := pgx.CollectRows(rows, pgx.RowTo[uint32])
	if err != nil {
		return nil, fmt.Errorf("read publication: %w", err)
	}
	for _, r := range remove {
		if slices.Contains(listed, r.oid) && !slices.Contains(keep, r) {
			named = append(named, r)
		}
	}
	return named, nil
}

// refusal returns the reason why the tables may not be added to the publication, or "" if they may. p is nil if there
// is no publication.
func refusal(ctx context.Context, conn *pgx.Conn, cfg Config, p *publication, adding []uint32) (string, error) {
	if !cfg.CreatePublication {
		return "source.create is false", nil
	}
	if p != nil && !p.ownedByUs {
		return fmt.Sprintf("it belongs to role %q", p.owner), nil
	}
	rows, _ := conn.Query(ctx, `SELECT c.oid::regclass::text || ' belongs to role "' || pg_get_userbyid(c.relowner) || '"'
		FROM pg_class c WHERE c.oid = ANY($1::oid[]) AND NOT pg_has_role(c.relowner, 'USAGE') ORDER BY 1`, adding) // CollectRows returns the error
	others, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return "", fmt.Errorf("read rights: %w", err)
	}
	return strings.Join(others, ", "), nil
}

// ApplyPublication executes a plan: all of it or, on error, nothing. It returns a PublicationError if the plan is
// refused. It waits for no transaction that writes to the tables, and none waits for it.
func ApplyPublication(ctx context.Context, cfg Config, plan *PublicationPlan) error {
	if len(plan.SQL) == 0 {
		return nil
	}
	if plan.Refused != "" {
		return &PublicationError{Publication: plan.Publication, Why: plan.Refused, SQL: plan.SQL}
	}
	conn, err := Connect(ctx, cfg.withDefaults())
	if err != nil {
		return err
	}
	defer closeConn(conn.PgConn())
	return changePublication(ctx, conn, plan)
}

// FlushLSN returns the position up to which the source's log is durable. Everything that was committed durably before
// the call is before it.
func FlushLSN(ctx context.Context, cfg Config) (pglogrepl.LSN, error) {
	return PositionAfter(ctx, cfg, 0)
}

// PositionAfter returns a position of the source's durable log that is after lsn, and that a reader reaches even if
// nothing is written. If the log does not advance by itself, PositionAfter commits a transaction without changes.
func PositionAfter(ctx context.Context, cfg Config, lsn pglogrepl.LSN) (pglogrepl.LSN, error) {
	ctx, cancel := context.WithTimeout(ctx, catalogTimeout)
	defer cancel()
	conn, err := Connect(ctx, cfg.withDefaults())
	if err != nil {
		return 0, err
	}
	defer closeConn(conn.PgConn())
	waits := backoff.New(backoff.Config{})
	for {
		var end pglogrepl.LSN
		if err := conn.QueryRow(ctx, `SELECT pg_current_wal_flush_lsn()::text`).Scan(&end); err != nil {
			return 0, fmt.Errorf("read the end of the log: %w", err)
		}
		if end > lsn {
			return end, nil
		}
		// A transaction with an ID has a commit record. The server writes it to disk a moment later.
		if _, err := conn.Exec(ctx, `SELECT pg_current_xact_id()`); err != nil {
			return 0, fmt.Errorf("advance the log: %w", err)
		}
		if err := waits.Wait(ctx); err != nil {
			return 0, err
		}
	}
}
