package postgres

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/views"
)

// Queries of users depend on the types of the SQL view. Format 1 has smallint and integer columns, ignores the types of
// mappings, and shows all texts in the collation "C". Releases up to 0.5.0 show indexed texts in it. Later generations
// of such a view keep that.

// sourceTypes adds the SQL types of fields, by path, without those that as: converts. Integers have their own size.
func sourceTypes(types map[string]string, fields []views.Field) map[string]string {
	for i := range fields {
		f := &fields[i]
		switch t := f.Type.Element(); {
		case len(f.Children) > 0:
			sourceTypes(types, f.Children)
		case typeAs(f.As, t) != sqlType(t):
		case t.Class == row.Int && integerBits[t.Name] > 0:
			types[f.Path] = t.Name
		default:
			types[f.Path] = sqlType(t)
		}
	}
	return types
}

// keepTypes gives the columns of a new generation the types that the SQL view has, where the source still has them. An
// integer gets its type in the table, because no index would serve a converted column.
func (s *Store) keepTypes(ctx context.Context, tx *pgx.Conn, r *record) error {
	records, err := s.records(ctx, tx)
	if err != nil {
		return err
	}
	shown, unmapped, inC := map[string]string{}, map[string]bool{}, map[string]bool{} // inC has an entry for each text
	if live := slices.IndexFunc(records, func(r *record) bool { return r.Live }); live >= 0 {
		for _, c := range records[live].Columns {
			shown[c.Path], unmapped[c.Path] = cmp.Or(c.Shown, c.Type), c.Shown != "" || records[live].Format == firstFormat
			if c.Text {
				inC[c.Path] = c.Indexed && !c.Collated
			}
		}
	}
	present, err := s.presentColumns(ctx, tx)
	if err != nil {
		return err
	}
	for _, c := range slices.Backward(present) { // the first column of a field decides
		shown[c.Path] = c.typ.element
		if _, isText := inC[c.Path]; isText {
			inC[c.Path] = c.typ.collation == collationC
		}
	}
	r.Columns = slices.Clone(s.layout.Columns)
	for i := range r.Columns {
		c := &r.Columns[i]
		c.Collated = c.Collated && !inC[c.Path]
		switch kept, source := shown[c.Path], s.sourceTypes[c.Path]; {
		case c.Hidden || source == "" || kept == c.Type || s.isDecimal(c):
		case c.Type == sqlBigint && integerBits[source] > 0 && integerBits[kept] >= integerBits[source]:
			c.Type = kept
		case kept == source && unmapped[c.Path] && (c.Type == sqlText || !c.List):
			c.Shown = kept
		}
	}
	return nil
}

// isDecimal reports whether a column has a computed numeric. Releases up to 0.5.0 store that as a float.
func (s *Store) isDecimal(c *column) bool {
	return c.Type == sqlNumeric && s.sourceTypes[c.Path] == sqlFloat
}

// outdatedColumns returns a warning if a rebuild would correct or add columns of a generation.
func (s *Store) outdatedColumns(r *record) []string {
	var changes []string
	for i := range s.layout.Columns {
		c := &s.layout.Columns[i]
		switch was := r.column(c.Path); {
		case r.Hash != s.hash || c.Hidden:
		case was == nil && slices.Contains(r.Unindexed, c.Path):
			changes = append(changes, c.Path+" has no column")
		case was != nil && was.Type == sqlFloat && c.Type == sqlNumeric:
			changes = append(changes, c.Path+" is a double precision, whose sums are not exact")
		}
	}
	if len(changes) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("an earlier version has built the SQL view: %s; for numeric, run: lanternist rebuild %s", strings.Join(changes, "; "), s.view)}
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

// unmapped returns the expression of a column in the type Shown. stored is that of the column itself.
func (c *column) unmapped(stored string) (string, valueType) {
	typ := valueType{element: c.Shown, list: c.List}
	if c.Shown == sqlText {
		typ.collation = collationC
	}
	if c.Type == sqlText { // it has the text of the document
		return typ.cast(stored), typ
	}
	names := strings.Split(c.Path, ".")
	for i := range names {
		names[i] = literal(names[i])
	}
	return typ.cast("t._doc #>> ARRAY[" + strings.Join(names, ", ") + "]"), typ
}

// keepCollations lets the columns of the SQL view stay in the collation "C", unless the definition of their fields has
// changed it since the generation that the SQL view reads. Natural language never changes to "C".
func (s *Store) keepCollations(ctx context.Context, tx *pgx.Conn, present sqlView, fields shownFields) error {
	records, err := s.records(ctx, tx)
	read := slices.IndexFunc(records, func(r *record) bool { return slices.Contains(present.tables, r.table) })
	if err != nil || read < 0 {
		return err
	}
	former := s.shownFields(records[read])
	for _, c := range present.columns {
		f, was := fields.of(c), former.of(c)
		if f == nil || was == nil || f.typ.element != sqlText {
			continue
		}
		if c.typ.collation == collationC && (was.typ == f.typ || records[read].Format == firstFormat) || c.typ.collation == collationDefault && f.text {
			f.typ.collation = c.typ.collation
		}
	}
	return nil
}
