package cdc

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
)

// copyQuery returns the excluded columns of copies. A table is a copy if it has all columns, by name and type, of a
// table in which an entry matches. It stays one when either table changes.
//
// $1 to $3 are the entries, tables and numbers of the original columns, and $4 to $6 those of earlier copies. Only the
// tables in $7 are read, and originals with the same columns are compared once. $8 has the originals' names.
const copyQuery = `
	WITH namesake AS (
	        SELECT attrelid, attnum FROM pg_attribute WHERE attrelid = ANY($7::oid[]) AND attname = ANY($8::name[]) AND attnum > 0
	        EXCEPT SELECT * FROM unnest($2::oid[], $3::int2[])),
	     candidate AS MATERIALIZED (
	        SELECT a.attrelid, a.attnum, a.attname, (` + columnsOfTable + `) AS columns FROM namesake JOIN pg_attribute a USING (attrelid, attnum)),
	     original AS MATERIALIZED (
	        SELECT min(o.id) AS id, a.attname, s.columns
	          FROM unnest($1::text[], $2::oid[], $3::int2[]) AS o(id, relid, number)
	          JOIN pg_attribute a ON a.attrelid = o.relid AND a.attnum = o.number, LATERAL (` + columnsOfTable + `) s
	         WHERE EXISTS (SELECT FROM candidate) GROUP BY 2, 3),
	     copied AS (
	        SELECT o.id, c.attrelid AS relid, c.attnum AS number FROM candidate c JOIN original o ON o.attname = c.attname AND o.columns <@ c.columns
	         UNION SELECT * FROM unnest($4::text[], $5::oid[], $6::int2[]) AS e(id, relid, number) WHERE e.relid = ANY($7::oid[]))
	SELECT m.id, m.relid, a.attnum, a.attname::text, n.nspname::text, c.relname::text, c.relispartition, true
	  FROM copied m JOIN pg_attribute a ON a.attrelid = m.relid AND a.attnum = m.number AND NOT a.attisdropped
	  JOIN pg_class c ON c.oid = m.relid JOIN pg_namespace n ON n.oid = c.relnamespace
	 ORDER BY 1, 2, 3`

// columnsOfTable returns the types and names of all columns of the table that has the column a. A type counts by its
// name without the schema, because each tenant has its own enums and domains.
const columnsOfTable = `
	SELECT array_agg((SELECT quote_ident(t.typname) FROM pg_type t WHERE t.oid = b.atttypid) || ' ' || b.attname ORDER BY b.attname) AS columns
	  FROM pg_attribute b
	 WHERE b.attrelid = a.attrelid AND b.attnum > 0 AND NOT b.attisdropped`

// captureCopy is the hint on how to capture the excluded column of a copy.
const captureCopy = "to capture the column, name its table in source.tables and restart the daemon"

// findCopies returns the columns of the tables in oids that are copies of the originals, and not originals themselves.
func findCopies(ctx context.Context, conn *pgx.Conn, originals []match, earlier columnArrays, oids []uint32) ([]match, error) {
	type column struct {
		table  uint32
		number int16
	}
	isOriginal := map[column]bool{}
	var names []string
	var roots columnArrays // a partition has the columns of its root
	for _, m := range originals {
		if isOriginal[column{m.Table, m.Number}] = true; !m.IsPartition {
			roots.add(m.Entry, m.Table, m.Number)
			names = appendNew(names, m.Name)
		}
	}
	if len(oids) == 0 || len(roots.entries)+len(earlier.entries) == 0 {
		return nil, nil
	}
	copies, err := queryMatches(ctx, conn, copyQuery, roots.entries, roots.tables, roots.numbers, earlier.entries, earlier.tables, earlier.numbers, oids, names)
	return slices.DeleteFunc(copies, func(m match) bool { return isOriginal[column{m.Table, m.Number}] }), err
}

// inheritCopies moves the copies of a removed entry to the configured entry that matches the same column. They thus
// stay excluded when an entry is corrected after a rename. It updates the stored copies, and returns the found ones.
func (s *columnState) inheritCopies(found, matches []match, configured map[string]bool) (copies []match) {
	entryOf := func(m match) string {
		for _, o := range matches {
			if configured[o.Entry] && o.Table == m.Table && o.Number == m.Number {
				return o.Entry
			}
		}
		return ""
	}
	heirs := map[string]string{}
	for _, m := range matches {
		if !configured[m.Entry] && heirs[m.Entry] == "" {
			heirs[m.Entry] = entryOf(m)
		}
	}
	for removed, heir := range heirs {
		for _, c := range slices.Clone(s.Excluded[removed]) {
			if c.Copy && heir != "" {
				s.record(match{Entry: removed, Table: c.Table, Number: c.Number}, false)
				for _, name := range c.Names {
					s.record(match{Entry: heir, Table: c.Table, Number: c.Number, Name: name, Copy: true}, true)
				}
			}
		}
	}
	for _, m := range found {
		if heir := heirs[m.Entry]; heir != "" && entryOf(m) == "" {
			m.Entry = heir
		}
		copies = appendNew(copies, m)
	}
	return copies
}

// namedTables returns the table names and patterns as the user wrote them.
func (c Config) namedTables() ([]tableName, error) {
	if c.NamedTables != nil {
		return parseTables(c.NamedTables)
	}
	return parseTables(c.Tables)
}

// describeCopy returns a message that explains why the column of a copy is excluded.
func describeCopy(m match) string {
	return fmt.Sprintf("%s is excluded like %s, because its table looks like a copy of that one", m.column(), m.Entry)
}

// keylessCopies returns, by OID, an explanation for each copy that cannot be captured because a key column is excluded.
func keylessCopies(ctx context.Context, conn *pgx.Conn, cfg Config, oids []uint32) (map[uint32]string, error) {
	x, err := loadExclusions(ctx, conn, cfg, oids)
	if err != nil || len(x.copies) == 0 {
		return nil, err
	}
	var copied []uint32
	for _, m := range x.copies {
		copied = append(copied, m.Table)
	}
	definitions, err := loadDefinitions(ctx, conn, cfg.Publication, copied)
	if err != nil {
		return nil, err
	}
	reasons := map[uint32]string{}
	for _, m := range x.copies {
		if s := definitions[m.Table]; s != nil && slices.ContainsFunc(s.Key, func(i int) bool { return s.Columns[i].Number == m.Number }) {
			reasons[m.Table] = describeCopy(m) + ", and it is part of the table's key"
		}
	}
	return reasons, nil
}
