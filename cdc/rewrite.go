package cdc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

// Rewrite describes the rows of a table that may have changed without an event.
type Rewrite struct {
	Why     string  // the reason; "" if no rows may have changed
	Columns []int16 // ascending numbers of the only columns that may differ; if empty, rows may be missing or gone
	Scope   *Scope  // the only rows that may differ; nil for all
}

// FindRewrite returns why rows of a table may have changed without an event in the stream since the table had the shape
// was, and which rows and columns are affected. The reason is "" if they have not.
func FindRewrite(ctx context.Context, conn *pgx.Conn, was, now *Shape) (Rewrite, error) {
	return now.rewritten(was, probe{
		attached: func(partition uint32) (bool, error) { return Attached(ctx, conn, partition) },
		kept:     func(table uint32) (bool, error) { return hasRowFrom(ctx, conn, table, was.Horizon) },
	})
}

// probe queries the rows of the source. Its functions are called only if the catalog cannot answer the question.
type probe struct {
	attached func(partition uint32) (bool, error) // whether a new partition had rows when it was attached
	kept     func(table uint32) (bool, error)     // whether a table with a new file certainly has the rows of the old file
}

// scopeBounds is the maximum number of bounds in a Scope. Each row is tested against all, and one range reads them all.
const scopeBounds = 64

func (s *Shape) rewritten(was *Shape, ask probe) (Rewrite, error) {
	ofColumns, err := s.rewrittenColumns(was, ask)
	if err != nil {
		return Rewrite{}, err
	}
	ofTypes := s.changedType(was)
	ofPartitions, bounds, err := s.rewrittenPartitions(was, ask)
	found := Rewrite{Why: cmp.Or(ofColumns, ofTypes, ofPartitions)}
	switch {
	case found.Why == "":
	case ofPartitions == "":
		found.Columns = s.writtenColumns(was, ofTypes != "")
	case found.Why == ofPartitions && s.Attributes == was.Attributes && len(bounds) <= scopeBounds:
		found.Scope = newScope(s.Definition, s.PartitionColumn, bounds)
	}
	return found, err
}

// changedType is the part of rewritten that compares enums and composite types.
func (s *Shape) changedType(was *Shape) string {
	for composite, numbers := range was.Composites {
		if now, ok := s.Composites[composite]; ok && now != numbers {
			return "an attribute of a composite type was added or dropped"
		}
	}
	for label, text := range was.Labels {
		if now, ok := s.Labels[label]; ok && now != text {
			return fmt.Sprintf("label %q of an enum is now %q", text, now)
		}
	}
	for label, xid := range was.LabelsWritten {
		if now, ok := s.LabelsWritten[label]; ok && now != xid {
			return fmt.Sprintf("label %q of an enum may have had another name for a while", s.Labels[label])
		}
	}
	return ""
}

// writtenColumns returns the numbers of the columns that were altered or are newly captured. If types is true, it adds
// those whose text may depend on an enum or a composite type. It returns nil if one is part of the key.
func (s *Shape) writtenColumns(was *Shape, types bool) (numbers []int16) {
	for number, xid := range s.Written {
		if was.Written[number] != xid {
			numbers = append(numbers, number)
		}
	}
	for i := range s.Definition.Columns {
		c := &s.Definition.Columns[i]
		if _, presence := was.Definition.Place(c); presence != row.Present || types && mayChangeText(&c.Type) {
			numbers = append(numbers, c.Number)
		}
		if slices.Contains(s.Definition.Key, i) && slices.Contains(numbers, c.Number) {
			return nil
		}
	}
	slices.Sort(numbers)
	return slices.Compact(numbers)
}

// Rewritten returns the ascending numbers of the captured columns that were altered since the table had the shape was.
// It returns none unless the table also has a new file. An ALTER TYPE that recomputes values causes both.
func (s *Shape) Rewritten(was *Shape) (numbers []int16) {
	moved := s.File != was.File
	for partition, file := range s.Partitions {
		moved = moved || was.Partitions[partition] != 0 && was.Partitions[partition] != file
	}
	for _, c := range s.Definition.Columns {
		if written, existed := was.Written[c.Number]; moved && existed && written != s.Written[c.Number] {
			numbers = append(numbers, c.Number)
		}
	}
	return numbers
}

// mayChangeText reports whether ALTER TYPE can change the text of stored values.
func mayChangeText(t *row.Type) bool {
	return slices.Contains([]row.Class{row.Enum, row.Composite, row.Range}, t.Element().Class)
}

// rewrittenPartitions is the part of rewritten that compares partitions. It also returns the bounds of those that have
// changed. It stops when they are too many for a Scope.
func (s *Shape) rewrittenPartitions(was *Shape, ask probe) (why string, bounds []string, err error) {
	all := map[uint32]uint32{}
	for _, some := range []map[uint32]uint32{was.Attachments, was.Partitions, s.Partitions} {
		maps.Copy(all, some)
	}
	for _, partition := range slices.Sorted(maps.Keys(all)) {
		reason, err := s.rewrittenPartition(was, partition, ask)
		if err != nil {
			return "", nil, err
		}
		if reason == "" {
			continue
		}
		for _, of := range []*Shape{was, s} { // an older format has no bounds, and "" allows no Scope
			if bound, ok := of.Bounds[partition]; (ok || of.Partitions[partition] != 0 || of.Attachments[partition] != 0) && !slices.Contains(bounds, bound) {
				bounds = append(bounds, bound)
			}
		}
		if why = cmp.Or(why, reason); len(bounds) > scopeBounds {
			break
		}
	}
	return why, bounds, nil
}

func (s *Shape) rewrittenPartition(was *Shape, partition uint32, ask probe) (string, error) {
	if before, now := was.Attachments[partition], s.Attachments[partition]; before != 0 && now != 0 && before != now {
		return "a partition was detached and attached again", nil
	}
	before, had := was.Partitions[partition]
	file, has := s.Partitions[partition]
	switch {
	case had && !has:
		return "a partition was detached or dropped", nil
	case had && file != before:
		if kept, err := ask.kept(partition); err != nil || !kept {
			return "a partition was truncated or rewritten", err
		}
	case has && !had:
		if brought, err := ask.attached(partition); err != nil || brought {
			return "a partition with rows was attached", err
		}
		if file != partition { // the first file of a table has its OID
			return "a new partition was truncated or rewritten", nil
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
		case c.Unused():
			continue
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
		if old.Type.OID != c.Type.OID && (moved || !printAlike(&old.Type, &c.Type)) {
			return fmt.Sprintf("column %s was %s and is now %s", c.Name, old.Type.Name, c.Type.Name)
		}
		if old.Name != c.Name && was.Definition.Column(c.Name) >= 0 {
			return fmt.Sprintf("column %s was renamed from %s", c.Name, old.Name)
		}
	}
	return ""
}

// printAlike reports whether two types are known to give the same text for the same stored bytes. Types of one class
// can differ in this, as do cidr and inet, integer and oid, and xml and text.
func printAlike(a, b *row.Type) bool {
	x, y := a.Element().BaseName(), b.Element().BaseName()
	return a.Class == b.Class && (x == y || a.Class == row.String && x != "xml" && y != "xml")
}

// searchedRows is how many rows hasRowFrom reads at most. A rewritten table begins with its oldest rows.
const searchedRows = 10_000

// hasRowFrom reports whether a table has a row that was written before the transaction horizon. No such row remains
// after a TRUNCATE, or an ALTER TABLE that recomputes rows. It returns false if it cannot read the table.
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
		return false, nil // refused, for example because of row-level security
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
		return true, nil // a partition that cannot be read may have had rows
	}
	if err != nil {
		return false, fmt.Errorf("look for older rows of %s: %w", table, err)
	}
	return brought, nil
}
