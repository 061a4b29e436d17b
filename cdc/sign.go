package cdc

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"
)

// Sign summarizes the rows of the catalog on which the Shape of a table depends. A SignReader finds out whether they
// have changed, at a small part of the cost of reading the Shape. A Sign is immutable.
type Sign struct {
	tables []uint32 // the table, and those of its partitions that are partitioned
	enums  []uint32
	sum    int64
}

// Signs is the result of one query of signs.
type Signs struct {
	Moment
	publication   int64
	tables, enums map[uint32]int64
}

// Unchanged reports whether the catalog still had one of the signs that were queried.
func (s *Signs) Unchanged(sign *Sign) bool { return s.sumOf(sign) == sign.sum }

func (s *Signs) sumOf(sign *Sign) int64 {
	sum := s.publication
	for _, oid := range sign.tables {
		sum += s.tables[oid]
	}
	for _, oid := range sign.enums {
		sum += s.enums[oid]
	}
	return sum
}

// signQuery returns the query of a Moment, and of hashes of the publication $1, the tables $2 and the enums $3. It reads
// only catalogs, by their indexes, and so locks no other table. Each row that it reads must be among shapeRows.
func signQuery(version int) string {
	bySchema := ""
	if version >= 150000 {
		bySchema = `(SELECT sum(p.oid::int4) FROM pg_publication_namespace p WHERE p.pnnspid = c.relnamespace),`
	}
	return `SELECT ` + momentColumns + `,
	coalesce((SELECT hashtextextended(concat(oid, pubinsert, pubupdate, pubdelete, pubtruncate, pubviaroot), 0)
	            FROM pg_publication WHERE pubname = $1), 0),
	ARRAY(SELECT coalesce((SELECT hashtextextended(ROW(c.xmin, c.relfilenode,
	        (SELECT n.nspname FROM pg_namespace n WHERE n.oid = c.relnamespace),
	        (SELECT sum(hashtext(a.xmin::text)) FROM pg_attribute a WHERE a.attrelid = o AND a.attnum > 0),
	        (SELECT sum(hashtext(i.xmin::text)) FROM pg_index i WHERE i.indrelid = o AND (i.indisprimary OR i.indisreplident)),
	        (SELECT sum(p.oid::int4) FROM pg_publication_rel p WHERE p.prrelid = o), ` + bySchema + `
	        CASE c.relkind WHEN 'p' THEN
	          (SELECT sum(hashtext(concat_ws(' ', i.inhrelid, i.xmin, (SELECT p.xmin FROM pg_class p WHERE p.oid = i.inhrelid))))
	             FROM pg_inherits i WHERE i.inhparent = o)
	        END)::text, 0) FROM pg_class c WHERE c.oid = o), 0) FROM unnest($2::oid[]) o),
	ARRAY(SELECT (SELECT coalesce(sum(hashtext(e.xmin::text)), 0) FROM pg_enum e WHERE e.enumtypid = o) FROM unnest($3::oid[]) o)
	FROM pg_current_snapshot() AS s`
}

// querySigns reads the present state of the rows that signs summarize.
func querySigns(ctx context.Context, conn *pgx.Conn, publication string, signs []*Sign) (*Signs, error) {
	version, err := serverVersion(conn.PgConn())
	if err != nil {
		return nil, err
	}
	s := &Signs{tables: map[uint32]int64{}, enums: map[uint32]int64{}}
	for _, sign := range signs {
		for _, oid := range sign.tables {
			s.tables[oid] = 0
		}
		for _, oid := range sign.enums {
			s.enums[oid] = 0
		}
	}
	tables, enums := slices.Collect(maps.Keys(s.tables)), slices.Collect(maps.Keys(s.enums))
	var ofTables, ofEnums []int64
	targets := append(s.targets(), &s.publication, &ofTables, &ofEnums)
	if err := conn.QueryRow(ctx, signQuery(version), publication, tables, enums).Scan(targets...); err != nil {
		return nil, fmt.Errorf("read the signs of tables: %w", err)
	}
	for i, oid := range tables {
		s.tables[oid] = ofTables[i]
	}
	for i, oid := range enums {
		s.enums[oid] = ofEnums[i]
	}
	return s, nil
}

// loadSigns returns the signs of tables, by OID. It runs in the transaction that has read their shapes.
func loadSigns(ctx context.Context, conn *pgx.Conn, publication string, shapes map[uint32]*Shape) (map[uint32]*Sign, error) {
	enumOf, err := enumsOfLabels(ctx, conn)
	if err != nil {
		return nil, err
	}
	signs := make(map[uint32]*Sign, len(shapes))
	for oid, shape := range shapes {
		sign := &Sign{tables: []uint32{oid}}
		for partition := range shape.Attachments {
			if _, leaf := shape.Partitions[partition]; !leaf {
				sign.tables = append(sign.tables, partition)
			}
		}
		for label := range shape.Labels {
			if !slices.Contains(sign.enums, enumOf[label]) {
				sign.enums = append(sign.enums, enumOf[label])
			}
		}
		signs[oid] = sign
	}
	now, err := querySigns(ctx, conn, publication, slices.Collect(maps.Values(signs)))
	if err != nil {
		return nil, err
	}
	for _, sign := range signs {
		sign.sum = now.sumOf(sign)
	}
	return signs, nil
}

// enumsOfLabels returns the OID of each label's enum.
func enumsOfLabels(ctx context.Context, conn *pgx.Conn) (map[uint32]uint32, error) {
	enumOf := map[uint32]uint32{}
	rows, err := conn.Query(ctx, `SELECT oid, enumtypid FROM pg_enum`)
	if err == nil {
		var label, enum uint32
		_, err = pgx.ForEachRow(rows, []any{&label, &enum}, func() error { enumOf[label] = enum; return nil })
	}
	if err != nil {
		return nil, fmt.Errorf("read enums: %w", err)
	}
	return enumOf, nil
}
