package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// sqlView is the SQL view as the server's catalog has it.
type sqlView struct {
	exists bool
	// foreign reports that the relation of this name is not a SQL view that Lanternist has made.
	foreign    bool
	columns    []sqlColumn // after ownColumns, without their paths
	options    []string    // such as "security_invoker=true"
	tables     []string    // that it reads
	dependents []string    // descriptions of the objects that prevent dropping it, or would be dropped with it
}

// reads reports whether the SQL view is ours, and reads a table.
func (v sqlView) reads(table string) bool { return !v.foreign && slices.Contains(v.tables, table) }

// ownColumns are the first columns of each SQL view.
var ownColumns = []string{"_id", "_version", "document"}

// readSQLView reads the SQL view from the catalog.
func (s *Store) readSQLView(ctx context.Context, tx *pgx.Conn) (v sqlView, err error) {
	var isView bool
	var names, types, collations []string
	err = tx.QueryRow(ctx, `SELECT c.relkind = 'v', a.names, a.types, a.collations,
  ARRAY(SELECT o FROM unnest(c.reloptions) AS o WHERE NOT starts_with(o, 'check_option=')),
  ARRAY(SELECT DISTINCT t.relname::text FROM pg_depend d JOIN pg_class t ON t.oid = d.refobjid
    WHERE d.classid = 'pg_rewrite'::regclass AND d.objid = own.oid AND d.refclassid = 'pg_class'::regclass AND t.oid <> c.oid),
  ARRAY(SELECT DISTINCT CASE WHEN w.rulename = '_RETURN' THEN pg_describe_object('pg_class'::regclass, w.ev_class, 0)
      ELSE pg_describe_object(d.classid, d.objid, d.objsubid) END
    FROM pg_depend d LEFT JOIN pg_rewrite w ON d.classid = 'pg_rewrite'::regclass AND w.oid = d.objid
    WHERE d.deptype <> 'i' AND (w.oid IS NULL OR w.oid <> own.oid) AND (d.refclassid = 'pg_class'::regclass AND d.refobjid = c.oid
      OR d.refclassid = 'pg_type'::regclass AND d.refobjid IN (c.reltype, y.typarray)) ORDER BY 1)
FROM pg_class c LEFT JOIN pg_type y ON y.oid = c.reltype LEFT JOIN pg_rewrite own ON own.ev_class = c.oid AND own.rulename = '_RETURN',
  LATERAL (SELECT array_agg(attname::text ORDER BY attnum) AS names, array_agg(format_type(atttypid, atttypmod) ORDER BY attnum) AS types,
      array_agg(CASE attcollation WHEN 0 THEN '' ELSE attcollation::regcollation::text END ORDER BY attnum) AS collations
    FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped) AS a
WHERE c.oid = to_regclass($1)`, s.client.table(s.view)).Scan(&isView, &names, &types, &collations, &v.options, &v.tables, &v.dependents)
	if errors.Is(err, pgx.ErrNoRows) {
		return v, nil
	}
	if err != nil {
		return v, err
	}
	v.exists = true
	v.foreign = !isView || !slices.Equal(names[:min(len(names), len(ownColumns))], ownColumns)
	for i := len(ownColumns); i < len(names); i++ {
		element, list := strings.CutSuffix(types[i], "[]")
		v.columns = append(v.columns, sqlColumn{Name: names[i], typ: valueType{element, list, collations[i]}})
	}
	return v, nil
}

// rememberedColumns returns the columns that the SQL view was last given, without their types. They are in the layout
// of the generation that it showed, under the key sql_view. Older versions stored none.
func (s *Store) rememberedColumns(ctx context.Context, tx *pgx.Conn) (columns []sqlColumn, err error) {
	var text []byte
	err = tx.QueryRow(ctx, `SELECT layout -> 'sql_view' FROM `+s.client.table(generationsTable)+
		` WHERE view = $1 AND layout -> 'sql_view' IS NOT NULL ORDER BY live DESC, number DESC LIMIT 1`, s.view).Scan(&text)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(text, &columns)
	return columns, err
}

// rememberColumns stores the columns of the SQL view with the generation that it shows, and with the live one, which
// stays live if no promotion follows.
func (s *Store) rememberColumns(ctx context.Context, tx *pgx.Conn, shown *record, columns []sqlColumn) error {
	records, err := s.records(ctx, tx)
	for _, r := range records {
		if err == nil && (r.Live || r.Number == shown.Number) {
			err = s.storeColumns(ctx, tx, r, columns)
		}
	}
	return err
}

func (s *Store) storeColumns(ctx context.Context, tx *pgx.Conn, r *record, columns []sqlColumn) error {
	var stored map[string]json.RawMessage
	table := s.client.table(generationsTable)
	if err := tx.QueryRow(ctx, `SELECT layout FROM `+table+` WHERE view = $1 AND number = $2`, s.view, r.Number).Scan(&stored); err != nil {
		return err
	}
	text, err := json.Marshal(columns)
	if err != nil || slices.Equal(text, stored["sql_view"]) {
		return err
	}
	stored["sql_view"] = text
	if text, err = json.Marshal(stored); err != nil {
		return err
	}
	_, err = tx.Exec(ctx, `UPDATE `+table+` SET layout = $3 WHERE view = $1 AND number = $2`, s.view, r.Number, string(text))
	return err
}

// findPaths sets the path of each column of the SQL view, as far as it is known. A column that reads a table's column
// as it is has the path of that one; this covers the SQL views of older versions.
func (s *Store) findPaths(ctx context.Context, tx *pgx.Conn, columns, remembered []sqlColumn) error {
	records, err := s.records(ctx, tx)
	if err != nil {
		return err
	}
	origins, err := s.origins(ctx, tx)
	if err != nil {
		return err
	}
	known := map[origin]string{}
	for _, r := range records {
		for i := range r.Columns {
			known[origin{r.table, r.Columns[i].Name}] = r.Columns[i].Path
		}
	}
	for i := range columns {
		if same := indexOfName(remembered, columns[i].Name); same >= 0 {
			columns[i].Path = remembered[same].Path
		} else if i < len(remembered) && indexOfName(columns, remembered[i].Name) < 0 { // a user has renamed it
			columns[i].Path = remembered[i].Path
		}
		if path, ok := known[origins[len(ownColumns)+i]]; ok {
			columns[i].Path = path
		}
	}
	return nil
}

// origin is a column of a table.
type origin struct{ table, column string }

// origins returns, by its index, the table's column that a column of the SQL view reads. It has none for an expression.
// The server names the origins when it describes a statement.
func (s *Store) origins(ctx context.Context, tx *pgx.Conn) (map[int]origin, error) {
	var definition string
	if err := tx.QueryRow(ctx, `SELECT pg_get_viewdef(to_regclass($1))`, s.client.table(s.view)).Scan(&definition); err != nil {
		return nil, err
	}
	described, err := tx.PgConn().Prepare(ctx, "", definition, nil)
	if err != nil {
		return nil, err
	}
	var tables []uint32
	var numbers []int32
	for _, field := range described.Fields {
		tables, numbers = append(tables, field.TableOID), append(numbers, int32(field.TableAttributeNumber))
	}
	rows, _ := tx.Query(ctx, `SELECT o.n - 1, c.relname::text, a.attname::text FROM unnest($1::oid[], $2::int[]) WITH ORDINALITY AS o (relation, number, n)
		JOIN pg_class c ON c.oid = o.relation JOIN pg_attribute a ON a.attrelid = o.relation AND a.attnum = o.number`, tables, numbers) // ForEachRow returns the error
	origins := map[int]origin{}
	var index int
	var one origin
	_, err = pgx.ForEachRow(rows, []any{&index, &one.table, &one.column}, func() error {
		origins[index] = one
		return nil
	})
	return origins, err
}
