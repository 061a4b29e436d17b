package cdc

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

// omission is a table that a pattern includes and that cannot be captured.
type omission struct {
	table catalogRelation
	what  string // why
	fix   string // SQL

	ofRole bool // a role with more privileges could capture it
}

// selectTables resolves names and patterns. It returns each table once, in the order of the names. A pattern leaves out
// the tables that cannot be captured, unless they are named as well. Otherwise a table that an application adds to its
// schema could keep the daemon from starting.
func (all catalogRelations) selectTables(ctx context.Context, conn *pgx.Conn, cfg Config, names []tableName) (catalogRelations, error) {
	found, err := all.find(names)
	if err != nil {
		return nil, err
	}
	omitted, err := omissions(ctx, conn, cfg, found.onlyByPattern(names))
	if err != nil {
		return nil, err
	}
	var reasons []error
	for _, o := range omitted {
		reasons = append(reasons, errors.New(o.what))
	}
	found = slices.DeleteFunc(found, func(r catalogRelation) bool {
		return slices.ContainsFunc(omitted, func(o omission) bool { return o.table.oid == r.oid })
	})
	if len(found) == 0 && len(names) > 0 {
		return nil, fmt.Errorf("no table can be captured: %w", errors.Join(reasons...))
	}
	return found, nil
}

// onlyByPattern returns the relations that only a pattern in names includes.
func (all catalogRelations) onlyByPattern(names []tableName) (rest catalogRelations) {
	for _, r := range all {
		if !slices.Contains(names, r.name) {
			rest = append(rest, r)
		}
	}
	return rest
}

// omissions returns the tables that cannot be captured, each with one reason.
func omissions(ctx context.Context, conn *pgx.Conn, cfg Config, tables catalogRelations) (omitted []omission, err error) {
	if len(tables) == 0 {
		return nil, nil
	}
	identities, err := identityProblems(ctx, conn, cfg.Publication, oidsOf(tables))
	if err != nil {
		return nil, err
	}
	rights, err := readRights(ctx, conn, tables)
	if err != nil {
		return nil, err
	}
	p, err := readPublication(ctx, conn, cfg.Publication)
	if err != nil {
		return nil, err
	}
	if tables, err = withColumnLists(ctx, conn, cfg, tables); err != nil {
		return nil, err
	}
	keyless, err := keylessCopies(ctx, conn, cfg, oidsOf(tables))
	if err != nil {
		return nil, err
	}
	secret, err := secretKeys(ctx, conn, cfg, p, oidsOf(tables))
	if err != nil {
		return nil, err
	}
	for _, r := range tables {
		what, fix := rights[r.oid].problem(r)
		if why := secret[r.oid]; why != "" {
			what, fix = why, reviewKey
		}
		if why := keyless[r.oid]; why != "" {
			what, fix = why, fmt.Sprintf("-- give %s another key; or, %s", r.name, captureCopy)
		}
		if identity := identities[r.oid]; identity != nil {
			what, fix = identity.what, identity.fix
		}
		if what == "" && p != nil && !slices.Contains(p.tables, r.oid) && !(cfg.CreatePublication && p.ownedByUs && rights[r.oid].owner) {
			what = fmt.Sprintf("publication %s does not have %s, and may not be changed by this role", cfg.Publication, r.name)
			fix = publicationSQL(cfg.Publication, p, catalogRelations{r}) + ";"
		}
		if what != "" {
			omitted = append(omitted, omission{r, what, fix, keyless[r.oid]+secret[r.oid] == "" && identities[r.oid] == nil})
		}
	}
	return omitted, nil
}

const reviewKey = "-- if the column is no secret, add it to source.reviewed_columns"

// secretKeyProblem returns "" unless a table has a SecretKey.
func (c Config) secretKeyProblem(s *row.Schema) string {
	if c.SecretKey == nil || c.SecretKey(s) == "" {
		return ""
	}
	return s.QualifiedName() + "." + c.SecretKey(s) + " looks like a secret, and as a key it would be in every event"
}

// secretKeys returns, by OID, the problems of unpublished tables whose key has a secret column. p may be nil.
func secretKeys(ctx context.Context, conn *pgx.Conn, cfg Config, p *publication, oids []uint32) (map[uint32]string, error) {
	if oids = slices.DeleteFunc(oids, func(oid uint32) bool { return p != nil && slices.Contains(p.tables, oid) }); cfg.SecretKey == nil || len(oids) == 0 {
		return nil, nil
	}
	definitions, err := loadDefinitions(ctx, conn, cfg.Publication, oids)
	problems := map[uint32]string{}
	for oid, s := range definitions {
		problems[oid] = cfg.secretKeyProblem(s)
	}
	return problems, err
}

// tableRights are the rights of the connection's role.
type tableRights struct {
	role     string
	usage    bool // of the schema
	selects  bool
	owner    bool
	filtered bool // row-level security hides rows
}

// problem returns why the rows of a table cannot be copied, and the SQL that permits it; "" when they can.
func (t tableRights) problem(r catalogRelation) (what, fix string) {
	role := quoteIdentifier(t.role)
	var grants []string
	if !t.usage {
		grants = append(grants, fmt.Sprintf("GRANT USAGE ON SCHEMA %s TO %s;", quoteIdentifier(r.name.Namespace), role))
	}
	if !t.selects {
		grants = append(grants, fmt.Sprintf("GRANT SELECT ON TABLE %s TO %s;", r.name.sql(), role))
	}
	switch {
	case len(grants) > 0:
		return fmt.Sprintf("role %q may not read %s", t.role, r.name), strings.Join(grants, " ")
	case t.filtered:
		return fmt.Sprintf("row-level security hides rows of %s from role %q", r.name, t.role), fmt.Sprintf("ALTER ROLE %s BYPASSRLS;", role)
	}
	return "", ""
}

func readRights(ctx context.Context, conn *pgx.Conn, tables catalogRelations) (map[uint32]tableRights, error) {
	rows, _ := conn.Query(ctx, `
		SELECT c.oid, current_user::text, has_schema_privilege(c.relnamespace, 'USAGE'), has_table_privilege(c.oid, 'SELECT'),
		       pg_has_role(c.relowner, 'USAGE'), row_security_active(c.oid)
		  FROM pg_class c WHERE c.oid = ANY($1::oid[])`, oidsOf(tables)) // ForEachRow returns the error
	rights := map[uint32]tableRights{}
	var oid uint32
	var t tableRights
	_, err := pgx.ForEachRow(rows, []any{&oid, &t.role, &t.usage, &t.selects, &t.owner, &t.filtered}, func() error {
		rights[oid] = t
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read rights: %w", err)
	}
	return rights, nil
}
