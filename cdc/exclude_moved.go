package cdc

import (
	"context"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
)

// MoveColumns adapts Config.Columns, which was recorded for another database, to the source. It matches tables and
// columns by name. former returns the last definition of a table in the other database. A call may be repeated.
func MoveColumns(ctx context.Context, cfg Config, former func(oid uint32) (*row.Schema, bool)) error {
	entries, err := parseExclusions(cfg.ExcludeColumns)
	if err != nil {
		return err
	}
	conn, err := Connect(ctx, cfg)
	if err != nil {
		return err
	}
	defer closeConn(conn.PgConn())
	list, err := loadOutlines(ctx, conn, "true")
	if err != nil {
		return err
	}
	tables := map[storedName]outlinedTable{}
	for _, t := range list {
		tables[storedName{t.Namespace, t.Name}] = t
	}
	return cfg.memory().update(ctx, func(state *columnState) {
		excluded := map[string][]excludedColumn{}
		for _, e := range entries {
			if moved := state.moved(e, tables, former); len(moved) > 0 {
				excluded[e.String()] = moved
			}
		}
		lists := map[uint32]columnList{}
		for i, oid := range slices.Sorted(maps.Keys(state.Lists)) {
			lists[uint32(i)] = state.Lists[oid] // no captured table has such an OID, so only the name matches
		}
		state.Excluded, state.Originals, state.Lists = excluded, nil, lists
	})
}

// moved returns the columns of an entry among the tables of another database. It returns none if a required entry
// matches nothing there, so that CheckExclusions reports the entry to the user.
func (s *columnState) moved(e tablename.Column, tables map[storedName]outlinedTable, former func(uint32) (*row.Schema, bool)) []excludedColumn {
	var found, missing []excludedColumn
	for _, c := range s.Excluded[e.String()] {
		if was, ok := former(c.Table); ok && len(c.TableNames) == 0 {
			c.TableNames = []storedName{{was.Namespace, was.Name}}
		}
		before := len(found)
		if e.Optional { // for a required entry, CheckExclusions reports the problem
			c.TableNames = slices.Concat(c.TableNames, c.renamedTables(s.Originals.outline(c.Table), tables))
		}
		for _, name := range c.TableNames {
			for _, column := range c.successors(s.Originals.outline(c.Table), tables[name].Columns) {
				next := excludedColumn{tables[name].OID, column.Number, appendNew(slices.Clone(c.Names), column.Name), slices.Clone(c.TableNames), c.Copy}
				at := slices.IndexFunc(found, func(f excludedColumn) bool { return f.Table == next.Table && f.Number == next.Number })
				if at < 0 {
					found = append(found, next)
				}
			}
		}
		if len(found) == before && len(c.TableNames) > 0 { // keep the column, so that its names remain aliases
			c.Table, c.Number = 0, 0
			missing = append(missing, c)
		}
	}
	if len(found) == 0 && !e.Optional {
		return nil
	}
	return append(found, missing...)
}

// renamedTables returns the restored tables that may be c's table, if no table has one of its known names. Such a table
// has most of the columns of was, and either has c or has as many columns as was.
func (c excludedColumn) renamedTables(was outline, tables map[storedName]outlinedTable) (names []storedName) {
	if slices.ContainsFunc(c.TableNames, func(name storedName) bool { return tables[name].OID != 0 }) {
		return nil
	}
	for name, t := range tables {
		if t.Columns.hasMost(was) && (slices.ContainsFunc(c.Names, t.Columns.hasName) || len(t.Columns) == len(was)) {
			names = append(names, name)
		}
	}
	return names
}

// successors returns the columns of a restored table that may be c. If no column up to c's position in was has one of
// c's names, c may have been renamed unnoticed. Columns up to that position with unknown names are then included.
func (c excludedColumn) successors(was, now outline) (found outline) {
	place := was.place(c.Number)
	isNamed := func(column outlineColumn) bool { return slices.Contains(c.Names, column.Name) }
	renamed := !slices.ContainsFunc(now[:min(place+1, len(now))], isNamed)
	for i, column := range now {
		if isNamed(column) || renamed && i <= place && !was.hasName(column.Name) {
			found = append(found, column)
		}
	}
	return found
}

// outline returns the columns of a table, or nil. o may be nil.
func (o *originalTables) outline(oid uint32) outline {
	if o != nil {
		if t, ok := o.Tables[oid]; ok {
			return o.Outlines[t.Outline]
		}
	}
	return nil
}
