package starter

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// Limits of a start with few views.
const (
	starterViews = 4 // central tables
	starterLists = 4 // lists in each view
)

// These patterns match the names of tables, in lower case and without separators.
var (
	subjectTable = regexp.MustCompile(`(product|order|categor(y|ie)|article|post|invoice|ticket|issue|project|document|listing|course|booking)s?$`)
	productTable = regexp.MustCompile(`(product|article|item|book|variant|sku)s?$`)
	stockTable   = regexp.MustCompile(`(stock|inventor(y|ie)|price|pricing|variant|variation)(record|item|level)?s?$`)
	orderTable   = regexp.MustCompile(`(order|invoice|cart|basket|quote|shipment)s?$`)
	lineTable    = regexp.MustCompile(`(line|item|detail)s?$`)
	historyTable = regexp.MustCompile(`^analytics|(^log|[^abo]log|event|change|upload|histor(y|ie)|audit|revision|version|stat|statistic)s?$`)
)

// CentralTables ranks the tables that may deserve a view. Wide tables that many others reference come first. central
// has the first few, without tables of people; others has the rest.
func CentralTables(schemas []*row.Schema, keys []views.ForeignKey) (central, others []*row.Schema) {
	g := newGuesser(schemas, keys, Options{})
	ranked := slices.DeleteFunc(slices.Clone(schemas), func(s *row.Schema) bool {
		return len(s.Key) == 0 || historyTable.MatchString(views.JoinedWords(s.Name)) ||
			slices.ContainsFunc(g.outgoing[s.QualifiedName()], func(fk views.ForeignKey) bool {
				return g.byName[fk.RefTable] != nil && isPart(s, g.byName[fk.RefTable])
			})
	})
	if len(ranked) == 0 {
		ranked = slices.DeleteFunc(slices.Clone(schemas), func(s *row.Schema) bool { return len(s.Key) == 0 })
	}
	weights := map[*row.Schema]int{}
	for _, s := range ranked {
		weights[s] = g.weight(s)
	}
	slices.SortStableFunc(ranked, func(a, b *row.Schema) int { return cmp.Compare(weights[b], weights[a]) })
	for _, s := range ranked {
		if len(central) < starterViews && !g.isPerson(s.QualifiedName()) {
			central = append(central, s)
		} else {
			others = append(others, s)
		}
	}
	if len(central) == 0 && len(others) > 0 {
		return others[:1], others[1:]
	}
	return central, others
}

// weight estimates how central a table is.
func (g *guesser) weight(s *row.Schema) int {
	const columnsMax = 15 // more columns do not make a table more important
	referring := map[string]bool{s.QualifiedName(): true}
	for _, fk := range g.incoming[s.QualifiedName()] {
		referring[fk.Table] = true
	}
	weight := len(referring) * min(len(s.Columns), columnsMax)
	if subjectTable.MatchString(views.JoinedWords(s.Name)) {
		weight *= 2
	}
	return weight
}

// isPart reports whether readers expect the rows of child in the document of parent: the stock, prices and variants of
// a product, and the lines of an order.
func isPart(child, parent *row.Schema) bool {
	c, p := views.JoinedWords(child.Name), views.JoinedWords(parent.Name)
	return child != parent && (stockTable.MatchString(c) && productTable.MatchString(p) || lineTable.MatchString(c) && orderTable.MatchString(p))
}

// isNamedAfter reports whether the name of child begins with that of parent, as product_images does with products.
func isNamedAfter(child, parent *row.Schema) bool {
	stem := views.NameWords(parent.Name)
	if len(stem) == 2 && strings.TrimSuffix(stem[0], "s") == stem[1] {
		stem = stem[1:] // in Django's order_order, the first word is the name of the application
	}
	return strings.HasPrefix(views.JoinedWords(child.Name), strings.TrimSuffix(strings.Join(stem, ""), "s"))
}

// bestLists returns the few tables whose rows the view of a central table lists: its parts, then the tables that are
// named after it, then its other details. Among equals, a shorter name usually is the more basic table.
func (g *guesser) bestLists(root *row.Schema) []*row.Schema {
	ranks := map[*row.Schema]int{}
	var lists []*row.Schema
	for _, fk := range g.incoming[root.QualifiedName()] {
		child := g.byName[fk.Table]
		if child == nil || child == root || slices.Contains(lists, child) || g.isAboutPeople(root, child, fk) {
			continue
		}
		switch {
		case isPart(child, root):
		case slices.Contains(g.options.Roots, child), historyTable.MatchString(views.JoinedWords(child.Name)):
			continue
		case isNamedAfter(child, root):
			ranks[child] = 1
		case g.isDetail(child) && len(g.outgoing[fk.Table]) == 1:
			ranks[child] = 2
		default:
			continue
		}
		lists = append(lists, child)
	}
	// The details of another list, such as the taxes of an order's lines, are not listed beside it.
	lists = slices.DeleteFunc(slices.Clone(lists), func(child *row.Schema) bool {
		return !isPart(child, root) && slices.ContainsFunc(g.outgoing[child.QualifiedName()], func(fk views.ForeignKey) bool {
			return fk.RefTable != fk.Table && slices.Contains(lists, g.byName[fk.RefTable])
		})
	})
	slices.SortStableFunc(lists, func(a, b *row.Schema) int {
		return cmp.Or(cmp.Compare(ranks[a], ranks[b]), cmp.Compare(len(a.Name), len(b.Name)))
	})
	return lists[:min(len(lists), starterLists)]
}

// namingColumn matches the words of a column by which people recognize a row.
var namingColumn = regexp.MustCompile(`\b(name|username|title|label|subject|number|code|slug|sku)$`)

// isNaming reports whether a column names its row, and is not personal data.
func isNaming(c row.Column) bool {
	return namingColumn.MatchString(spacedWords(c.Name)) && !isPersonal(c)
}

// describingColumns returns the key of a table, the columns that name a row, and then its other texts.
func describingColumns(s *row.Schema) []row.Column {
	var key, names, texts []row.Column
	for i, c := range s.Columns {
		switch {
		case slices.Contains(s.Key, i):
			key = append(key, c)
		case isNaming(c):
			names = append(names, c)
		case c.Type.Class == row.String:
			texts = append(texts, c)
		}
	}
	return slices.Concat(key, names, texts)
}
