package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// Administrators and their tools change our tables and SQL views. Owners, rights and policies may be their decision, so
// we do not undo them. We name those that stop a view, with the statement that corrects each.

const (
	// namedRelations is a FROM clause for the relations $2 of the schema $1. Unlike to_regclass, it needs no right.
	namedRelations = `pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace AND n.nspname = $1 AND c.relname = ANY ($2::text[])`
	foreignOwner   = `format('%s belongs to role %s, so it cannot be replaced or dropped; run: ALTER TABLE %1$s OWNER TO %3$I',
  c.oid::regclass, c.relowner::regrole, current_user)`
	// harmfulChanges selects a sentence for each problem. $3 has the tables that all views of the schema share.
	harmfulChanges = `SELECT DISTINCT what FROM ` + namedRelations + `, LATERAL (
  SELECT ` + foreignOwner + ` WHERE c.relname <> ALL ($3::text[]) AND NOT pg_has_role(c.relowner, 'USAGE')
  UNION ALL SELECT format('the daemon lacks rights on schema %I; run: GRANT USAGE, CREATE ON SCHEMA %1$I TO %2$I', n.nspname, current_user)
    WHERE NOT has_schema_privilege(n.oid, 'USAGE') OR NOT has_schema_privilege(n.oid, 'CREATE')
  UNION ALL SELECT format('the daemon lacks rights on %s; run: GRANT ALL ON %1$s TO %2$I', c.oid::regclass, current_user)
    FROM unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) AS needed WHERE c.relkind = 'r' AND NOT has_table_privilege(c.oid, needed)
  UNION ALL SELECT format('row-level security on %s applies to the daemon; run: ALTER TABLE %1$s DISABLE ROW LEVEL SECURITY', c.oid::regclass)
    WHERE row_security_active(c.oid)
  UNION ALL SELECT format('%s is unlogged, so a crash of Postgres empties it; run: ALTER TABLE %1$s SET LOGGED', c.oid::regclass)
    WHERE c.relpersistence = 'u'
  UNION ALL SELECT format('queries of %s fail, because its owner may not read its table; run: GRANT SELECT ON %s TO %s',
      c.oid::regclass, t.oid::regclass, c.relowner::regrole) FROM ` + tablesOfView + `
    WHERE w.ev_class = c.oid AND NOT has_table_privilege(c.relowner, t.oid, 'SELECT')
      AND NOT EXISTS (SELECT FROM pg_options_to_table(c.reloptions) WHERE CASE option_name WHEN 'security_invoker' THEN option_value::boolean END)
) AS problems (what) ORDER BY 1`
	// tablesOfView is a FROM clause for the tables t that the SQL view w.ev_class reads.
	tablesOfView = `pg_rewrite w JOIN pg_depend d ON d.classid = 'pg_rewrite'::regclass AND d.objid = w.oid AND d.refclassid = 'pg_class'::regclass
      JOIN pg_class t ON t.oid = d.refobjid AND t.relkind = 'r'`
)

// CheckObjects returns the changes of the view's tables, ledger and SQL view that harm it. It reads only the catalog.
func (s *Store) CheckObjects(ctx context.Context) ([]string, error) {
	relations, err := s.relations(ctx, s.client.pool)
	if err != nil {
		return nil, classify(err)
	}
	common := []string{generationsTable, writersTable, termsTable}
	relations = append(relations, LedgerName(s.view))
	problems, err := statements(ctx, s.client.pool, harmfulChanges, s.client.cfg.Schema, slices.Concat(relations, common), common)
	return problems, classify(err)
}

// relations returns the names of the view's tables and of its SQL view. It leaves out those of other programs.
func (s *Store) relations(ctx context.Context, from querier) ([]string, error) {
	relations, err := statements(ctx, from, `SELECT c.relname::text FROM `+namedRelations+`
		JOIN pg_attribute ON attrelid = c.oid AND attnum = 1 AND attname = '_id' WHERE c.relkind = 'v'`, s.client.cfg.Schema, []string{s.view})
	if err != nil {
		return nil, err
	}
	tables, err := s.tables(ctx, from)
	for _, table := range tables {
		relations = append(relations, table, sideTable(table, dictionarySuffix), sideTable(table, vectorsSuffix))
	}
	return relations, err
}

// admitOwner lets the owner of the SQL view read another generation, if it may read the present one. Queries have the
// rights of that owner.
func (s *Store) admitOwner(ctx context.Context, tx *pgx.Conn, r *record) error {
	grants, err := statements(ctx, tx, `SELECT DISTINCT format('GRANT SELECT ON %s TO %s', $2::text, v.relowner::regrole)
		FROM pg_class v, `+tablesOfView+` WHERE v.oid = to_regclass($1) AND w.ev_class = v.oid
		AND has_table_privilege(v.relowner, t.oid, 'SELECT') AND NOT has_table_privilege(v.relowner, $2::text, 'SELECT')`,
		s.client.table(s.view), s.client.table(r.table))
	if err == nil && len(grants) > 0 {
		_, err = tx.Exec(ctx, strings.Join(grants, "; "))
	}
	return err
}

// watchObjects publishes the result of CheckObjects as warnings, and logs the new ones.
func (s *Store) watchObjects(ctx context.Context) error {
	ctx, cancel := s.client.bounded(ctx)
	defer cancel()
	problems, err := s.CheckObjects(ctx)
	if err != nil {
		return fmt.Errorf("examine the tables of %s: %w", s.view, err)
	}
	s.publish(&s.harm, problems, "tables or SQL view were changed")
	return nil
}
