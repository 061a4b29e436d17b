package cdc

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
)

// LoadCatalog returns the definitions of tables as the stream describes them: the columns in the order in which they
// are sent, without generated ones, with keys and types. The names have the form of Config.Tables. Each table is
// returned once, in the order of the names; the tables of a pattern are sorted by name. Every name without a table is
// an error, with the nearest name that exists; all such errors are returned together.
//
// A publication may leave out columns; LoadCaptured takes that into account. A pattern includes tables that cannot be
// captured, such as those without a key; see Uncapturable.
func LoadCatalog(ctx context.Context, conn *pgx.Conn, tables []string) ([]*row.Schema, error) {
	return LoadConfigured(ctx, conn, Config{Tables: tables})
}

// LoadConfigured is like LoadCatalog for Config.Tables, and leaves out the withheld columns. Unlike LoadCaptured, it does
// not depend on the rights of the connection's role.
func LoadConfigured(ctx context.Context, conn *pgx.Conn, cfg Config) ([]*row.Schema, error) {
	return loadTables(ctx, conn, cfg, cfg.Tables, func(_ context.Context, all catalogRelations, names []tableName) (catalogRelations, error) {
		return all.find(names)
	})
}

// LoadCaptured is like LoadCatalog, but returns only the columns that the publication of cfg sends. A table that is not
// published has all its columns. LoadCaptured leaves out the withheld columns, and the tables of a pattern that cannot
// be captured. Without Config.CreatePublication, a pattern also leaves out unpublished tables.
func LoadCaptured(ctx context.Context, conn *pgx.Conn, cfg Config, tables []string) ([]*row.Schema, error) {
	return loadTables(ctx, conn, cfg, tables, func(ctx context.Context, all catalogRelations, names []tableName) (catalogRelations, error) {
		return all.selectTables(ctx, conn, cfg, names)
	})
}

// loadTables describes the tables that resolve finds for the names.
func loadTables(ctx context.Context, conn *pgx.Conn, cfg Config, tables []string, resolve func(context.Context, catalogRelations, []tableName) (catalogRelations, error)) ([]*row.Schema, error) {
	names, err := parseTables(tables)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, catalogTimeout)
	defer cancel()
	relations, err := listRelations(ctx, conn)
	if err != nil {
		return nil, err
	}
	found, err := resolve(ctx, relations, names)
	if err != nil {
		return nil, err
	}
	definitions, err := capturedDefinitions(ctx, conn, cfg, oidsOf(found))
	if err != nil {
		return nil, err
	}
	schemas := make([]*row.Schema, 0, len(found))
	for _, rel := range found {
		if d := definitions[rel.oid]; d != nil {
			schemas = append(schemas, d)
		}
	}
	return schemas, nil
}

// catalogRelation is a relation that a name in the configuration can refer to.
type catalogRelation struct {
	oid         uint32
	name        tableName
	kind        string // pg_class.relkind
	persistence string // pg_class.relpersistence
	isPartition bool
	columnList  string // for the publication, in parentheses after a space; set by withColumnLists
}

// capturable reports whether a pattern includes the relation. Only permanent tables that are not partitions can be
// published as tables of their own.
func (r catalogRelation) capturable() bool {
	return (r.kind == "r" || r.kind == "p") && r.persistence == "p" && !r.isPartition
}

// catalogRelations are the relations of the database outside of the system's schemas, ordered by name.
type catalogRelations []catalogRelation

func listRelations(ctx context.Context, conn *pgx.Conn) (catalogRelations, error) {
	rows, _ := conn.Query(ctx, `
		SELECT c.oid, n.nspname, c.relname, c.relkind::text, c.relpersistence::text, c.relispartition
		  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		 WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f')
		   AND n.nspname NOT IN ('pg_catalog', 'information_schema') AND n.nspname NOT LIKE 'pg\_toast%' AND n.nspname NOT LIKE 'pg\_temp%'
		 ORDER BY n.nspname COLLATE "C", c.relname COLLATE "C"`) // CollectRows returns the error
	all, err := pgx.CollectRows(rows, func(r pgx.CollectableRow) (c catalogRelation, err error) {
		err = r.Scan(&c.oid, &c.name.Namespace, &c.name.Name, &c.kind, &c.persistence, &c.isPartition)
		return c, err
	})
	if err != nil {
		return nil, fmt.Errorf("list tables: %w", err)
	}
	return all, nil
}

// lookup returns the relation with that name.
func (all catalogRelations) lookup(name tableName) (catalogRelation, bool) {
	i := slices.IndexFunc(all, func(r catalogRelation) bool { return r.name == name })
	if i < 0 {
		return catalogRelation{}, false
	}
	return all[i], true
}

// matches returns the relations that a pattern includes.
func (all catalogRelations) matches(pattern tableName) (found catalogRelations) {
	for _, r := range all {
		if pattern.includes(r.name.Namespace, r.name.Name) && r.capturable() {
			found = append(found, r)
		}
	}
	return found
}

// schemasShown is how many schemas an error names.
const schemasShown = 10

// missing returns the error for a name that no relation has, with the name that may have been meant.
func (all catalogRelations) missing(name tableName) error {
	if name.isEventStore() {
		return errors.New("table lanternist.events does not exist: the event store is not installed in this database")
	}
	if name.isPattern() && name.Name != "*" {
		return fmt.Errorf("no schema like %s has a table %s that can be captured", name.Namespace, name.Name)
	}
	if name.isPattern() {
		return all.missingSchema(name.Namespace)
	}
	var names []string
	for _, r := range all {
		names = append(names, r.name.String())
	}
	if near, ok := tablename.Nearest(name.String(), names); ok {
		return fmt.Errorf(`table %s does not exist (did you mean "%s"?)`, name, near)
	}
	return fmt.Errorf("table %s does not exist", name)
}

// missingSchema returns the error for a schema without tables that can be captured, with the schemas that have some.
func (all catalogRelations) missingSchema(schema string) error {
	var others []string
	for _, r := range all {
		if r.capturable() && !slices.Contains(others, r.name.Namespace) {
			others = append(others, r.name.Namespace)
		}
	}
	if len(others) == 0 {
		return fmt.Errorf("schema %s has no tables that can be captured; nor has any other schema of the database", schema)
	}
	list := strings.Join(others[:min(schemasShown, len(others))], ", ")
	if more := len(others) - schemasShown; more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return fmt.Errorf("schema %s has no tables that can be captured%s; schemas that have some: %s", schema, diag.Suggestion(schema, others), list)
}

// find resolves names and patterns, each relation once. It reports everything that cannot be found.
func (all catalogRelations) find(names []tableName) (catalogRelations, error) {
	var found catalogRelations
	var errs []error
	seen := map[uint32]bool{}
	for _, name := range names {
		var these catalogRelations
		if name.isPattern() {
			these = all.matches(name)
		} else if r, ok := all.lookup(name); ok {
			these = catalogRelations{r}
		}
		if len(these) == 0 {
			errs = append(errs, all.missing(name))
		}
		for _, r := range these {
			if !seen[r.oid] {
				seen[r.oid] = true
				found = append(found, r)
			}
		}
	}
	return found, errors.Join(errs...)
}

func oidsOf(relations catalogRelations) []uint32 {
	oids := make([]uint32, len(relations))
	for i, r := range relations {
		oids[i] = r.oid
	}
	return oids
}

// loadDefinitions returns the definitions of tables by OID. Tables that do not exist, or whose columns are all
// unpublished, are left out.
func loadDefinitions(ctx context.Context, conn *pgx.Conn, publication string, oids []uint32) (map[uint32]*row.Schema, error) {
	version, err := serverVersion(conn.PgConn())
	if err != nil {
		return nil, err
	}
	rows, _ := conn.Query(ctx, columnsQuery(version), oids, publication) // ForEachRow returns the error
	schemas := map[uint32]*row.Schema{}
	keys := map[uint32][]int16{}
	var types []uint32
	var collation uint32
	collated := map[uint32][]uint32{} // the collations of each table's columns
	var s row.Schema
	var identity string
	var key []int16
	var c row.Column
	var sent, generated bool
	targets := []any{
		&s.OID, &s.Namespace, &s.Name, &identity, &s.Partitioned, &s.Width, &key,
		&c.Number, &c.Name, &c.Type.OID, &c.Type.Mod, &collation, &c.NotNull, &c.Missing, &sent, &generated,
	}
	_, err = pgx.ForEachRow(rows, targets, func() error {
		table := schemas[s.OID]
		if table == nil {
			table = &row.Schema{OID: s.OID, Namespace: s.Namespace, Name: s.Name, Identity: identity[0], Partitioned: s.Partitioned, Width: s.Width}
			schemas[s.OID], keys[s.OID] = table, slices.Clone(key)
		}
		if !sent {
			table.Unsent = append(table.Unsent, row.Unsent{Name: c.Name, Generated: generated})
			return nil
		}
		table.Columns = append(table.Columns, c)
		types, collated[s.OID] = append(types, c.Type.OID), append(collated[s.OID], collation)
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read columns: %w", err)
	}
	if err := loadMissing(ctx, conn, schemas); err != nil {
		return nil, err
	}
	known, err := loadTypes(ctx, conn, types)
	if err != nil {
		return nil, err
	}
	used := slices.Concat(slices.Collect(maps.Values(collated))...)
	slices.Sort(used)
	collations, err := loadCollations(ctx, conn, slices.Compact(used))
	if err != nil {
		return nil, err
	}
	for oid, table := range schemas {
		if len(table.Columns) == 0 {
			delete(schemas, oid)
			continue
		}
		for i := range table.Columns {
			t := &table.Columns[i].Type
			*t = known.column(t.OID, t.Mod)
			collations.set(t, collations.byOID[collated[oid][i]])
		}
		table.Key = indexesOf(keys[oid], table.Columns)
	}
	return schemas, nil
}

// columnsQuery returns the query that reads the columns of tables $1, and whether publication $2 sends them. It also
// reads the primary key of each table, or else its replica identity index.
func columnsQuery(version int) string {
	published := `a.attgenerated = ''`
	join, notNull := ``, `a.attnotnull`
	if version >= 150000 {
		published += ` AND (pr.prattrs IS NULL OR a.attnum = ANY(pr.prattrs::int2[]))`
		join = `LEFT JOIN pg_publication p ON p.pubname = $2
		        LEFT JOIN pg_publication_rel pr ON pr.prpubid = p.oid AND pr.prrelid = c.oid`
	}
	if version >= 180000 {
		published = `CASE WHEN pr.prattrs IS NOT NULL THEN a.attnum = ANY(pr.prattrs::int2[]) AND a.attgenerated <> 'v'
		                  WHEN a.attgenerated = 's' THEN coalesce(p.pubgencols = 's', false)
		                  ELSE a.attgenerated = '' END`
		// A column with NOT NULL … NOT VALID can still have nulls in existing rows.
		notNull += ` AND (SELECT count(*) = 0 FROM pg_constraint
		                   WHERE conrelid = c.oid AND contype = 'n' AND NOT convalidated AND conkey[1] = a.attnum)`
	}
	return `
		SELECT c.oid, n.nspname, c.relname, c.relreplident::text, c.relkind = 'p', c.relnatts,
		       (SELECT array_agg(k.number ORDER BY k.place)
		          FROM unnest(i.indkey::int2[]) WITH ORDINALITY AS k(number, place) WHERE k.place <= i.indnkeyatts),
		       a.attnum, a.attname, a.atttypid, a.atttypmod, a.attcollation, ` + notNull + `,
		       CASE WHEN a.atthasmissing THEN array_to_string(a.attmissingval, '') END,
		       (` + published + `), a.attgenerated <> ''
		  FROM pg_class c
		  JOIN pg_namespace n ON n.oid = c.relnamespace
		  JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
		  LEFT JOIN LATERAL (
		       SELECT indkey, indnkeyatts FROM pg_index
		        WHERE indrelid = c.oid AND (indisprimary OR indisreplident)
		        ORDER BY indisprimary DESC LIMIT 1) i ON true
		  ` + join + `
		 WHERE c.oid = ANY($1::oid[]) AND $2::text IS NOT NULL
		 ORDER BY c.oid, a.attnum`
}

// indexesOf returns the index in columns of each attribute number of the key, or nil if one is not there.
func indexesOf(key []int16, columns []row.Column) []int {
	var indexes []int
	for _, k := range key {
		i := slices.IndexFunc(columns, func(c row.Column) bool { return c.Number == k })
		if i < 0 {
			return nil
		}
		indexes = append(indexes, i)
	}
	return indexes
}

// quotedColumns returns the table's columns for a SELECT list.
func quotedColumns(s *row.Schema, columns []int) string {
	var names []string
	for _, i := range columns {
		names = append(names, quoteIdentifier(s.Columns[i].Name))
	}
	return strings.Join(names, ", ")
}
