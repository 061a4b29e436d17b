package cdc

import (
	"context"
	"math"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
)

// describe returns the definition of a table that the stream sent, without its excluded columns. It also returns which
// columns those are. The columns, their order and their types come from the stream, which may be older than the
// catalog. The meaning of the types comes from the catalog. Not-null, the columns' numbers and the order of the key
// come from a definition with the same columns: the catalog's, or one in known, which has the newest last. If there is
// no such definition, deduce derives them and leaves out uncertain numbers.
//
// If only a known definition has the same columns, its labels are kept too, unless newLabels is true. The rows from before
// a migration then need no further definition.
//
// tx may be nil. If the result is valid only for tx, the table is added to tx.inDoubt.
func describe(ctx context.Context, conn *pgx.Conn, cfg Config, tx *openTransaction, rel relation, known []*row.Schema, newLabels bool) (*row.Schema, hiddenColumns, error) {
	definitions, err := loadDefinitions(ctx, conn, cfg.Publication, []uint32{rel.oid})
	if err != nil {
		return nil, nil, err
	}
	all, err := exclusionsFor(ctx, conn, cfg, []uint32{rel.oid}, definitions)
	if err != nil {
		return nil, nil, err
	}
	excluded := all.of(rel.oid, rel.namespace, rel.name)
	hidden := excluded.hide(rel, definitions[rel.oid], known)
	if tx != nil && tx.XID != 0 {
		if doubt, err := excluded.hideSuccessors(ctx, conn, hidden, tx.XID, rel, definitions[rel.oid], known); err != nil {
			return nil, nil, err
		} else if doubt {
			tx.inDoubt = append(tx.inDoubt, rel.oid)
		}
	}
	if !slices.Contains(hidden, true) {
		hidden = nil
	}
	rel = hidden.relation(rel)
	table := &row.Schema{OID: rel.oid, Namespace: rel.namespace, Name: rel.name, Identity: rel.identity}
	var oids []uint32
	for _, c := range rel.columns {
		oids = append(oids, c.typ)
	}
	types, err := loadTypes(ctx, conn, oids)
	if err != nil {
		return nil, nil, err
	}
	for _, c := range rel.columns {
		table.Columns = append(table.Columns, row.Column{Name: c.name, Type: types.column(c.typ, c.mod)})
	}
	var candidates []*row.Schema
	now := definitions[rel.oid]
	if now != nil {
		candidates = append(candidates, excluded.apply(now))
	}
	for _, s := range slices.Backward(known) {
		candidates = append(candidates, s)
	}
	table.Partitioned = slices.ContainsFunc(candidates, func(s *row.Schema) bool { return s.Partitioned }) // the stream does not send it
	same := slices.IndexFunc(candidates, func(s *row.Schema) bool { return sameShape(table, s) })
	if same >= 0 {
		adopt(table, candidates[same])
	} else {
		deduce(table, candidates)
		if now != nil && table.Width == 0 {
			GuessByPosition(table, candidates[0], candidates[1:])
		}
	}
	table.Key = streamKey(rel, table, candidates)
	if same >= 0 && (!newLabels || same == 0 && now != nil) {
		adoptDetails(table, candidates[same])
		return table, hidden, nil
	}
	return table, hidden, deduceCollations(ctx, conn, table, types, candidates)
}

// adoptDetails copies the bases of domains, the labels and the collations from a definition of the same shape.
func adoptDetails(table, from *row.Schema) {
	table.Incomplete = from.Incomplete
	for i := range table.Columns {
		for t, f := &table.Columns[i].Type, &from.Columns[i].Type; t != nil && f != nil; t, f = t.Elem, f.Elem {
			t.Base, t.Labels, t.Collation, t.Casing, t.Shift = f.Base, f.Labels, f.Collation, f.Casing, f.Shift
		}
	}
}

// deduceCollations gives each column the collation that it has in the first candidate, or else that of its type.
func deduceCollations(ctx context.Context, conn *pgx.Conn, table *row.Schema, types catalogTypes, candidates []*row.Schema) error {
	var oids []uint32
	for _, c := range table.Columns {
		oids = append(oids, types[c.Type.OID].collation)
	}
	ofTypes, err := loadCollations(ctx, conn, oids)
	if err != nil {
		return err
	}
	for i := range table.Columns {
		c, collation := &table.Columns[i], ofTypes.byOID[oids[i]]
		for _, s := range candidates {
			if at, _ := s.Place(c); at >= 0 && !s.Incomplete && s.Columns[at].Type.OID == c.Type.OID {
				collation = s.Columns[at].Type.Element().Collation
				break
			}
		}
		ofTypes.set(&c.Type, collation)
	}
	return nil
}

// awaitMigration blocks while a transaction of the stream still holds its exclusive lock on a table. Postgres sends a
// commit before other sessions see it, so the catalog could otherwise be older than the stream. Renamed columns would
// then not be recognized as excluded or personal.
func awaitMigration(ctx context.Context, conn *pgx.Conn, table, xid uint32) error {
	return backoff.Repeat(ctx, commitWaits, func() (locked bool, err error) {
		err = conn.QueryRow(ctx, `WITH locks AS (SELECT * FROM pg_locks WHERE granted)
			SELECT EXISTS (SELECT FROM locks own JOIN locks l USING (virtualtransaction)
			 WHERE own.transactionid = $2 AND own.mode = 'ExclusiveLock' AND l.relation = $1 AND l.mode = 'AccessExclusiveLock')`,
			table, xid).Scan(&locked)
		return locked && err == nil, err
	})
}

// sameShape reports whether two definitions have columns of the same names and types in the same order.
func sameShape(a, b *row.Schema) bool {
	return slices.EqualFunc(a.Columns, b.Columns, func(a, b row.Column) bool { return sameColumn(&a, &b) })
}

// Confusable reports whether two definitions of a table look the same in the stream, although a column differs. This
// happens when a column was dropped, and one of the same name and type was added. The stream then does not show which
// definition a row belongs to.
func Confusable(a, b *row.Schema) bool {
	return sameShape(a, b) && !slices.EqualFunc(a.Columns, b.Columns, func(a, b row.Column) bool { return a.Number == b.Number || a.Number == 0 || b.Number == 0 })
}

func sameColumn(a, b *row.Column) bool {
	return a.Name == b.Name && a.Type.OID == b.Type.OID && a.Type.Mod == b.Type.Mod
}

// adopt copies what the stream does not send from a definition of the same shape.
func adopt(table, from *row.Schema) {
	table.Width = from.Width
	for i := range table.Columns {
		c, f := &table.Columns[i], &from.Columns[i]
		c.NotNull, c.Number, c.Likely, c.Missing = f.NotNull, f.Number, f.Likely, f.Missing
	}
}

// deduce numbers the columns of a definition that was valid between the known ones. Each column must have the same
// number in all candidates that have it, and the numbers must ascend. Otherwise deduce calls guessNumbers.
func deduce(table *row.Schema, candidates []*row.Schema) {
	numbers := make([]int16, len(table.Columns))
	last := int16(0)
	for i := range table.Columns {
		c := &table.Columns[i]
		for _, s := range candidates {
			at := slices.IndexFunc(s.Columns, func(have row.Column) bool { return sameColumn(&have, c) })
			if at < 0 {
				continue
			}
			have := &s.Columns[at]
			if numbers[i] == 0 {
				numbers[i] = have.Number
				c.NotNull, c.Missing = have.NotNull, have.Missing
			}
			if have.Number != numbers[i] {
				last = -1
			}
		}
		if last < 0 || numbers[i] <= last {
			last = -1
			break
		}
		last = numbers[i]
	}
	if last < 0 {
		guessNumbers(table, candidates)
		return
	}
	table.Width = deducedWidth(last, candidates)
	for i := range table.Columns {
		table.Columns[i].Number = numbers[i]
	}
}

// guessNumbers sets each column's likely number from the first candidate column that fits by name, type and position.
func guessNumbers(table *row.Schema, candidates []*row.Schema) {
	highest := math.MaxInt16
	for i := len(table.Columns) - 1; i >= 0; i, highest = i-1, highest-1 {
		c := &table.Columns[i]
		c.Missing = nil
		fits := func(have row.Column) bool {
			return sameColumn(&have, c) && i < int(have.Number) && int(have.Number) <= highest
		}
		for _, s := range candidates {
			if at := slices.IndexFunc(s.Columns, fits); at >= 0 {
				c.Likely, c.Missing, highest = s.Columns[at].Number, s.Columns[at].Missing, int(s.Columns[at].Number)
				break
			}
		}
	}
}

// GuessByPosition sets the likely numbers of columns whose names no check has seen. now is the catalog's definition, and
// known has the newest first. A column that the table had before its migrations, and still has, is in every definition
// between them.
func GuessByPosition(table, now *row.Schema, known []*row.Schema) {
	was := now
	if at := slices.IndexFunc(known, func(s *row.Schema) bool { return s.Width > 0 && !sameShape(s, now) }); at >= 0 {
		was = known[at]
	}
	// guess numbers a run of columns, if only one choice of numbers between low and high fits it.
	guess := func(run []row.Column, low, high int16) bool {
		var kept, possible []row.Column
		for number := low + 1; number < high; number++ {
			then, presence := was.Place(&row.Column{Number: number})
			at, _ := now.Place(&row.Column{Number: number})
			switch {
			case at >= 0 && then >= 0:
				kept, possible = append(kept, now.Columns[at]), append(possible, now.Columns[at])
			case at >= 0:
				possible = append(possible, now.Columns[at])
			case presence != row.Dropped:
				possible = append(possible, row.Column{}) // it fits no type, because it may be a replacement
			}
		}
		for _, choice := range [][]row.Column{kept, possible} {
			if slices.EqualFunc(run, choice, func(a, b row.Column) bool { return a.Type.OID == b.Type.OID }) {
				for i := range run {
					run[i].Likely, run[i].Missing = choice[i].Number, choice[i].Missing
				}
				return true
			}
		}
		return false
	}
	if guess(table.Columns, 0, now.Width+1) { // the names do not count, because columns may have passed them on
		return
	}
	from, low := 0, int16(0)
	for i, c := range table.Columns {
		if c.Likely != 0 {
			guess(table.Columns[from:i], low, c.Likely)
			from, low = i+1, c.Likely
		}
	}
	guess(table.Columns[from:], low, now.Width+1)
}

// deducedWidth returns the width of a definition whose last column has the number last. Higher numbers count as dropped
// columns, up to the first column that the table still has. That column was added later.
func deducedWidth(last int16, candidates []*row.Schema) int16 {
	for _, s := range candidates[min(1, len(candidates)):] {
		if s.Width == 0 {
			continue
		}
		width, now := max(last, s.Width), candidates[0].Columns
		if at := slices.IndexFunc(now, func(c row.Column) bool { return c.Number > last }); at >= 0 {
			return min(width, now[at].Number-1)
		}
		return width
	}
	return last
}

// streamKey returns the first candidate's key that the stream does not contradict, or else the columns that the stream
// marks as replica identity.
func streamKey(rel relation, table *row.Schema, candidates []*row.Schema) []int {
	var marked []int
	for i, c := range rel.columns {
		if c.isKey {
			marked = append(marked, i)
		}
	}
	for _, s := range candidates {
		key := make([]int, 0, len(s.Key))
		for _, i := range s.Key {
			if j := table.Column(s.Columns[i].Name); j >= 0 {
				key = append(key, j)
			}
		}
		if len(key) == 0 || len(key) < len(s.Key) {
			continue
		}
		if rel.identity != 'd' || sameSet(key, marked) {
			return key
		}
	}
	if rel.identity == 'f' {
		return nil // everything is marked
	}
	return marked
}

// sameSet reports whether key has the same column indexes as marked, which is ascending. The order of key does not
// matter.
func sameSet(key, marked []int) bool { return slices.Equal(slices.Sorted(slices.Values(key)), marked) }
