package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// The SQL view shows the live generation under the view's name. Users grant rights on it and build on it, so it is
// replaced in place. That can append columns, but neither remove one nor change its type. For a new type the SQL view is
// dropped and created again, unless other objects depend on it. A new collation alone waits for the next promotion.

// lockSQLView serializes the changes of the SQL view until the transaction ends.
func (s *Store) lockSQLView(ctx context.Context, tx *pgx.Conn) error {
	_, err := tx.Exec(ctx, `SELECT pg_advisory_xact_lock($1::int, hashtext($2))`, advisoryLock>>32, s.client.table(s.view))
	return err
}

// show makes the SQL view show a generation, and returns warnings about its columns. With repair, the generation is the
// live one already, and a SQL view that is right is left alone.
func (s *Store) show(ctx context.Context, tx *pgx.Conn, r *record, repair bool) (warnings []string, err error) {
	present, err := s.readSQLView(ctx, tx)
	if err != nil {
		return nil, err
	}
	if present.foreign {
		return nil, s.errTaken(s.view)
	}
	var protected, filters bool
	err = tx.QueryRow(ctx, `SELECT `+hasPolicy+`, coalesce(pg_get_viewdef(to_regclass($2)) LIKE '%row_security_active(%', false)
		FROM (SELECT to_regclass($1)::oid AS oid) c`, s.client.table(r.table), s.client.table(s.view)).Scan(&protected, &filters)
	if err != nil {
		return nil, err
	}
	repair = repair && present.reads(r.table) && protected == filters
	fields := s.shownFields(r)
	remembered, err := s.rememberedColumns(ctx, tx)
	if err != nil {
		return nil, err
	}
	if present.exists {
		if err := s.findPaths(ctx, tx, present.columns, remembered); err != nil {
			return nil, err
		}
		fields.keepCollations(present.columns)
		if err := s.admitOwner(ctx, tx, r); err != nil {
			return nil, err
		}
	} else {
		present.columns = fields.retyped(slices.DeleteFunc(remembered, func(c sqlColumn) bool { return fields.of(c) == nil }))
	}
	columns := fields.place(present.columns)
	retyped := fields.retyped(columns)
	if !slices.Equal(columns, retyped) && len(present.dependents) == 0 && (!repair || len(fields.misfits(columns)) > 0) {
		err := s.recreateSQLView(ctx, tx, s.createSQLView(r, fields, retyped, present.options, protected))
		if err == nil {
			return nil, s.rememberColumns(ctx, tx, r, retyped)
		}
		if code(err) != codeInUse && code(err) != codeDenied {
			return nil, err
		}
		present.dependents = []string{fmt.Sprintf("unknown objects or rights (%v)", err)}
	}
	columns = fields.supplement(columns)
	if !repair || !slices.Equal(columns, present.columns) {
		if err := s.yieldToReaders(ctx, tx, s.view); err != nil {
			return nil, err
		}
		if _, err := tx.Exec(ctx, s.createSQLView(r, fields, columns, present.options, protected)); err != nil {
			return nil, err
		}
	}
	for _, c := range fields.misfits(columns) {
		f, loss := fields.of(c), "NULL"
		if f.rounds && c.typ.element == sqlFloat {
			loss = "rounded"
		}
		warnings = append(warnings, fmt.Sprintf("column %s of %s.%s keeps the type %s and is %s where a value does not fit; column %s has all values, as %s. "+
			"The type changes within seconds after you drop what depends on the SQL view: %s",
			c.Name, s.client.cfg.Schema, s.view, c.typ, loss, fields.holder(columns, f).Name, f.typ, strings.Join(present.dependents, ", ")))
	}
	return warnings, s.rememberColumns(ctx, tx, r, columns)
}

// createSQLView returns the statement that creates or replaces the SQL view. Without a generation, it has no rows.
func (s *Store) createSQLView(r *record, fields shownFields, columns []sqlColumn, options []string, protected bool) string {
	list := []string{"t._id", "t._version", "t._doc AS document"}
	from := `(SELECT '' COLLATE "C" AS _id, 0::bigint AS _version, NULL::json AS _doc) AS t WHERE false`
	if r != nil {
		from = s.client.documents(r).sql()
	}
	if protected {
		from += " AND " + s.isGranted(r.table)
	}
	for _, c := range columns {
		value := c.typ.cast("NULL")
		if f := fields.of(c); f != nil {
			value = f.in(c.typ)
		}
		list = append(list, value+" AS "+quote(c.Name))
	}
	with := ""
	if len(options) > 0 { // a replacement removes those that it does not repeat
		with = " WITH (" + strings.Join(options, ", ") + ")"
	}
	return "CREATE OR REPLACE VIEW " + s.client.table(s.view) + with + " AS SELECT " + strings.Join(list, ", ") + " FROM " + from
}

// recreateSQLView drops the SQL view and creates it with the same owner, grants and comments. After an error, it is as
// it was, and the transaction can continue.
func (s *Store) recreateSQLView(ctx context.Context, tx *pgx.Conn, create string) error {
	if err := s.yieldToReaders(ctx, tx, s.view); err != nil {
		return err
	}
	if _, err := tx.Exec(ctx, `SAVEPOINT recreate`); err != nil {
		return err
	}
	err := func() error {
		name := s.client.table(s.view)
		restore, err := statements(ctx, tx, restoreSQLView, name)
		if err != nil {
			return err
		}
		if _, err := tx.Exec(ctx, `DROP VIEW `+name+`; `+create); err != nil {
			return err
		}
		revoke, err := statements(ctx, tx, revokeDefaults, name)
		if err != nil {
			return err
		}
		_, err = tx.Exec(ctx, strings.Join(append(revoke, restore...), "; "))
		return err
	}()
	if err != nil {
		_, undo := tx.Exec(ctx, `ROLLBACK TO recreate`)
		return errors.Join(err, undo)
	}
	return nil
}

// statements runs a query that selects statements or sentences.
func statements(ctx context.Context, from querier, query string, args ...any) ([]string, error) {
	rows, _ := from.Query(ctx, query, args...) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

const (
	// granteeSQL is the name of the role in a row g of aclexplode.
	granteeSQL = `CASE g.grantee WHEN 0 THEN 'PUBLIC' ELSE g.grantee::regrole::text END`
	// revokeDefaults selects the statements that remove the rights with which a view was created.
	revokeDefaults = `SELECT DISTINCT format('REVOKE ALL ON %s FROM %s', c.oid::regclass, ` + granteeSQL + `)
FROM pg_class c, aclexplode(coalesce(c.relacl, acldefault('r', c.relowner))) g WHERE c.oid = to_regclass($1)`
	// restoreSQLView selects the statements that give a view its present owner, grants and comments.
	restoreSQLView = `WITH v AS (SELECT oid, oid::regclass AS name, relowner, relacl FROM pg_class WHERE oid = to_regclass($1))
SELECT statement FROM (
  SELECT 1 AS step, format('ALTER VIEW %s OWNER TO %s', name, relowner::regrole) AS statement FROM v
  UNION ALL
  SELECT 2, format('GRANT %s %s ON %s TO %s %s', g.privilege_type, rights.columns, name, ` + granteeSQL + `,
    CASE WHEN g.is_grantable THEN 'WITH GRANT OPTION' END)
  FROM v, LATERAL (SELECT '' AS columns, coalesce(relacl, acldefault('r', relowner)) AS acl
    UNION ALL SELECT format('(%I)', attname), attacl FROM pg_attribute WHERE attrelid = v.oid AND cardinality(attacl) > 0) rights,
    aclexplode(rights.acl) g
  UNION ALL
  SELECT 3, CASE d.objsubid WHEN 0 THEN format('COMMENT ON VIEW %s IS %L', name, d.description)
    ELSE format('COMMENT ON COLUMN %s.%I IS %L', name, a.attname, d.description) END
  FROM v JOIN pg_description d ON d.classoid = 'pg_class'::regclass AND d.objoid = v.oid
    LEFT JOIN pg_attribute a ON a.attrelid = v.oid AND a.attnum = d.objsubid
) AS steps ORDER BY step`
)

// detachSQLView leaves the SQL view without rows if it reads one of the tables, so that they can be dropped.
func (s *Store) detachSQLView(ctx context.Context, tx *pgx.Conn, tables []string) error {
	present, err := s.readSQLView(ctx, tx)
	if err != nil || !slices.ContainsFunc(tables, present.reads) {
		return err
	}
	if err := s.yieldToReaders(ctx, tx, slices.Concat(tables, []string{s.view})...); err != nil {
		return err
	}
	_, err = tx.Exec(ctx, s.createSQLView(nil, shownFields{}, present.columns, present.options, false))
	return err
}
