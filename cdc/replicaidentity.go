package cdc

import (
	"cmp"
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

// identityProblem describes why the changes of a table cannot be followed by its key.
type identityProblem struct {
	code string // table-key or replica-identity
	what string
	fix  string
	// refused reports that the server refuses the application's UPDATE and DELETE of the table once it is published.
	refused bool
}

// tableIdentity is how the rows of a table, or of one of its partitions, are identified according to the catalog.
type tableIdentity struct {
	root       uint32 // the table that a publication lists
	name       tableName
	kind       string // pg_class.relkind
	isRoot     bool
	setting    string // pg_class.relreplident
	key        string // the columns of the primary key, quoted; "" without one
	constraint string // the name of the primary key
	deferrable bool   // the primary key is deferrable
	index      string // the columns of the replica identity index, quoted; "" without one
	covers     bool   // that index has the primary key's columns
	unique     string // without a primary key: the columns of a unique index that could be one, quoted; or ""
	nullable   bool   // a column of unique is nullable
	keySent    bool   // the publication sends all columns of the key
	idSent     bool   // the publication sends all columns of the replica identity that it has to send
}

// identityProblems returns what is wrong with the keys and replica identities of tables, by their OIDs. All partitions
// of a table are examined, because each has a replica identity of its own, and the server applies that one.
func identityProblems(ctx context.Context, conn *pgx.Conn, publication string, tables []uint32) (map[uint32]*identityProblem, error) {
	version, err := serverVersion(conn.PgConn())
	if err != nil {
		return nil, err
	}
	rows, _ := conn.Query(ctx, identityQuery(version), tables, publication) // ForEachRow returns the error
	problems := map[uint32]*identityProblem{}
	var t tableIdentity
	_, err = pgx.ForEachRow(rows, []any{
		&t.root, &t.name.Namespace, &t.name.Name, &t.kind, &t.isRoot, &t.setting, &t.key, &t.constraint, &t.deferrable, &t.index, &t.covers,
		&t.unique, &t.nullable, &t.keySent, &t.idSent,
	}, func() error {
		switch next, have := t.problem(), problems[t.root]; {
		case next == nil:
		case have == nil:
			problems[t.root] = next
		default: // the table's own problem comes first, those of its partitions follow
			if have.code == next.code {
				have.fix += " " + next.fix
			}
			have.refused = have.refused || next.refused
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read replica identities: %w", err)
	}
	return problems, nil
}

// identityQuery reads a tableIdentity for each of the tables $1 and each of their partitions that has rows. $2 is the
// publication.
//
// The server uses an index as replica identity only if it is valid, unique, immediate and not partial, whatever
// pg_class.relreplident is. It refuses updates, too, if the publication does not send all columns of the replica
// identity. Before version 18 that does not apply to generated columns.
func identityQuery(version int) string {
	published, join, wholeRow := `a.attgenerated = ''`, ``, ``
	if version >= 150000 {
		listed := `(SELECT ra.attnum FROM pg_attribute ra WHERE ra.attrelid = t.root AND ra.attname = a.attname) = ANY(pr.prattrs::int2[])`
		published = `(a.attgenerated = '' AND (pr.prattrs IS NULL OR ` + listed + `))`
		join = `LEFT JOIN pg_publication p ON p.pubname = $2 LEFT JOIN pg_publication_rel pr ON pr.prpubid = p.oid AND pr.prrelid = t.root`
		wholeRow = ` AND NOT (c.relreplident = 'f' AND pr.prattrs IS NOT NULL)`
		if version >= 180000 {
			published = `CASE WHEN pr.prattrs IS NOT NULL THEN ` + listed + ` AND a.attgenerated <> 'v'
			                  WHEN a.attgenerated = 's' THEN coalesce(p.pubgencols = 's', false) ELSE a.attgenerated = '' END`
		}
	}
	required := published
	if version < 180000 {
		required = `(a.attgenerated <> '' OR ` + published + `)`
	}
	index := func(which string) string {
		return `LEFT JOIN LATERAL (
			SELECT i.indimmediate, k.columns, x.relname::text AS name,
			       EXISTS (SELECT FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attnum = ANY(k.columns) AND NOT a.attnotnull) AS nullable,
			       (SELECT string_agg(quote_ident(a.attname), ', ' ORDER BY array_position(k.columns, a.attnum))
			          FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attnum = ANY(k.columns)) AS names
			  FROM pg_index i JOIN pg_class x ON x.oid = i.indexrelid,
			       LATERAL (SELECT (i.indkey::int2[])[0:i.indnkeyatts - 1] AS columns) k
			 WHERE i.indrelid = c.oid AND ` + which + ` LIMIT 1)`
	}
	return withPartitions + `
		SELECT t.root, n.nspname, c.relname, c.relkind::text, c.oid = t.root, c.relreplident::text, coalesce(pk.names, ''), coalesce(pk.name, ''),
		       coalesce(NOT pk.indimmediate, false), coalesce(ri.names, ''), coalesce(pk.columns <@ ri.columns, true),
		       coalesce(uq.names, ''), coalesce(uq.nullable, false),
		       NOT EXISTS (SELECT FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attnum = ANY(coalesce(pk.columns, ri.columns)) AND NOT ` + published + `),
		       NOT EXISTS (SELECT FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped AND NOT ` + required + `
		                      AND CASE c.relreplident WHEN 'f' THEN true WHEN 'd' THEN a.attnum = ANY(pk.columns) ELSE a.attnum = ANY(ri.columns) END)` + wholeRow + `
		  FROM partitions t
		  JOIN pg_class c ON c.oid = t.relid AND (c.relkind = 'r' OR c.relkind = 'p' AND c.oid = t.root)
		  JOIN pg_namespace n ON n.oid = c.relnamespace
		  ` + index(`i.indisprimary`) + ` pk ON true
		  ` + index(`i.indisreplident AND i.indisvalid AND i.indisunique AND i.indimmediate AND i.indpred IS NULL`) + ` ri ON true
		  ` + index(`pk.name IS NULL AND i.indisvalid AND i.indisunique AND i.indimmediate AND i.indpred IS NULL AND i.indexprs IS NULL
		             ORDER BY nullable, i.indnkeyatts, x.relname`) + ` uq ON true
		  ` + join + `
		 WHERE $2::text IS NOT NULL
		 ORDER BY t.root, c.oid <> t.root, n.nspname, c.relname`
}

// problem returns the most important thing that is wrong, or nil.
func (t *tableIdentity) problem() *identityProblem {
	table := t.name.sql()
	p := &identityProblem{code: "replica-identity", refused: t.refused(), fix: fmt.Sprintf("ALTER TABLE %s REPLICA IDENTITY DEFAULT;", table)}
	if t.key == "" || t.deferrable {
		p.fix = fmt.Sprintf("ALTER TABLE %s REPLICA IDENTITY FULL;", table)
	}
	const refused = ": the server refuses updates and deletes of a published table like that"
	switch {
	case t.isRoot && (t.key == "" && t.index == "" || !t.keySent):
		p.code = "table-key"
		p.what = fmt.Sprintf("%s has no primary key among its captured columns, and no replica identity index: its rows cannot be told apart", t.name)
		p.fix = fmt.Sprintf("ALTER TABLE %s ADD PRIMARY KEY (%s);", table, cmp.Or(t.unique, "…"))
		if t.nullable {
			p.fix += " -- these columns then refuse null"
		}
	case t.isRoot && t.deferrable && t.kind == "p":
		p.code = "table-key"
		p.what = fmt.Sprintf("the primary key of %s is deferrable: two rows can have the same key within a transaction, and the server does not use it as replica identity", t.name)
		p.fix = fmt.Sprintf("ALTER TABLE %[1]s DROP CONSTRAINT %[2]s, ADD CONSTRAINT %[2]s PRIMARY KEY (%[3]s);", table, quoteIdentifier(t.constraint), t.key)
	case t.isRoot && t.deferrable && t.setting != "f":
		p.code = "table-key"
		p.what = fmt.Sprintf("the primary key of %s is deferrable: the server does not use it as replica identity, and two rows can have the same key within a transaction", t.name)
	case t.setting == "n":
		p.what = fmt.Sprintf("%s has replica identity nothing%s", t.name, refused)
	case t.setting == "i" && t.index == "":
		p.what = fmt.Sprintf("the replica identity index of %s does not exist any more%s", t.name, refused)
	case t.setting == "i" && !t.covers:
		p.what = fmt.Sprintf("the replica identity index of %s does not have the primary key's columns: deleted rows could not be found by key", t.name)
	case p.refused && !t.idSent:
		p.what = fmt.Sprintf("the publication does not send all columns of the replica identity of %s, such as a generated column%s", t.name, refused)
	case p.refused:
		p.what = fmt.Sprintf("%s has no replica identity%s", t.name, refused)
	default:
		return nil
	}
	return p
}

// refused reports whether the server refuses updates and deletes of the table once it is published. A partitioned table
// has no rows of its own, so that only the replica identities of its partitions count.
func (t *tableIdentity) refused() bool {
	if t.kind == "p" {
		return false
	}
	switch t.setting {
	case "f":
		return !t.idSent
	case "d":
		return t.key == "" || t.deferrable || !t.idSent
	case "i":
		return t.index == "" || !t.idSent
	}
	return true
}

// Uncapturable returns, by OID, why tables cannot be captured: their rows cannot be told apart, or the server would
// refuse their application's updates and deletes. Each reason ends with its fix.
func Uncapturable(ctx context.Context, conn *pgx.Conn, tables []*row.Schema) (map[uint32]string, error) {
	var oids []uint32
	for _, s := range tables {
		oids = append(oids, s.OID)
	}
	problems, err := identityProblems(ctx, conn, "", oids)
	if err != nil {
		return nil, err
	}
	reasons := map[uint32]string{}
	for oid, p := range problems {
		reasons[oid] = p.what + "; fix: " + p.fix
	}
	return reasons, nil
}
