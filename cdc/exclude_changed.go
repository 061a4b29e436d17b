package cdc

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/jackc/pgx/v5"
)

// changedOriginal is an excluded column whose table has changed between two checks of the catalog. copyQuery no longer
// finds the copies that were made before or during that change.
type changedOriginal struct {
	entry         string
	number        int16
	before, after outline
	kept          outline // the columns that every copy has
	uncertain     bool    // kept is a guess, because only one of the checks has seen the table
}

// copiesOfChanged returns the excluded columns in copies of the originals that have changed since the last check, and
// the state for the next check. It searches all tables, because a copy may be captured much later. last may be nil.
func copiesOfChanged(ctx context.Context, conn *pgx.Conn, last *originalTables, earlier columnArrays, originals []match) ([]match, *originalTables, error) {
	now := &originalTables{Tables: map[uint32]originalTable{}}
	if err := conn.QueryRow(ctx, `SELECT coalesce(max(c.oid), 0) FROM pg_class c WHERE `+isUserTable).Scan(&now.Newest); err != nil {
		return nil, nil, fmt.Errorf("find copies of excluded columns: %w", err)
	}
	entries := map[uint32][]string{}
	for _, m := range originals {
		entries[m.Table] = append(entries[m.Table], m.Entry)
	}
	list, err := loadOutlines(ctx, conn, `c.oid = ANY($1::oid[])`, slices.AppendSeq(slices.Clone(earlier.tables), maps.Keys(entries)))
	if err != nil {
		return nil, nil, err
	}
	tables := map[uint32]outlinedTable{}
	for _, t := range list {
		if tables[t.OID] = t; entries[t.OID] != nil {
			now.add(t)
		}
	}
	if last == nil {
		return nil, now, nil
	}
	var changes []changedOriginal
	compare := func(entry string, table uint32, number int16) {
		c, changed := last.compare(now, table, tables[table], number)
		if c.entry = entry; changed && !slices.ContainsFunc(changes, func(other changedOriginal) bool { return reflect.DeepEqual(c, other) }) {
			changes = append(changes, c)
		}
	}
	for i, entry := range earlier.entries {
		compare(entry, earlier.tables[i], earlier.numbers[i])
	}
	for _, m := range originals {
		compare(m.Entry, m.Table, m.Number)
	}
	copies, err := searchCopies(ctx, conn, changes, last.Newest)
	return slices.DeleteFunc(copies, func(m match) bool { return slices.Contains(entries[m.Table], m.Entry) }), now, err
}

// compare returns how the table of an excluded column has changed since o. t is zero if the table was dropped.
func (o *originalTables) compare(now *originalTables, oid uint32, t outlinedTable, number int16) (c changedOriginal, changed bool) {
	c = changedOriginal{number: number, after: t.Columns}
	was, seen := o.Tables[oid]
	if !seen { // the entry did not match this table at the last check
		c.before, c.kept, c.uncertain = t.Columns, t.Columns, true
		return c, oid <= o.Newest && len(c.names()) > 0
	}
	c.before = o.Outlines[was.Outline]
	if t.OID == 0 {
		c.kept = slices.DeleteFunc(slices.Clone(c.before), func(column outlineColumn) bool { return column.Number == number })
		c.uncertain = true
		// copyQuery still finds the copies while a replacement or another tenant has the same columns.
		return c, len(c.names()) > 0 && !slices.ContainsFunc(now.Outlines, func(other outline) bool {
			return len(other) == len(c.before) && other.hasAll(c.before)
		})
	}
	for i, column := range t.Columns {
		if slices.Contains(c.before, column) && slices.Contains(was.Writers, t.Writers[i]) {
			c.kept = append(c.kept, column)
		}
	}
	return c, len(c.kept) < max(len(c.before), len(c.after)) && len(c.names()) > 0
}

// names returns the names of the excluded column at the two checks.
func (c changedOriginal) names() (names []string) {
	for _, o := range []outline{c.before, c.after} {
		if at := o.place(c.number); at >= 0 {
			names = append(names, o[at].Name)
		}
	}
	return names
}

// searchCopies returns the excluded columns of copies. Tables with an OID above newest are new since the last check.
func searchCopies(ctx context.Context, conn *pgx.Conn, changes []changedOriginal, newest uint32) (copies []match, _ error) {
	if len(changes) == 0 {
		return nil, nil
	}
	var names []string
	for _, c := range changes {
		names = appendNew(names, c.names()...)
	}
	tables, err := loadOutlines(ctx, conn, `c.oid > $1 OR c.oid IN (SELECT attrelid FROM pg_attribute WHERE attname = ANY($2::name[]))`, newest, names)
	if err != nil {
		return nil, err
	}
	for _, t := range tables {
		for _, c := range changes {
			for _, column := range c.copiedTo(t.Columns, t.OID > newest) {
				copies = append(copies, match{
					Entry: c.entry, Table: t.OID, Number: column.Number, Name: column.Name, Namespace: t.Namespace, Relation: t.Name, Copy: true,
				})
			}
		}
	}
	return copies, nil
}

// copiedTo returns the columns of a table that may have the excluded values. Only a new table can have been copied from
// a definition that neither check has seen.
func (c changedOriginal) copiedTo(table outline, isNew bool) outline {
	names := c.names()
	namesakes := slices.DeleteFunc(slices.Clone(table), func(column outlineColumn) bool { return !slices.Contains(names, column.Name) })
	switch {
	case table.hasAll(c.before):
		return namesakes
	case !isNew:
		return nil
	case len(namesakes) > 0 && (table.hasAll(c.kept) || c.uncertain && table.hasMost(c.before)):
		return namesakes
	case table.hasAll(c.kept) && table.hasMost(c.before):
		// The column may have had a third name between the checks. Only drops can have moved it, to the left.
		left := slices.Clone(table[:min(c.before.place(c.number)+1, len(table))])
		return slices.DeleteFunc(left, func(column outlineColumn) bool { return c.before.hasName(column.Name) || c.after.hasName(column.Name) })
	}
	return nil
}
