package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// A member of pg_read_all_data may read every relation, but is subject to row-level security. So the tables of a view
// get a policy if one of its source tables has that. The SQL view repeats the policy's condition, because it reads with
// the rights of its owner.

// unprotected selects the tables $2 of the schema $1 that lack the policy, if a table $3 or $4 has row-level security.
const unprotected = `SELECT c.relname::text FROM ` + namedRelations + ` WHERE c.relkind = 'r' AND NOT (c.relrowsecurity AND ` + hasPolicy + `)
  AND EXISTS (SELECT FROM pg_class s JOIN pg_namespace sn ON sn.oid = s.relnamespace
    WHERE s.relrowsecurity AND (s.oid = ANY ($3::oid[]) OR sn.nspname || '.' || s.relname = ANY ($4::text[])))`

const hasPolicy = `EXISTS (SELECT FROM pg_policy WHERE polrelid = c.oid AND polname = 'granted')`

// isGranted returns the condition that the reader needs no pg_read_all_data to read a table or the SQL view.
func (s *Store) isGranted(table string) string {
	return fmt.Sprintf(`(NOT pg_has_role('pg_read_all_data', 'USAGE') OR NOT row_security_active(%s::regclass) OR EXISTS (
  SELECT FROM pg_class c, aclexplode(coalesce(c.relacl, acldefault('r', c.relowner))) g WHERE c.relnamespace = %s::regnamespace
    AND c.relname IN (%s, %s) AND g.privilege_type = 'SELECT' AND (g.grantee = 0 OR pg_has_role(g.grantee, 'USAGE'))))`,
		literal(s.client.table(table)), literal(quote(s.client.cfg.Schema)), literal(table), literal(s.view))
}

// unprotectedOf returns the tables of some generations that need the policy and lack it.
func (s *Store) unprotectedOf(ctx context.Context, from querier, generations ...string) ([]string, error) {
	tables, oids, names := slices.Clone(generations), []uint32{}, []string{}
	for _, table := range generations {
		tables = append(tables, sideTable(table, dictionarySuffix), sideTable(table, vectorsSuffix))
	}
	for _, source := range s.definition.Schemas() {
		oids, names = append(oids, source.OID), append(names, source.QualifiedName())
	}
	return statements(ctx, from, unprotected, s.client.cfg.Schema, tables, oids, names)
}

// protect gives the policy to the tables of some generations, if they need it.
func (s *Store) protect(ctx context.Context, tx *pgx.Conn, generations ...string) error {
	tables, err := s.unprotectedOf(ctx, tx, generations...)
	if err != nil || len(tables) == 0 {
		return err
	}
	var sql strings.Builder
	for _, table := range tables {
		fmt.Fprintf(&sql, `ALTER TABLE %s ENABLE ROW LEVEL SECURITY; DROP POLICY IF EXISTS granted ON %[1]s; CREATE POLICY granted ON %[1]s USING %s;`,
			s.client.table(table), s.isGranted(table))
	}
	_, err = tx.Exec(ctx, sql.String())
	return err
}

// keepProtected protects the generations that are older than the row-level security of a source table.
func (s *Store) keepProtected(ctx context.Context) error {
	ctx, cancel := s.client.bounded(ctx)
	defer cancel()
	tables, err := s.tables(ctx, s.client.pool)
	if err != nil {
		return err
	}
	if open, err := s.unprotectedOf(ctx, s.client.pool, tables...); err != nil || len(open) == 0 {
		return err
	}
	defer s.distrust()
	return s.exclusively(ctx, promoteWait, tables, func(tx *pgx.Conn) error { return s.protect(ctx, tx, tables...) })
}
