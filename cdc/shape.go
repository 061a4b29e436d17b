package cdc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/row"
)

// Shape describes a captured table according to the catalog. It has the table's definition, and values that change when
// rows may have changed without an event in the stream. It is compared with an earlier Shape.
type Shape struct {
	Definition *row.Schema `json:"definition"`
	Kind       string      `json:"kind"` // pg_class.relkind
	// File changes when the table is rewritten, Attributes when a column's definition is written.
	File       uint32 `json:"file"`
	Attributes string `json:"attributes"`
	// Published identifies the table's entry in the publication. It is 0 if the publication does not have the
	// table. A table that was taken out and added again has another one. Options lists what the publication sends.
	Published uint32 `json:"published"`
	Options   string `json:"options"`
	// Filtered reports that the publication has a row filter for the table.
	Filtered bool `json:"filtered,omitempty"`
	// Partitions are those that hold rows, with the file of each.
	Partitions map[uint32]uint32 `json:"partitions,omitempty"`
	// Attachments has the transaction that attached each partition, at all levels.
	Attachments map[uint32]uint32 `json:"attachments,omitempty"`
	// Unlogged is the SQL name of a partition whose changes are not in the log, or "".
	Unlogged string `json:"unlogged,omitempty"`
	// Labels has the labels of the enums among the columns' types, by OID.
	Labels map[uint32]string `json:"labels,omitempty"`
	// Uncovered reports that the replica identity is an index without all columns of the primary key. What the stream
	// sends of a deleted row then does not identify the row.
	Uncovered bool `json:"uncovered,omitempty"`
	// Owed has the numbers of the columns of a partitioned table for which a partition stores a value for older rows.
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
	err = pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly}, func(pgx.Tx) (err error) {
		shapes, err = loadShapes(ctx, conn, cfg, oids)
		return err
	})
	return shapes, err
}

func loadShapes(ctx context.Context, conn *pgx.Conn, cfg Config, oids []uint32) (map[uint32]*Shape, error) {
	definitions, err := capturedDefinitions(ctx, conn, cfg, oids)
	if err != nil {
		return nil, err
	}
	published, err := publishedOIDs(ctx, conn, cfg.Publication)
	if err != nil {
		return nil, err
	}
	rows, err := conn.Query(ctx, `
		SELECT c.oid, c.relkind::text, c.relfilenode, pg_snapshot_xmin(pg_current_snapshot())::text::bigint,
		       coalesce((SELECT md5(string_agg(a.attnum || ':' || a.xmin, ',' ORDER BY a.attnum)) FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attnum > 0), ''),
		       coalesce((SELECT pr.oid FROM pg_publication_rel pr WHERE pr.prpubid = p.oid AND pr.prrelid = c.oid), p.oid, 0::oid),
		       coalesce(concat_ws(' ', CASE WHEN p.pubinsert THEN 'insert' END, CASE WHEN p.pubupdate THEN 'update' END, CASE WHEN p.pubdelete THEN 'delete' END,
		                 CASE WHEN p.pubtruncate THEN 'truncate' END, CASE WHEN p.pubviaroot THEN 'root' END), ''),
		       c.relreplident = 'i' AND EXISTS (SELECT FROM pg_index pk, pg_index ri WHERE pk.indrelid = c.oid AND pk.indisprimary AND ri.indrelid = c.oid
		                AND ri.indisreplident AND NOT (pk.indkey::int2[])[0:pk.indnkeyatts - 1] <@ ri.indkey::int2[]),
		       CASE WHEN c.relispartition THEN pg_partition_root(c.oid)::text ELSE '' END,
		       coalesce((SELECT to_jsonb(pr) ->> 'prqual' IS NOT NULL FROM pg_publication_rel pr WHERE pr.prpubid = p.oid AND pr.prrelid = c.oid), false)
		  FROM pg_class c LEFT JOIN pg_publication p ON p.pubname = $2
		 WHERE c.oid = ANY($1::oid[])`, oids, cfg.Publication)
	if err != nil {
		return nil, fmt.Errorf("read shapes of tables: %w", err)
	}
	shapes := map[uint32]*Shape{}
	var oid uint32
	var s Shape
	_, err = pgx.ForEachRow(rows, []any{&oid, &s.Kind, &s.File, &s.Horizon, &s.Attributes, &s.Published, &s.Options, &s.Uncovered, &s.PartitionOf, &s.Filtered}, func() error {
		if definitions[oid] != nil {
			shape := s
			shape.Definition = definitions[oid]
			if !published[oid] {
				shape.Published = 0
			}
			shapes[oid] = &shape
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read shapes of tables: %w", err)
	}
	if err := loadPartitions(ctx, conn, shapes); err != nil {
		return nil, err
	}
	return shapes, loadLabels(ctx, conn, shapes)
}

// publishedOIDs returns the tables that a publication has. One that does not exist has none.
func publishedOIDs(ctx context.Context, conn *pgx.Conn, publication string) (map[uint32]bool, error) {
	published := map[uint32]bool{}
	rows, err := conn.Query(ctx, `SELECT t.relid FROM pg_publication p, pg_get_publication_tables(p.pubname::text) t WHERE p.pubname = $1`, publication)
	if err == nil {
		var oid uint32
		_, err = pgx.ForEachRow(rows, []any{&oid}, func() error { published[oid] = true; return nil })
	}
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
			s.Partitions, s.Attachments = map[uint32]uint32{}, map[uint32]uint32{}
		}
	}
	if len(roots) == 0 {
		return nil
	}
	rows, err := conn.Query(ctx, withPartitions+`
		SELECT r.root, c.oid, c.relfilenode, c.relkind <> 'p', i.xmin,
		       CASE c.relpersistence WHEN 'u' THEN format('%s.%I', c.relnamespace::regnamespace, c.relname) ELSE '' END,
		       coalesce((SELECT array_agg(ra.attnum) FROM pg_attribute a JOIN pg_attribute ra ON ra.attrelid = r.root AND ra.attname = a.attname
		                  WHERE a.attrelid = c.oid AND a.atthasmissing AND NOT ra.attisdropped), '{}')
		  FROM partitions r JOIN pg_class c ON c.oid = r.relid JOIN pg_inherits i ON i.inhrelid = c.oid
		 WHERE c.oid <> r.root ORDER BY c.oid`, roots)
	if err != nil {
		return fmt.Errorf("read partitions: %w", err)
	}
	var root, partition, file, attachment uint32
	var leaf bool
	var unlogged string
	var owed []int16
	_, err = pgx.ForEachRow(rows, []any{&root, &partition, &file, &leaf, &attachment, &unlogged, &owed}, func() error {
		s := shapes[root]
		s.Attachments[partition] = attachment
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
	return nil
}

// loadLabels reads the labels of the enums that columns use, also as elements of arrays and under domains.
func loadLabels(ctx context.Context, conn *pgx.Conn, shapes map[uint32]*Shape) error {
	rows, err := conn.Query(ctx, `
		SELECT DISTINCT a.attrelid, e.oid, e.enumlabel::text
		  FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid LEFT JOIN pg_type b ON b.oid = t.typbasetype
		  JOIN pg_enum e ON e.enumtypid = coalesce(nullif(b.typelem, 0), b.oid, nullif(t.typelem, 0), t.oid)
		 WHERE a.attrelid = ANY($1::oid[]) AND a.attnum > 0 AND NOT a.attisdropped`, slices.Collect(maps.Keys(shapes)))
	if err != nil {
		return fmt.Errorf("read enums: %w", err)
	}
	var oid, label uint32
	var text string
	_, err = pgx.ForEachRow(rows, []any{&oid, &label, &text}, func() error {
		s := shapes[oid]
		if s.Labels == nil {
			s.Labels = map[uint32]string{}
		}
		s.Labels[label] = text
		return nil
	})
	if err != nil {
		return fmt.Errorf("read enums: %w", err)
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

// Rewritten returns the reason why rows of a table may have changed without an event in the stream since the table had
// the shape was. It returns "" if they have not.
func Rewritten(ctx context.Context, conn *pgx.Conn, was, now *Shape) (why string, err error) {
	return now.rewritten(was, probe{
		attached: func(partition uint32) (bool, error) { return Attached(ctx, conn, partition) },
		kept:     func(table uint32) (bool, error) { return hasRowFrom(ctx, conn, table, was.Horizon) },
	})
}

// probe queries the source about rows. Both functions are called only if the catalog is not sufficient.
type probe struct {
	attached func(partition uint32) (bool, error) // whether a new partition had rows when it was attached
	kept     func(table uint32) (bool, error)     // whether a table with a new file certainly has the rows of the old file
}

// Rewritten is like the function Rewritten, for a caller that can only report whether a new partition had rows when it
// was attached.
func (s *Shape) Rewritten(was *Shape, attached func(partition uint32) (bool, error)) (string, error) {
	return s.rewritten(was, probe{attached: attached, kept: func(uint32) (bool, error) { return false, nil }})
}

func (s *Shape) rewritten(was *Shape, ask probe) (string, error) {
	if why, err := s.rewrittenColumns(was, ask); why != "" || err != nil {
		return why, err
	}
	for label, text := range was.Labels {
		if now, ok := s.Labels[label]; ok && now != text {
			return fmt.Sprintf("label %q of an enum is now %q", text, now), nil
		}
	}
	return s.rewrittenPartitions(was, ask)
}

// rewrittenPartitions is the part of rewritten that compares partitions.
func (s *Shape) rewrittenPartitions(was *Shape, ask probe) (string, error) {
	for partition, xid := range was.Attachments {
		if now, ok := s.Attachments[partition]; ok && now != xid {
			return "a partition was detached and attached again", nil
		}
	}
	for leaf, file := range was.Partitions {
		now, ok := s.Partitions[leaf]
		if !ok {
			return "a partition was detached or dropped", nil
		}
		if now == file {
			continue
		}
		if kept, err := ask.kept(leaf); err != nil || !kept {
			return "a partition was truncated or rewritten", err
		}
	}
	for leaf := range s.Partitions {
		if _, ok := was.Partitions[leaf]; ok {
			continue
		}
		if brought, err := ask.attached(leaf); err != nil || brought {
			return "a partition with rows was attached", err
		}
	}
	return "", nil
}

// rewrittenColumns is the part of rewritten that compares columns and the table's own file. A new column alone changes
// no row, because older rows have its Missing value. VACUUM FULL and CLUSTER write a new file with the same rows, and
// remove Missing values.
func (s *Shape) rewrittenColumns(was *Shape, ask probe) (string, error) {
	moved := s.File != was.File
	if why := s.changedColumn(was, moved); why != "" || !moved || s.Attributes == was.Attributes {
		return why, nil
	}
	if kept, err := ask.kept(s.Definition.OID); err != nil || !kept {
		return "it was rewritten when a column was changed", err
	}
	return "", nil
}

// changedColumn returns the reason why a column may have other values than the stream has sent, or "". It compares
// definitions only. moved reports that the table has a new file.
func (s *Shape) changedColumn(was *Shape, moved bool) string {
	for i := range s.Definition.Columns {
		c := &s.Definition.Columns[i]
		at, presence := was.Definition.Place(c)
		switch {
		case presence == row.NotYet && moved:
			return fmt.Sprintf("it was rewritten when column %s was added", c.Name)
		case presence == row.NotYet && c.Missing == nil && slices.Contains(s.Owed, c.Number):
			return fmt.Sprintf("column %s was added with a default", c.Name)
		case presence == row.NotYet && was.Definition.Column(c.Name) >= 0:
			return fmt.Sprintf("column %s was dropped and added again", c.Name)
		case presence == row.Dropped:
			return fmt.Sprintf("column %s was not captured before", c.Name)
		case presence != row.Present:
			continue
		}
		old := &was.Definition.Columns[at]
		if old.Type.OID != c.Type.OID && (moved || old.Type.Class != c.Type.Class) {
			return fmt.Sprintf("column %s was %s and is now %s", c.Name, old.Type.Name, c.Type.Name)
		}
		if old.Name != c.Name && was.Definition.Column(c.Name) >= 0 {
			return fmt.Sprintf("column %s was renamed from %s", c.Name, old.Name)
		}
	}
	return ""
}

// searchedRows is how many rows hasRowFrom reads at most. A rewritten table begins with its oldest rows.
const searchedRows = 10_000

// hasRowFrom reports whether a table has a row that was written before the transaction horizon. A TRUNCATE, and an
// ALTER TABLE that computes rows again, leave none. It returns false if it cannot find out.
func hasRowFrom(ctx context.Context, conn *pgx.Conn, table uint32, horizon uint64) (bool, error) {
	name, err := readableName(ctx, conn, table)
	if err != nil || name == "" || horizon == 0 {
		return false, err
	}
	var has bool
	err = readTables(ctx, conn, func() error {
		return conn.QueryRow(ctx, fmt.Sprintf(`SELECT EXISTS (SELECT FROM (SELECT xmin FROM ONLY %s LIMIT %d) t
		WHERE age(t.xmin) > age($1::text::xid8::xid))`, name, searchedRows), strconv.FormatUint(horizon, 10)).Scan(&has)
	})
	if isRefusal(err) {
		return false, nil // such as for row-level security
	}
	if err != nil {
		return false, fmt.Errorf("look for older rows of %s: %w", name, err)
	}
	return has, nil
}

// readableName returns the quoted name of a table, or "" if it does not exist or the session may not read it.
func readableName(ctx context.Context, conn *pgx.Conn, table uint32) (name string, err error) {
	err = conn.QueryRow(ctx, `SELECT quote_ident(n.nspname) || '.' || quote_ident(c.relname)
		FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		WHERE c.oid = $1 AND has_table_privilege(c.oid, 'SELECT') AND has_schema_privilege(n.oid, 'USAGE')`, table).Scan(&name)
	if errors.Is(err, pgx.ErrNoRows) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("read the name of table %d: %w", table, err)
	}
	return name, nil
}

// Attached reports whether a partition may have had rows when it was attached. A partition that was created as one had
// none.
func Attached(ctx context.Context, conn *pgx.Conn, partition uint32) (bool, error) {
	table, err := readableName(ctx, conn, partition)
	if err != nil || table == "" {
		return true, nil //nolint:nilerr // what cannot be read may have brought rows
	}
	var brought bool
	err = readTables(ctx, conn, func() error {
		return conn.QueryRow(ctx, `SELECT EXISTS (SELECT FROM ONLY `+table+` t, pg_inherits i WHERE i.inhrelid = $1
		AND age(t.xmin) >= age(i.xmin) AND NOT (t.xmin = i.xmin AND t.cmin::text::bigint >= i.cmin::text::bigint))`, partition).Scan(&brought)
	})
	if isRefusal(err) {
		return true, nil // the same
	}
	if err != nil {
		return false, fmt.Errorf("look for older rows of %s: %w", table, err)
	}
	return brought, nil
}
