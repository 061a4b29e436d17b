package cdc

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
)

// excludedColumn is a column that an entry of Config.ExcludeColumns has matched.
type excludedColumn struct {
	Table  uint32   `json:"table"`  // OID
	Number int16    `json:"number"` // pg_attribute.attnum
	Names  []string `json:"names"`  // every name that the column was seen with
	// TableNames has every name that the column's table was seen with, except as a partition or a copy.
	TableNames []storedName `json:"table_names,omitempty"`
	// Copy reports whether the entry matches only because the table is a copy; see copyQuery and changedOriginal.
	Copy bool `json:"copy,omitempty"`
}

// storedName is the stored form of a tableName.
type storedName struct {
	Namespace string `json:"schema"`
	Name      string `json:"name"`
}

// exclusions has the entries of Config.ExcludeColumns, and the columns that they have matched so far.
type exclusions struct {
	entries []tablename.Column          // with their aliases
	columns map[uint32][]excludedColumn // by table
	copies  []match                     // the columns that are excluded only because their tables are copies
}

func parseExclusions(entries []string) ([]tablename.Column, error) {
	names := make([]tablename.Column, len(entries))
	for i, entry := range entries {
		var err error
		if names[i], err = tablename.ParseColumn(entry); err != nil {
			return nil, fatal{fmt.Errorf("exclude_columns: %w", err)}
		}
	}
	return names, nil
}

// matchQuery returns the columns that the entries match now. $1 to $4 are each entry's text and the schema, table and
// column of its aliases. $5 to $7 are the entry, table and number of each earlier match.
//
// An entry matches the column of its name in the table of its name, and in each table in which it has matched before.
// It also matches those earlier columns, whatever they are called now. A match extends to all tables of the same
// partitioned table, and to those that inherit, so that attaching and detaching do not end it.
const matchQuery = `
	WITH RECURSIVE entry AS (SELECT * FROM unnest($1::text[], $2::text[], $3::text[], $4::text[]) AS e(id, namespace, relation, name)),
	     earlier AS (SELECT * FROM unnest($5::text[], $6::oid[], $7::int2[]) AS e(id, relid, number)),
	     named AS (
	        SELECT e.id, c.oid AS relid, e.name FROM entry e JOIN pg_namespace n ON n.nspname = e.namespace
	          JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = e.relation AND c.relkind IN ('r', 'p')
	         UNION SELECT id, b.relid, e.name FROM earlier b JOIN (SELECT DISTINCT id, name FROM entry) e USING (id)
	         UNION SELECT b.id, b.relid, a.attname::text COLLATE "default" FROM earlier b
	          JOIN pg_attribute a ON a.attrelid = b.relid AND a.attnum = b.number AND NOT a.attisdropped),
	     family AS (
	        SELECT m.id, CASE WHEN c.relispartition THEN pg_partition_root(c.oid)::oid ELSE c.oid END AS relid, m.name
	          FROM named m JOIN pg_class c ON c.oid = m.relid
	         UNION SELECT f.id, i.inhrelid, f.name FROM family f JOIN pg_inherits i ON i.inhparent = f.relid)
	SELECT f.id, f.relid, a.attnum, a.attname::text, n.nspname::text, c.relname::text, c.relispartition, false
	  FROM family f JOIN pg_attribute a ON a.attrelid = f.relid AND a.attname = f.name::name AND a.attnum > 0 AND NOT a.attisdropped
	  JOIN pg_class c ON c.oid = f.relid JOIN pg_namespace n ON n.oid = c.relnamespace
	 ORDER BY 1, 2, 3`

// match is a row of matchQuery or copyQuery.
type match struct {
	Entry       string
	Table       uint32
	Number      int16
	Name        string
	Namespace   string
	Relation    string
	IsPartition bool
	Copy        bool
}

// column returns the present name of the column.
func (m match) column() tablename.Column {
	return tablename.Column{Schema: m.Namespace, Table: m.Relation, Column: m.Name}
}

func queryMatches(ctx context.Context, conn *pgx.Conn, query string, args ...any) ([]match, error) {
	rows, _ := conn.Query(ctx, query, args...) // CollectRows returns the error
	matches, err := pgx.CollectRows(rows, pgx.RowToStructByPos[match])
	if err != nil {
		return nil, fmt.Errorf("find excluded columns: %w", err)
	}
	return matches, nil
}

// columnArrays has columns and their entries as parameters of a query.
type columnArrays struct {
	entries []string
	tables  []uint32
	numbers []int16
}

func (a *columnArrays) add(entry string, table uint32, number int16) {
	a.entries, a.tables, a.numbers = append(a.entries, entry), append(a.tables, table), append(a.numbers, number)
}

// loadExclusions finds the columns that Config.ExcludeColumns matches now, and adds them to the memory. The result
// includes the columns of copies among the tables in oids.
//
// If an entry was removed from the configuration, its existing columns are no longer excluded. Its dropped columns stay
// excluded, because the stream may not have passed their last changes yet.
func loadExclusions(ctx context.Context, conn *pgx.Conn, cfg Config, oids []uint32) (*exclusions, error) {
	entries, err := parseExclusions(cfg.ExcludeColumns)
	if err != nil {
		return nil, err
	}
	schemas, err := schemasForPatterns(ctx, conn, entries)
	if err != nil {
		return nil, err
	}
	x := &exclusions{columns: map[uint32][]excludedColumn{}}
	configured := map[string]bool{}
	var ids, namespaces, tables, names []string
	var earlier, earlierCopies columnArrays
	var last *originalTables
	memory := cfg.memory()
	memory.read(func(state *columnState) {
		for _, e := range entries {
			id := e.String()
			configured[id] = true
			for _, a := range state.aliases(e) {
				x.entries = append(x.entries, a)
				for _, schema := range expandSchema(a, schemas) {
					ids, namespaces, tables, names = append(ids, id), append(namespaces, schema), append(tables, a.Table), append(names, a.Column)
				}
			}
		}
		earlier, earlierCopies = state.matched()
		last = state.Originals
	})
	if len(ids)+len(earlier.entries)+len(earlierCopies.entries) == 0 {
		return x, nil
	}
	matches, err := queryMatches(ctx, conn, matchQuery, ids, namespaces, tables, names, earlier.entries, earlier.tables, earlier.numbers)
	if err != nil {
		return nil, err
	}
	originals := slices.DeleteFunc(slices.Clone(matches), func(m match) bool { return !configured[m.Entry] })
	copies, err := findCopies(ctx, conn, originals, earlierCopies, oids)
	if err != nil {
		return nil, err
	}
	// This runs after findCopies, so that it sees every change of the catalog that made findCopies miss a copy.
	older, seen, err := copiesOfChanged(ctx, conn, last, earlier, originals)
	if err != nil {
		return nil, err
	}
	copies = appendNew(copies, older...)
	named, err := cfg.namedTables()
	if err != nil {
		return nil, err
	}
	return x, memory.update(ctx, func(state *columnState) {
		if state.Originals = seen; len(entries) == 0 {
			state.Originals = nil // without entries, no later check would keep it current
		}
		for _, m := range matches {
			state.record(m, configured[m.Entry])
		}
		for _, m := range state.inheritCopies(copies, matches, configured) {
			applies := configured[m.Entry] && !slices.Contains(named, tableName{m.Namespace, m.Relation})
			if applies && slices.Contains(oids, m.Table) {
				x.copies = append(x.copies, m)
			}
			if state.record(m, applies) && memory.log != nil {
				memory.log.Warn("column of a copied table excluded", "column", m.column().String(), "entry", m.Entry, "fix", captureCopy)
			}
		}
		for _, columns := range state.Excluded {
			for _, c := range columns {
				x.columns[c.Table] = append(x.columns[c.Table], excludedColumn{Table: c.Table, Number: c.Number, Names: slices.Clone(c.Names)})
			}
		}
	})
}

// aliases returns variants of an entry, for each name that its table and its column were seen with. For a pattern, a
// name seen in one schema applies to all its schemas, because a new tenant starts with the new name.
func (s *columnState) aliases(e tablename.Column) (aliases []tablename.Column) {
	tables, names := []storedName{{e.Schema, e.Table}}, []string{e.Column}
	for _, c := range s.Excluded[e.String()] {
		if c.Copy {
			continue
		}
		names = appendNew(names, c.Names...)
		for _, table := range c.TableNames {
			if tablename.MatchSchema(e.Schema, table.Namespace) {
				table.Namespace = e.Schema
			}
			tables = appendNew(tables, table)
		}
	}
	for _, table := range tables {
		for _, name := range names {
			aliases = append(aliases, tablename.Column{Schema: table.Namespace, Table: table.Name, Column: name})
		}
	}
	return aliases
}

// appendNew appends the values that a list does not have yet.
func appendNew[T comparable](list []T, values ...T) []T {
	for _, v := range values {
		if !slices.Contains(list, v) {
			list = append(list, v)
		}
	}
	return list
}

// matched returns the columns that entries have matched so far.
func (s *columnState) matched() (originals, copies columnArrays) {
	for id, columns := range s.Excluded {
		for _, c := range columns {
			if c.Copy {
				copies.add(id, c.Table, c.Number)
			} else {
				originals.add(id, c.Table, c.Number)
			}
		}
	}
	return originals, copies
}

// record adds a match to the state, or removes it if it no longer applies. It reports whether the match is new.
func (s *columnState) record(m match, applies bool) (added bool) {
	columns := s.Excluded[m.Entry]
	at := slices.IndexFunc(columns, func(c excludedColumn) bool { return c.Table == m.Table && c.Number == m.Number })
	if !applies {
		if at >= 0 {
			if s.Excluded[m.Entry] = slices.Delete(columns, at, at+1); len(columns) == 1 {
				delete(s.Excluded, m.Entry)
			}
		}
		return false
	}
	if added = at < 0; added {
		at, columns = len(columns), append(columns, excludedColumn{Table: m.Table, Number: m.Number, Copy: true})
		s.Excluded[m.Entry] = columns
	}
	c := &columns[at]
	c.Names, c.Copy = appendNew(c.Names, m.Name), c.Copy && m.Copy
	if !m.Copy && !m.IsPartition {
		c.TableNames = appendNew(c.TableNames, storedName{m.Namespace, m.Relation})
	}
	return added
}

// Excludes returns a function that reports whether an entry of Config.ExcludeColumns matches a column of a stored
// definition. ended reports whether the source no longer has a definition's table; its column numbers are then ignored.
func (m *ColumnMemory) Excludes(configured []string, ended func(*row.Schema) bool) (func(*row.Schema, *row.Column) bool, error) {
	entries, err := parseExclusions(configured)
	x, state := &exclusions{columns: map[uint32][]excludedColumn{}}, &m.cloneExcluded().state
	for _, e := range entries {
		x.entries = append(x.entries, state.aliases(e)...)
		for _, c := range state.Excluded[e.String()] {
			x.columns[c.Table] = append(x.columns[c.Table], c)
		}
	}
	return func(s *row.Schema, c *row.Column) bool {
		t := x.of(s.OID, s.Namespace, s.Name)
		if ended(s) {
			t.columns = nil
		}
		return t.has(c)
	}, err
}

// tableExclusions has the exclusions that apply to one table.
type tableExclusions struct {
	names   []string // of the entries that have the table's name
	columns []excludedColumn
	copies  []match
}

// of returns the exclusions that apply to a table.
func (x *exclusions) of(oid uint32, namespace, name string) tableExclusions {
	t := tableExclusions{columns: x.columns[oid]}
	for _, e := range x.entries {
		if e.MatchesTable(namespace, name) {
			t.names = append(t.names, e.Column)
		}
	}
	for _, m := range x.copies {
		if m.Table == oid {
			t.copies = append(t.copies, m)
		}
	}
	return t
}

// has reports whether a column with a known number is excluded.
func (t tableExclusions) has(c *row.Column) bool {
	return slices.Contains(t.names, c.Name) || slices.ContainsFunc(t.columns, func(e excludedColumn) bool { return e.Number == c.Number })
}

// apply returns a definition from the catalog without the excluded columns.
func (t tableExclusions) apply(s *row.Schema) *row.Schema {
	rest := withoutColumns(s, true, t.has)
	for _, m := range t.copies {
		if at := slices.IndexFunc(rest.Unsent, func(u row.Unsent) bool { return u.Excluded && u.Number == m.Number }); at >= 0 {
			rest.Unsent[at].CopyOf = m.Entry
		}
	}
	return rest
}

// ExcludedKey describes the problem of a definition from the catalog that has excluded columns and no key. For any other
// definition it returns "".
func ExcludedKey(s *row.Schema) string {
	var names []string
	for _, u := range s.Unsent {
		if u.Excluded {
			names = append(names, u.Name)
		}
	}
	if len(s.Key) > 0 || len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("%s has no primary key without the columns of source.exclude_columns (%s)", s.QualifiedName(), strings.Join(names, ", "))
}
