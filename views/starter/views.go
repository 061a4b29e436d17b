package starter

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// View is a guessed view: a definition with comments, for a person to edit.
type View struct {
	Name  string
	Text  []byte   // YAML that views.Parse and views.Compile accept
	Table string   // the qualified name of the table that has a row for each document
	Lists []string // the qualified names of the tables whose rows the documents list
}

// starterColumns is how many columns of a joined table a guessed view takes.
const starterColumns = 5

// Options adapt guessed views to a database and its engines.
type Options struct {
	// Roots are the tables that get a view. Each view then joins only the few tables that describe its rows best.
	// Default: as in Views.
	Roots []*row.Schema
	// Elasticsearch and Redis are set if these engines are configured. Default: Postgres holds the views.
	Elasticsearch, Redis bool
	// Named reports whether the user has asked for a table. Without Roots, each such table gets a view. It may be nil.
	Named func(*row.Schema) bool
	// OneToOne has the keys whose columns are unique. The referencing row becomes an object, and not a list.
	OneToOne []views.ForeignKey
	// Crowded has the foreign keys with too many referencing rows per row. Their lists are written as comments.
	Crowded []views.ForeignKey
}

// Views guesses views from tables and their foreign keys. Each table with a key becomes a view, except those that
// reference others and are referenced by none: their rows are details, and are listed in the documents of the rows that
// they reference. A referenced row becomes a one join. A list that may be long, or has personal data, is written as a
// comment. A table and those that inherit from it become one union. The views are sorted by name. Views also returns the
// tables that they read.
func Views(schemas []*row.Schema, keys []views.ForeignKey, o Options) (list []View, used []*row.Schema) {
	g, names := newGuesser(schemas, keys, o), map[string]bool{}
	for _, s := range schemas {
		if !g.getsView(s) {
			continue
		}
		name := viewNameFor(s, names)
		text := g.view(name, s)
		list = append(list, View{Name: name, Text: text, Table: s.QualifiedName(), Lists: g.lists})
	}
	slices.SortFunc(list, func(a, b View) int { return strings.Compare(a.Name, b.Name) })
	return list, slices.DeleteFunc(slices.Clone(schemas), func(s *row.Schema) bool { return !g.used[s] })
}

// guesser writes guessed views. Its maps have the qualified names of tables as keys.
type guesser struct {
	options  Options
	lean     bool // views join few tables
	byName   map[string]*row.Schema
	outgoing map[string][]views.ForeignKey
	incoming map[string][]views.ForeignKey
	used     map[*row.Schema]bool
	heirs    map[uint32]bool // the tables that inherit from another, by OID
	out      strings.Builder
	margin   int      // the indent of the branch that is being written
	lists    []string // the tables that the view in out lists
}

func newGuesser(schemas []*row.Schema, keys []views.ForeignKey, o Options) *guesser {
	g := &guesser{
		options: o, lean: len(o.Roots) > 0, byName: map[string]*row.Schema{}, heirs: map[uint32]bool{},
		outgoing: map[string][]views.ForeignKey{}, incoming: map[string][]views.ForeignKey{}, used: map[*row.Schema]bool{},
	}
	for _, s := range schemas {
		if len(s.Key) > 0 {
			g.byName[s.QualifiedName()] = s
			for oid := range s.Heirs {
				g.heirs[oid] = true
			}
		}
	}
	for _, fk := range keys {
		g.outgoing[fk.Table] = append(g.outgoing[fk.Table], fk)
		g.incoming[fk.RefTable] = append(g.incoming[fk.RefTable], fk)
	}
	return g
}

func (g *guesser) getsView(s *row.Schema) bool {
	switch {
	case len(s.Key) == 0:
		return false
	case g.lean:
		return slices.Contains(g.options.Roots, s)
	case g.options.Named != nil && g.options.Named(s):
		return true
	}
	return !g.heirs[s.OID] && (len(s.Heirs) > 0 || !g.isDetail(s) && !g.hasCodes(s.QualifiedName()))
}

// isDetail reports whether a table references others, apart from tables of codes, and no other references it.
func (g *guesser) isDetail(s *row.Schema) bool {
	joinsTwo := func(fk views.ForeignKey) bool {
		return fk.Table != fk.RefTable && g.byName[fk.Table] != nil && g.byName[fk.RefTable] != nil && !g.hasCodes(fk.RefTable)
	}
	return slices.ContainsFunc(g.outgoing[s.QualifiedName()], joinsTwo) && !slices.ContainsFunc(g.incoming[s.QualifiedName()], joinsTwo)
}

// view writes one view.
func (g *guesser) view(name string, s *row.Schema) []byte {
	g.out.Reset()
	g.lists = nil
	g.line(0, "# %s, one JSON object for each row of %s. Guessed from the tables: take out what you do not need.", name, s.QualifiedName())
	if g.lean {
		g.line(0, "# To use a join that is a comment, remove the # and make sure that lanternist.yaml lists its table.")
	}
	g.line(0, "view: %s", name)
	branches, types := map[string]bool{}, map[string]uint32{}
	if len(s.Heirs) > 0 {
		g.line(0, "union:      # other tables inherit from it, and each has its own rows")
		g.branch(s, branches)
	}
	shown, found := g.table(s, types)
	for _, heir := range slices.Sorted(maps.Values(s.Heirs)) {
		if table := g.byName[heir]; table != nil {
			g.branch(table, branches)
			g.table(table, types)
		}
	}
	g.margin = 0
	g.alphabetical(shown)
	g.engines(found)
	return []byte(g.out.String())
}

// branch begins the branch of a table in a union.
func (g *guesser) branch(s *row.Schema, taken map[string]bool) {
	g.margin = 0
	g.line(1, "%s:", yamlWord(viewNameFor(s, taken)))
	g.margin = 2
}

// table writes from and fields. It returns the shown columns, and those by which documents can be looked up. types has
// the columns of earlier branches, because a field needs the same type in all.
func (g *guesser) table(s *row.Schema, types map[string]uint32) (shown []row.Column, found []string) {
	g.used[s] = true
	g.line(0, "from: %s", yamlWord(s.QualifiedName()))
	g.line(0, "fields:")
	taken := map[string]bool{}
	for name, typ := range types {
		at := s.Column(name)
		taken[name] = at < 0 || s.Columns[at].Type.OID != typ
	}
	for i, c := range s.Columns {
		if !g.column(atRoot, s, i, taken) || !taken[c.Name] {
			continue
		}
		if shown = append(shown, c); g.pointsAway(s, c.Name) {
			found = append(found, yamlWord(c.Name))
		}
	}
	for _, fk := range g.outgoing[s.QualifiedName()] {
		g.one(atRoot, s, fk, taken)
	}
	best := g.bestLists(s)
	for _, fk := range g.incoming[s.QualifiedName()] {
		g.many(s, fk, best, taken)
	}
	g.line(0, "# where: \"row.%s != null\"      # keeps only the rows for which this is true", s.Columns[s.Key[0]].Name)
	for _, c := range shown {
		types[c.Name] = cmp.Or(types[c.Name], c.Type.OID)
	}
	return shown, found
}

// engines writes the sections search and cache, with the engines that will hold them.
func (g *guesser) engines(lookups []string) {
	search, cache := "Postgres, found by words and filters", "Postgres"
	if g.options.Elasticsearch {
		search = "Elasticsearch, with a mapping made from the column types"
	}
	if g.options.Redis {
		cache = "Redis"
	}
	g.line(0, "search: {}      # into %s", search)
	if len(lookups) > 0 {
		g.line(0, "cache: {lookups: [%s]}      # into %s, found by id and by these", strings.Join(lookups, ", "), cache)
	} else {
		g.line(0, "cache: {}      # into %s, found by id", cache)
	}
}

// The indents of the fields of a document, and of those of a list's elements.
const (
	atRoot = 1
	inList = 3
)

func (g *guesser) line(indent int, format string, args ...any) {
	g.out.WriteString(strings.Repeat("  ", g.margin+indent))
	g.out.WriteString(output.Escapef(format, args...)) // a name with a line end would end a comment
	g.out.WriteByte('\n')
}

// column writes a field for a column, and reports whether it did. Unless the column is part of the key, one that may
// hold a secret, a file, or personal data in a list, is written as a comment.
func (g *guesser) column(indent int, s *row.Schema, at int, taken map[string]bool) (written bool) {
	c, isKey := s.Columns[at], slices.Contains(s.Key, at)
	name := strings.ReplaceAll(c.Name, ".", "_")
	if views.IsReservedName(name) {
		names := map[string]bool{}
		for _, other := range s.Columns {
			names[other.Name] = true
		}
		name = views.UnreservedName(name, names)
	}
	name = freeName(name, taken)
	text := yamlWord(name) + ":"
	if name != c.Name {
		text = fmt.Sprintf("%s: {column: %s}", yamlWord(name), yamlWord(c.Name))
	}
	switch {
	case isKey:
	case views.IsSecret(s, c):
		g.line(indent, "# %s      # may hold a secret", text)
		return false
	case indent == inList && isPersonal(c):
		g.line(indent, "# %s      # personal data", text)
		return false
	case c.Type.Class == row.Bytea:
		g.line(indent, "# %s      # %s", text, c.Type.Name)
		return false
	case HoldsFile(s, c):
		g.line(indent, "# %s      # may hold a file", text)
		return false
	}
	g.line(indent, "%s", text)
	return true
}

// one writes a join to the row that a foreign key points to.
func (g *guesser) one(indent int, s *row.Schema, fk views.ForeignKey, taken map[string]bool) {
	target := g.byName[fk.RefTable]
	if target == nil {
		g.line(indent, "# %s is not among the tables that are read", fk.RefTable)
		return
	}
	name := target.Name
	if n := len(fk.Columns); n > 0 {
		name = joinedName(fk.Columns[n-1], target.Name, taken)
	}
	columns := target.Columns
	if g.lean {
		columns = describingColumns(target)
	}
	if g.lean || indent == inList {
		columns = slices.DeleteFunc(slices.Clone(columns), isPersonal)
	}
	pairs, why := joinPairs(target, fk.RefColumns, s, fk.Columns)
	text := fmt.Sprintf("%s: {one: %s, on: {%s}, fields: {%s}}",
		yamlWord(freeName(name, taken)), yamlWord(fk.RefTable), pairs, briefFields(target, columns, nil))
	if why = cmp.Or(why, g.whyNotJoined(indent, target)); why != "" {
		g.line(indent, "# %s      # %s", text, why)
		return
	}
	g.used[target] = true
	g.line(indent, "%s", text)
}

const whyInherited = "each table that inherits from it needs a join, too"

// whyNotJoined returns why a join to one row of target is written as a comment, or "".
func (g *guesser) whyNotJoined(indent int, target *row.Schema) string {
	person := g.isPerson(target.QualifiedName())
	switch {
	case len(target.Heirs) > 0:
		return whyInherited
	case person && indent == inList, g.lean && !person && views.HasColumnNamed(target, "firstname", "lastname"):
		return "personal data"
	case g.lean && !slices.ContainsFunc(target.Columns, isNaming):
		return "optional"
	}
	return ""
}

// whyNotListed returns why the list of the rows that reference root by fk is written as a comment, or "".
func (g *guesser) whyNotListed(root, child *row.Schema, fk views.ForeignKey, best []*row.Schema) string {
	switch {
	case len(child.Heirs) > 0:
		return whyInherited
	case g.isAboutPeople(root, child, fk):
		return "personal data"
	case isAmong(fk, g.options.Crowded):
		return "too long for a document; search the rows in a view of " + fk.Table
	case g.lean && !slices.Contains(best, child) && isAmong(fk, g.options.OneToOne):
		return "optional"
	case g.lean && !slices.Contains(best, child):
		return "optional; may be long"
	case isAmong(fk, g.options.OneToOne):
	case !g.lean && !g.isDetail(child) && !isPart(child, root):
		return "may be long: " + child.QualifiedName() + " has a file of its own"
	}
	return ""
}

func isAmong(fk views.ForeignKey, keys []views.ForeignKey) bool {
	return slices.ContainsFunc(keys, func(k views.ForeignKey) bool { return k.Table == fk.Table && slices.Equal(k.Columns, fk.Columns) })
}

// many writes a list of the rows that point to this one, or an object if only one can. best is the result of bestLists.
func (g *guesser) many(s *row.Schema, fk views.ForeignKey, best []*row.Schema, taken map[string]bool) {
	child := g.byName[fk.Table]
	if child == nil {
		return
	}
	name := child.Name
	if taken[name] && len(fk.Columns) > 0 {
		name += "_by_" + JoinName(fk.Columns[len(fk.Columns)-1], s.Name)
	}
	name = freeName(strings.ReplaceAll(name, ".", "_"), taken)
	pairs, why := joinPairs(child, fk.Columns, s, fk.RefColumns)
	isList, kind := !isAmong(fk, g.options.OneToOne), "one"
	if isList {
		kind = "many"
	}
	if why = cmp.Or(why, g.whyNotListed(s, child, fk, best)); why != "" {
		g.line(1, "# %s: {%s: %s, on: {%s}, fields: {%s}}      # %s", yamlWord(name), kind, yamlWord(fk.Table), pairs,
			briefFields(child, child.Columns, fk.Columns), why)
		return
	}
	g.used[child] = true
	g.line(1, "%s:", yamlWord(name))
	g.line(2, "%s: %s", kind, yamlWord(fk.Table))
	g.line(2, "on: {%s}", pairs)
	if g.childFields(child, fk); isList {
		g.lists = append(g.lists, fk.Table)
		g.line(1, "%s: {count: %s}", yamlWord(freeName(name+"_count", taken)), yamlWord(name))
	}
}

// childFields writes the fields of a row that references the root by fk.
func (g *guesser) childFields(child *row.Schema, fk views.ForeignKey) {
	g.line(2, "fields:")
	inner, empty := map[string]bool{}, true
	for i, c := range child.Columns {
		isOnlyKey := len(child.Key) == 1 && child.Key[0] == i
		if (isOnlyKey || !slices.Contains(fk.Columns, c.Name)) && g.column(inList, child, i, inner) {
			empty = false
		}
	}
	if empty {
		g.column(inList, child, child.Key[0], inner)
	}
	for _, other := range g.outgoing[fk.Table] {
		if other.RefTable != fk.RefTable {
			g.one(inList, child, other, inner)
		}
	}
}

// pointsAway reports whether a column is the only column of a foreign key.
func (g *guesser) pointsAway(s *row.Schema, column string) bool {
	return slices.ContainsFunc(g.outgoing[s.QualifiedName()], func(fk views.ForeignKey) bool {
		return len(fk.Columns) == 1 && fk.Columns[0] == column
	})
}

// joinPairs returns the text of on, and why the tables cannot be joined, or "".
func joinPairs(joined *row.Schema, joinedColumns []string, from *row.Schema, fromColumns []string) (on, why string) {
	const mismatch = "the types cannot be joined"
	if len(joinedColumns) != len(fromColumns) || len(fromColumns) == 0 {
		return "", mismatch
	}
	var pairs []string
	for i := range fromColumns {
		a, b := joined.Column(joinedColumns[i]), from.Column(fromColumns[i])
		switch {
		case a < 0 || b < 0:
			return "", mismatch
		case !views.JoinsExactly(&joined.Columns[a].Type, &from.Columns[b].Type):
			why = mismatch
		case slices.Contains(SecretColumns(joined), joinedColumns[i]), slices.Contains(SecretColumns(from), fromColumns[i]):
			why = "joins on a column that may hold a secret"
		}
		pairs = append(pairs, yamlWord(joinedColumns[i])+": "+yamlWord(fromColumns[i]))
	}
	return strings.Join(pairs, ", "), why
}

// briefFields returns the text of fields for the first few columns that describe a row of a table.
func briefFields(s *row.Schema, columns []row.Column, without []string) string {
	var names []string
	for _, c := range columns {
		switch {
		case len(names) == starterColumns, slices.Contains(without, c.Name), strings.Contains(c.Name, "."):
		case HoldsFile(s, c), c.Type.Class == row.JSON, views.IsSecret(s, c):
		default:
			names = append(names, yamlWord(c.Name)+": ")
		}
	}
	if len(names) == 0 {
		key := s.Columns[s.Key[0]].Name
		names = append(names, fmt.Sprintf("key: {column: %s}", yamlWord(key)))
	}
	return strings.Join(names, ", ")
}
