package cdc

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// Sign summarizes the rows of the catalog on which the Shape of a table depends. A SignReader finds out whether they
// have changed, at a small part of the cost of reading the Shape. A Sign is immutable.
type Sign struct {
	// Partitioned reports that the table can have partitions. Attaching and detaching one leaves the sign as it was.
	Partitioned bool

	objects []uint32 // OIDs of the table, its schema, its enums and composites, and its partitioned partitions
	sum     int64
}

// Signs is the result of one query of signs.
type Signs struct {
	Moment
	publication int64
	objects     map[uint32]int64 // sums of the hashes of their rows
}

// Unchanged reports whether sign, which must be among those queried, still matched the catalog.
func (s *Signs) Unchanged(sign *Sign) bool { return s.sumOf(sign) == sign.sum }

func (s *Signs) sumOf(sign *Sign) int64 {
	sum := s.publication
	for _, oid := range sign.objects {
		sum += s.objects[oid]
	}
	return sum
}

// signQuery returns the query of a Moment, of a hash of the publication $1, and of hashes of the rows of the objects $2.
// It reads only catalogs, and so locks no other table.
func signQuery(version int) string {
	var queries []string
	for _, rows := range shapeRows {
		if rows.sign != "" && version >= rows.since {
			queries = append(queries, rows.sign)
		}
	}
	return `SELECT ` + momentColumns + `,
	       coalesce((SELECT hashtextextended(xmin::text, 0) FROM pg_publication WHERE pubname = $1), 0), objects, hashes
	  FROM pg_current_snapshot() s, (SELECT array_agg(o) AS objects, array_agg(hashtextextended(written, 0)) AS hashes FROM (
	       ` + strings.Join(queries, " UNION ALL ") + `) r(o, written)) found`
}

// querySigns reads the present state of the rows that signs summarize.
func querySigns(ctx context.Context, conn *pgx.Conn, publication string, signs []*Sign) (*Signs, error) {
	version, err := serverVersion(conn.PgConn())
	if err != nil {
		return nil, err
	}
	s := &Signs{objects: map[uint32]int64{}}
	for _, sign := range signs {
		for _, oid := range sign.objects {
			s.objects[oid] = 0
		}
	}
	var objects []uint32
	var hashes []int64
	result := conn.QueryRow(ctx, signQuery(version), publication, slices.Collect(maps.Keys(s.objects)))
	if err := result.Scan(append(s.targets(), &s.publication, &objects, &hashes)...); err != nil {
		return nil, fmt.Errorf("read the signs of tables: %w", err)
	}
	for i, oid := range objects {
		s.objects[oid] += hashes[i]
	}
	return s, nil
}

// loadSigns returns the signs of tables, by OID. It runs in the transaction that has read their shapes.
func loadSigns(ctx context.Context, conn *pgx.Conn, publication string, shapes map[uint32]*Shape) (map[uint32]*Sign, error) {
	enumOf, err := oidPairs(ctx, conn, `SELECT oid, enumtypid FROM pg_enum`)
	if err != nil {
		return nil, fmt.Errorf("read enums: %w", err)
	}
	schemaOf, err := oidPairs(ctx, conn, `SELECT oid, relnamespace FROM pg_class WHERE oid = ANY($1::oid[])`, slices.Collect(maps.Keys(shapes)))
	if err != nil {
		return nil, fmt.Errorf("read the schemas of tables: %w", err)
	}
	signs := make(map[uint32]*Sign, len(shapes))
	for oid, shape := range shapes {
		objects := slices.AppendSeq([]uint32{oid, schemaOf[oid]}, maps.Keys(shape.Composites))
		for partition := range shape.Attachments {
			if _, leaf := shape.Partitions[partition]; !leaf {
				objects = append(objects, partition)
			}
		}
		for label := range shape.Labels {
			if !slices.Contains(objects, enumOf[label]) {
				objects = append(objects, enumOf[label])
			}
		}
		signs[oid] = &Sign{Partitioned: shape.Kind == "p", objects: objects}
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

// oidPairs returns the second column of a query's rows by the first.
func oidPairs(ctx context.Context, conn *pgx.Conn, sql string, args ...any) (map[uint32]uint32, error) {
	rows, _ := conn.Query(ctx, sql, args...) // ForEachRow returns the error
	pairs := map[uint32]uint32{}
	var key, value uint32
	_, err := pgx.ForEachRow(rows, []any{&key, &value}, func() error { pairs[key] = value; return nil })
	return pairs, err
}
