package cdc

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
)

// CheckExclusions checks the entries of Config.ExcludeColumns against the catalog. It changes neither the source nor
// Config.Columns.
//
// An entry blocks if it matches no column, because it may be misspelled, or if it matches a column of a captured table's
// key. If Config.Columns shows that the entry has matched before, a migration is the cause, and it is only a warning.
func CheckExclusions(ctx context.Context, cfg Config) (*Report, error) {
	cfg = cfg.withDefaults()
	report := &Report{}
	entries, err := parseExclusions(cfg.ExcludeColumns)
	if err != nil || len(entries) == 0 {
		return report, err
	}
	conn, err := Connect(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer closeConn(conn.PgConn())
	cfg.Columns = cfg.memory().cloneExcluded()
	c := exclusionCheck{Report: report, conn: conn, matched: map[string]bool{}, entries: entries}
	cfg.Columns.read(func(state *columnState) {
		for id := range state.Excluded {
			c.matched[id] = true
		}
	})
	if c.captures, err = Captures(cfg.Tables); err != nil {
		return nil, err
	}
	if c.relations, err = listRelations(ctx, conn); err != nil {
		return nil, err
	}
	var captured []uint32
	for _, r := range c.relations {
		if (r.kind == "r" || r.kind == "p") && !r.isPartition && c.captures(&row.Schema{Namespace: r.name.Namespace, Name: r.name.Name}) {
			captured = append(captured, r.oid)
		}
	}
	now, err := loadExclusions(ctx, conn, cfg, captured)
	if err != nil {
		return nil, err
	}
	cfg.Columns.read(func(state *columnState) { c.excluded = maps.Clone(state.Excluded) })
	c.copies = now.copies
	for _, m := range c.copies {
		c.note("exclude-copy", "source.exclude_columns: "+describeCopy(m), "-- nothing; or, "+captureCopy)
	}
	for _, e := range entries {
		if err := c.entry(ctx, e); err != nil {
			return nil, fmt.Errorf("check source.exclude_columns: %w", err)
		}
	}
	return report, nil
}

// exclusionCheck is one call of CheckExclusions.
type exclusionCheck struct {
	*Report
	conn      *pgx.Conn
	entries   []tablename.Column
	matched   map[string]bool             // the entries that have matched before this check
	excluded  map[string][]excludedColumn // by entry, the columns matched before or now
	copies    []match
	captures  func(*row.Schema) bool
	relations catalogRelations
}

// catalogColumn is a column of a table.
type catalogColumn struct {
	Table                  uint32
	Schema, Relation, Name string
	Number                 int16
	InKey                  bool // of the primary key, or else of the replica identity index
}

func (c catalogColumn) fullName() tablename.Column {
	return tablename.Column{Schema: c.Schema, Table: c.Relation, Column: c.Name}
}

func (c *exclusionCheck) columns(ctx context.Context, tables ...uint32) ([]catalogColumn, error) {
	rows, _ := c.conn.Query(ctx, `
		SELECT c.oid, n.nspname::text, c.relname::text, a.attname::text, a.attnum,
		       coalesce(a.attnum = ANY((i.indkey::int2[])[0:i.indnkeyatts - 1]), false)
		  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace JOIN pg_attribute a ON a.attrelid = c.oid LEFT JOIN LATERAL (
		       SELECT indkey, indnkeyatts FROM pg_index WHERE indrelid = c.oid AND (indisprimary OR indisreplident)
		        ORDER BY indisprimary DESC LIMIT 1) i ON true
		 WHERE c.oid = ANY($1::oid[]) AND a.attnum > 0 AND NOT a.attisdropped ORDER BY n.nspname, a.attnum`, tables) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowToStructByPos[catalogColumn])
}

// entry checks one entry.
func (c *exclusionCheck) entry(ctx context.Context, e tablename.Column) error {
	var tables catalogRelations
	for _, r := range c.relations {
		if (r.kind == "r" || r.kind == "p") && e.MatchesTable(r.name.Namespace, r.name.Name) {
			tables = append(tables, r)
		}
	}
	columns, err := c.columns(ctx, oidsOf(tables)...)
	if err != nil {
		return err
	}
	matched := c.matched[e.String()]
	report := c.block
	if matched {
		report = c.warn
	}
	found := slices.DeleteFunc(slices.Clone(columns), func(column catalogColumn) bool { return column.Name != e.Column })
	key := slices.IndexFunc(found, func(column catalogColumn) bool {
		return column.InKey && c.captures(&row.Schema{Namespace: column.Schema, Name: column.Relation})
	})
	switch {
	case key >= 0:
		report("exclude-key", fmt.Sprintf("source.exclude_columns: %s is part of the table's key, without which its rows cannot be told apart", found[key].fullName()),
			"-- give the table another key, or take it out of source.tables and the column out of source.exclude_columns")
	case len(found) > 0:
		c.partial(e, tables)
	case matched:
		return c.moved(ctx, e)
	case strings.Contains(e.Table+e.Column, "*"): // a name with a literal * was found above
		c.block("exclude-pattern", fmt.Sprintf("source.exclude_columns: %s matches no column: only the schema can be a pattern", e),
			"-- name each table and column, as in tenant_*.users.password")
	case e.Optional:
		c.note("exclude-missing", fmt.Sprintf("source.exclude_columns: %s does not exist yet, and is excluded when it does%s", e, c.hint(e, columns)),
			"-- nothing, if the name is right")
	default:
		name := tableName{e.Schema, e.Table}
		why := name.String() + " is not a table"
		if len(tables) > 0 {
			why = fmt.Sprintf("%s has no column %q%s", name, e.Column, c.hint(e, columns))
		} else if _, exists := c.relations.lookup(name); !exists {
			why = c.relations.missing(name).Error()
		}
		c.block("exclude-missing", fmt.Sprintf("source.exclude_columns: %s matches no column: %s", e, why),
			fmt.Sprintf("-- correct or remove the entry; for a column that a migration will add, write: %s if exists", e))
	}
	return nil
}

// partial warns if an entry has never matched in some of its tables. They may have the column under another name.
func (c *exclusionCheck) partial(e tablename.Column, tables catalogRelations) {
	matched := map[uint32]bool{}
	for _, column := range c.excluded[e.String()] {
		matched[column.Table] = true
	}
	rest := slices.DeleteFunc(slices.Clone(tables), func(r catalogRelation) bool { return matched[r.oid] })
	if len(rest) > 0 && !e.Optional {
		c.warn("exclude-partial", fmt.Sprintf("source.exclude_columns: %s matches no column in %d of %d tables, such as %s", e, len(rest), len(tables), rest[0].name),
			fmt.Sprintf("-- if the column has another name there, list that too; then write: %s if exists", e))
	}
}

// hint suggests a column that is not excluded.
func (c *exclusionCheck) hint(e tablename.Column, columns []catalogColumn) string {
	var names []string
	for _, column := range columns {
		same := func(other tablename.Column) bool {
			return other.Schema == e.Schema && other.Table == e.Table && other.Column == column.Name
		}
		if !slices.ContainsFunc(c.entries, same) {
			names = appendNew(names, column.Name)
		}
	}
	return diag.Suggestion(e.Column, names)
}

// moved reports what has become of the column of an entry that has matched before.
func (c *exclusionCheck) moved(ctx context.Context, e tablename.Column) error {
	for _, was := range c.excluded[e.String()] {
		i := slices.IndexFunc(c.relations, func(r catalogRelation) bool { return r.oid == was.Table && !r.isPartition })
		if i < 0 || was.Copy {
			continue
		}
		columns, err := c.columns(ctx, was.Table)
		if err != nil {
			return err
		}
		if at := slices.IndexFunc(columns, func(column catalogColumn) bool { return column.Number == was.Number }); at >= 0 {
			now := columns[at].fullName()
			if tablename.MatchSchema(e.Schema, now.Schema) {
				now.Schema = e.Schema
			}
			c.warn("exclude-renamed", fmt.Sprintf("source.exclude_columns: %s is now %s, and stays excluded", e, now),
				fmt.Sprintf("-- replace the entry by %s", now))
			return nil
		}
	}
	var copies []string
	for _, m := range c.copies {
		if m.Entry == e.String() {
			copies = append(copies, m.column().String())
		}
	}
	fix := "-- remove the entry"
	if len(copies) > 0 {
		fix = "-- replace the entry by its copies: " + strings.Join(copies, ", ")
	}
	if !e.Optional {
		c.warn("exclude-dropped", fmt.Sprintf("source.exclude_columns: %s was dropped", e), fix)
	}
	return nil
}
