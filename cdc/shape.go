package cdc

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

// Shape describes a captured table according to the catalog. It has the table's definition, and values that change when
// rows may have changed without an event in the stream. It is compared with an earlier Shape.
type Shape struct {
	Definition *row.Schema `json:"definition"`
	Kind       string      `json:"kind"` // pg_class.relkind
	// File changes when the table is rewritten, Attributes when a column's definition is written.
	File       uint32 `json:"file"`
	Attributes string `json:"attributes"`
	// Written has the transaction that last wrote the definition of each column, by its number.
	Written map[int16]uint32 `json:"written,omitempty"`
	// Published identifies the table's entry in the publication, or is 0 if the table is not published. It changes when
	// the table is removed and added again. Options lists what the publication sends.
	Published uint32 `json:"published"`
	Options   string `json:"options"`
	// OptionsWritten is the transaction that last wrote the publication's options, name or owner.
	OptionsWritten uint32 `json:"options_written,omitempty"`
	// Filtered reports that the publication has a row filter for the table.
	Filtered bool `json:"filtered,omitempty"`
	// Partitions maps each partition that stores rows to its file.
	Partitions map[uint32]uint32 `json:"partitions,omitempty"`
	// Attachments has the transaction that attached each partition, at all levels.
	Attachments map[uint32]uint32 `json:"attachments,omitempty"`
	// PartitionColumn is the number of the only column that the table is partitioned by. It is 0 for an expression, and
	// for a column that the partitioning does not compare in the default way of its type.
	PartitionColumn int16 `json:"partition_column,omitempty"`
	// Bounds has the SQL of each partition's bound. A subpartition has the bound of its top-level partition.
	Bounds map[uint32]string `json:"bounds,omitempty"`
	// Unlogged is the SQL name of a partition whose changes are not in the log, or "".
	Unlogged string `json:"unlogged,omitempty"`
	// Labels has the labels of the enums among the columns' types, by OID.
	Labels map[uint32]string `json:"labels,omitempty"`
	// LabelsWritten has the transaction that last wrote each label. It reveals a rename that was undone.
	LabelsWritten map[uint32]uint32 `json:"labels_written,omitempty"`
	// Composites has the numbers of the attributes of the composite types that columns use, by pg_type.typrelid. A
	// dropped attribute has a negative one.
	Composites map[uint32]string `json:"composites,omitempty"`
	// Uncovered reports that the replica identity is an index without all columns of the primary key. What the stream
	// sends of a deleted row then does not identify the row.
	Uncovered bool `json:"uncovered,omitempty"`
	// Owed has the numbers of the columns for which a partition stores a missing value (attmissingval) for older rows.
	Owed []int16 `json:"owed,omitempty"`
	// PartitionOf is the partitioned table that the table was attached to, or "". It is not stored.
	PartitionOf string `json:"-"`
	// Horizon is the oldest transaction that had not ended when the shape was read. Rows that older transactions wrote
	// were in the table before that. 0 means unknown. It is not stored.
	Horizon uint64 `json:"-"`
}

// LoadShapes reads the shapes of tables, by OID; those that do not exist are left out. Each is as it was at one moment.
func LoadShapes(ctx context.Context, conn *pgx.Conn, publication string, oids []uint32) (shapes map[uint32]*Shape, err error) {
	return LoadCapturedShapes(ctx, conn, Config{Publication: publication}, oids)
}

// LoadCapturedShapes is like LoadShapes for the publication of cfg, and leaves out the withheld columns.
func LoadCapturedShapes(ctx context.Context, conn *pgx.Conn, cfg Config, oids []uint32) (shapes map[uint32]*Shape, err error) {
	cfg = cfg.withDefaults()
	ctx, cancel := context.WithTimeout(ctx, catalogTimeout)
	defer cancel()
	for attempt := 1; ; attempt++ {
		err = pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly}, func(pgx.Tx) (err error) {
			shapes, err = loadShapes(ctx, conn, cfg, oids)
			return err
		})
		if attempt == shapeAttempts || !MetMigration(err) {
			return shapes, err
		}
	}
}

// shapeAttempts limits the reads of shapes. The server's functions ignore the snapshot, and can fail on a table that
// was dropped after it.
const shapeAttempts = 5

func loadShapes(ctx context.Context, conn *pgx.Conn, cfg Config, oids []uint32) (map[uint32]*Shape, error) {
	definitions, err := capturedDefinitions(ctx, conn, cfg, oids)
	if err != nil {
		return nil, err
	}
	published, err := publishedOIDs(ctx, conn, cfg.Publication)
	if err != nil {
		return nil, err
	}
	rows, _ := conn.Query(ctx, `
		SELECT c.oid, c.relkind::text, c.relfilenode, pg_snapshot_xmin(pg_current_snapshot())::text::bigint,
		       coalesce((SELECT md5(string_agg(a.attnum || ':' || a.xmin, ',' ORDER BY a.attnum)) FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attnum > 0), ''),
		       coalesce((SELECT pr.oid FROM pg_publication_rel pr WHERE pr.prpubid = p.oid AND pr.prrelid = c.oid), p.oid, 0::oid),
		       coalesce(concat_ws(' ', CASE WHEN p.pubinsert THEN 'insert' END, CASE WHEN p.pubupdate THEN 'update' END, CASE WHEN p.pubdelete THEN 'delete' END,
		                 CASE WHEN p.pubtruncate THEN 'truncate' END, CASE WHEN p.pubviaroot THEN 'root' END), ''),
		       c.relreplident = 'i' AND EXISTS (SELECT FROM pg_index pk, pg_index ri WHERE pk.indrelid = c.oid AND pk.indisprimary AND ri.indrelid = c.oid
		                AND ri.indisreplident AND NOT (pk.indkey::int2[])[0:pk.indnkeyatts - 1] <@ ri.indkey::int2[]),
		       CASE WHEN c.relispartition THEN pg_partition_root(c.oid)::text ELSE '' END,
		       coalesce((SELECT to_jsonb(pr) ->> 'prqual' IS NOT NULL FROM pg_publication_rel pr WHERE pr.prpubid = p.oid AND pr.prrelid = c.oid), false),
		       coalesce(p.xmin, '0'),
		       (SELECT jsonb_object_agg(a.attnum, a.xmin::text::bigint) FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attnum > 0),
		       coalesce((SELECT t.partattrs[0] FROM pg_partitioned_table t WHERE t.partrelid = c.oid AND t.partnatts = 1
		                 AND (SELECT opcdefault FROM pg_opclass WHERE oid = t.partclass[0])
		                 AND (SELECT collisdeterministic FROM pg_collation WHERE oid = t.partcollation[0]) IS NOT FALSE), 0)
		  FROM pg_class c LEFT JOIN pg_publication p ON p.pubname = $2
		 WHERE c.oid = ANY($1::oid[])`, oids, cfg.Publication) // ForEachRow returns the error
	shapes := map[uint32]*Shape{}
	var oid uint32
	var s Shape
	_, err = pgx.ForEachRow(rows, []any{&oid, &s.Kind, &s.File, &s.Horizon, &s.Attributes, &s.Published, &s.Options, &s.Uncovered, &s.PartitionOf, &s.Filtered,
		&s.OptionsWritten, &s.Written, &s.PartitionColumn}, func() error {
		if definitions[oid] != nil {
			shape := s
			shape.Definition = definitions[oid]
			if !published[oid] {
				shape.Published = 0
			}
			shapes[oid] = &shape
		}
		s.Written = nil // the next row needs a map of its own
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read shapes of tables: %w", err)
	}
	if err := loadPartitions(ctx, conn, shapes); err != nil {
		return nil, err
	}
	if err := loadComposites(ctx, conn, shapes); err != nil {
		return nil, err
	}
	return shapes, loadLabels(ctx, conn, shapes)
}

// publishedOIDs returns the tables that a publication has. One that does not exist has none.
func publishedOIDs(ctx context.Context, conn *pgx.Conn, publication string) (map[uint32]bool, error) {
	published := map[uint32]bool{}
	rows, _ := conn.Query(ctx, `SELECT t.relid FROM pg_publication p, pg_get_publication_tables(p.pubname::text) t WHERE p.pubname = $1`, publication) // ForEachRow returns the error
	var oid uint32
	_, err := pgx.ForEachRow(rows, []any{&oid}, func() error { published[oid] = true; return nil })
	if err != nil {
		return nil, fmt.Errorf("read tables of publication %s: %w", publication, err)
	}
	return published, nil
}

// loadPartitions reads the partitions of partitioned tables, and the columns for which they store a value for older
// rows.
func loadPartitions(ctx context.Context, conn *pgx.Conn, shapes map[uint32]*Shape) error {
	var roots []uint32
	for oid, s := range shapes {
		if s.Kind == "p" {
			roots = append(roots, oid)
			s.Partitions, s.Attachments, s.Bounds = map[uint32]uint32{}, map[uint32]uint32{}, map[uint32]string{}
		}
	}
	if len(roots) == 0 {
		return nil
	}
	rows, _ := conn.Query(ctx, withPartitions+`
		SELECT r.root, c.oid, c.relfilenode, c.relkind <> 'p', i.xmin, i.inhparent, coalesce(pg_get_expr(c.relpartbound, 0), ''),
		       CASE c.relpersistence WHEN 'u' THEN format('%s.%I', c.relnamespace::regnamespace, c.relname) ELSE '' END,
		       coalesce((SELECT array_agg(ra.attnum) FROM pg_attribute a JOIN pg_attribute ra ON ra.attrelid = r.root AND ra.attname = a.attname
		                  WHERE a.attrelid = c.oid AND a.atthasmissing AND NOT ra.attisdropped), '{}')
		  FROM partitions r JOIN pg_class c ON c.oid = r.relid JOIN pg_inherits i ON i.inhrelid = c.oid
		 WHERE c.oid <> r.root ORDER BY c.oid`, roots) // ForEachRow returns the error
	var root, partition, file, attachment, parent uint32
	parents := map[uint32]uint32{}
	var leaf bool
	var unlogged, bound string
	var owed []int16
	_, err := pgx.ForEachRow(rows, []any{&root, &partition, &file, &leaf, &attachment, &parent, &bound, &unlogged, &owed}, func() error {
		s := shapes[root]
		s.Attachments[partition], s.Bounds[partition], parents[partition] = attachment, bound, parent
		if !leaf {
			return nil
		}
		s.Partitions[partition], s.Unlogged = file, cmp.Or(s.Unlogged, unlogged)
		for _, n := range owed {
			if !slices.Contains(s.Owed, n) {
				s.Owed = append(s.Owed, n)
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("read partitions: %w", err)
	}
	for _, root := range roots {
		bounds := shapes[root].Bounds
		for partition := range bounds {
			top := partition
			for parents[top] != root {
				top = parents[top]
			}
			bounds[partition] = bounds[top]
		}
	}
	return nil
}

// Sends reports whether the publication sends all changes of the table.
func (s *Shape) Sends() bool {
	if s.Published == 0 || s.Filtered || s.Unlogged != "" {
		return false
	}
	for _, what := range []string{"insert", "update", "delete", "truncate"} {
		if !strings.Contains(s.Options, what) {
			return false
		}
	}
	return s.Kind != "p" || strings.Contains(s.Options, "root")
}
