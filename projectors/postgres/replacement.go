package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/diag"
)

// originalColumn is a column of the relation that a view replaces.
type originalColumn struct {
	Name, Quoted string
	Type         string // with its modifier
	Base         string // Type without its modifier
	Collation    string // "" if the type has none
	IsJSON       bool   // a json or jsonb, or a domain over one
	IsArray      bool
	AllowsNUL    bool // a json or an array of them; no other type can hold U+0000
}

// documentWithoutNUL has U+FFFD for each U+0000, because the functions for json refuse a whole document that has one.
const documentWithoutNUL = `regexp_replace(t.document::text, $$(?<!\\)((?:\\\\)*)\\u0000$$, $$\1\\ufffd$$, 'g')::json`

// ReplacementSQL returns a CREATE VIEW that shows a view with the name, the columns and the types of another relation
// in the same database. original is its name in SQL, with its schema.
func (c *Client) ReplacementSQL(ctx context.Context, view, original string) (sql string, err error) {
	s := c.Store(named(view))
	err = c.pool.transact(ctx, func(tx *pgx.Conn) error {
		name, wanted, err := readOriginal(ctx, tx, original)
		if err != nil {
			return err
		}
		records, err := s.records(ctx, tx)
		if err != nil {
			return err
		}
		present, err := s.presentColumns(ctx, tx)
		live := slices.IndexFunc(records, func(r *record) bool { return r.Live && r.Searched })
		switch {
		case err != nil:
			return err
		case live < 0:
			return diag.BadInput(fmt.Errorf("schema %s has no columns of view %s; give the view a postgres section, and wait until the daemon has built it", c.cfg.Schema, view))
		}
		lines, err := s.replacementLines(ctx, tx, records[live], present, wanted)
		sql = fmt.Sprintf("CREATE VIEW %s AS SELECT\n%sFROM %s AS t;\n", name, lines, c.table(view))
		return err
	})
	return sql, err
}

// readOriginal returns the name of a relation as SQL, and its columns.
func readOriginal(ctx context.Context, tx *pgx.Conn, original string) (name string, columns []originalColumn, err error) {
	if err := tx.QueryRow(ctx, `SELECT $1::text::regclass::text`, original).Scan(&name); err != nil {
		return "", nil, diag.BadInput(fmt.Errorf("find %q in the database of postgres.url: %w; name it with its schema, as in --like public.sales", original, err))
	}
	rows, _ := tx.Query(ctx, `SELECT attname::text, quote_ident(attname), format_type(atttypid, atttypmod), format_type(atttypid, -1),
  CASE attcollation WHEN 0 THEN '' ELSE attcollation::regcollation::text END, typoutput::text IN ('json_out', 'jsonb_out'), typcategory = 'A',
  typoutput::text = 'json_out' OR typelem = 'json'::regtype
FROM pg_attribute JOIN pg_type y ON y.oid = atttypid WHERE attrelid = $1::text::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum`, name) // CollectRows returns the error
	columns, err = pgx.CollectRows(rows, pgx.RowToStructByPos[originalColumn])
	return name, columns, err
}

// replacementLines returns the select list. It tries each conversion on some documents.
func (s *Store) replacementLines(ctx context.Context, tx *pgx.Conn, r *record, present []sqlColumn, wanted []originalColumn) (lines string, err error) {
	var missing []error
	fields := s.shownFields(r)
	document := "t.document"
	if slices.ContainsFunc(wanted, func(o originalColumn) bool { return o.AllowsNUL }) {
		document = documentWithoutNUL
	}
	for i, o := range wanted {
		value, note := o.valueIn(r, fields, present, document)
		if value == "" {
			missing = append(missing, fmt.Errorf("view %s has no field for the column %q; add one with this name", s.view, o.Name))
			continue
		}
		if _, err := tx.Exec(ctx, `SELECT count(v) FROM (SELECT `+value+` AS v FROM `+s.client.table(s.view)+` AS t LIMIT 1000) AS tried`); err != nil {
			return "", diag.BadInput(fmt.Errorf("column %q cannot be read as %s: %w; correct its field, or pass --like an SQL view without this column", o.Name, o.Type, err))
		}
		if value != "t."+o.Quoted {
			value += " AS " + o.Quoted
		}
		if i < len(wanted)-1 {
			value += ","
		}
		lines += "  " + value + note + "\n"
	}
	if len(missing) > 0 {
		return "", diag.BadInput(errors.Join(missing...))
	}
	return lines, nil
}

// valueIn returns the expression of the column over the SQL view t, and a comment. Without a field, it returns "".
func (o *originalColumn) valueIn(r *record, fields shownFields, present []sqlColumn, document string) (value, note string) {
	path := o.Name
	isField := func(other string) bool { return other == path || isBelow(other, path) }
	if !slices.ContainsFunc(r.Unindexed, isField) && !slices.ContainsFunc(r.Columns, func(c column) bool { return isField(c.Path) }) {
		i := indexOfName(present, o.Name)
		if i < 0 || fields.of(present[i]) == nil {
			return "", ""
		}
		path = present[i].Path
	}
	var shown *sqlColumn
	if f := fields.byPath[path]; f != nil {
		shown = fields.holder(present, f)
	}
	c := r.column(path)
	if c != nil && c.Indexed {
		note = " -- no index serves a condition on this conversion"
	}
	// The array of the SQL view lacks the order, the repetitions and the nulls of a list.
	if shown == nil || path == o.Name && (shown.typ.list || o.IsJSON || o.IsArray) {
		return o.collated(fmt.Sprintf("(SELECT %s FROM json_to_record(%[3]s) AS d (%[1]s %[2]s))", o.Quoted, o.Type, document), collationDefault), note
	}
	plain := "t." + quote(shown.Name)
	if shown.Name == o.Name {
		plain = "t." + o.Quoted
	}
	value = plain
	if isTimeType(o.Base) && isTimeType(shown.typ.String()) { // a cast would use the reader's time zone
		value = convertOne(value, shown.typ.element, o.Base)
	}
	if o.Type != shown.typ.String() {
		if value != plain {
			value = "(" + value + ")"
		}
		value += "::" + o.Type
	}
	value = o.collated(value, shown.typ.collation)
	if value == plain || value == plain+"::character varying" || value == plain+"::uuid" && c.UUID {
		return value, ""
	}
	return value, note
}

// collated returns an expression in the column's collation. own is the one that it has.
func (o *originalColumn) collated(value, own string) string {
	if o.Collation == "" || o.Collation == own {
		return value
	}
	return value + " COLLATE " + o.Collation
}

// presentColumns returns the columns of the SQL view with their paths, or none if Lanternist has made no SQL view.
func (s *Store) presentColumns(ctx context.Context, tx *pgx.Conn) ([]sqlColumn, error) {
	present, err := s.readSQLView(ctx, tx)
	if err != nil || present.foreign || len(present.columns) == 0 {
		return nil, err
	}
	remembered, err := s.rememberedColumns(ctx, tx)
	if err != nil {
		return nil, err
	}
	return present.columns, s.findPaths(ctx, tx, present.columns, remembered)
}
